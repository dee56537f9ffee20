"""Scripts on three nodes. One that would never end gets an error and has no effect, without an election. Scripts
that depend on the order of tables, on the collector and on random numbers leave the same state on every node,
whether its cache of compiled scripts is warm or cold. Stored scripts outlive the leader, and old ones are evicted."""
import hashlib

from kiwi import resp
from kiwi.check import expect, expect_equal, run
from kiwi.cluster import Cluster

# These take seconds on a loaded machine.
PATIENT = ["--request-timeout-ms", "120000"]
WAIT_S = 120.0
RUNAWAYS = {
    "endless loop": "while true do end",
    "loop in pcall": "while true do pcall(function() while true do end end) end",
    "memory bomb": "local t = {}; for i = 1, 1e9 do t[i] = ('x'):rep(1e6) .. i end",
    "pattern": "return ('a'):rep(60):find(('a*'):rep(20) .. 'b')",
}
MORE_RUNAWAYS = {
    "loop in a coroutine": "while true do coroutine.resume(coroutine.create(function() while true do end end)) end",
    "loop in a handler": "while true do xpcall(error, function() while true do end end) end",
    "errors": "while true do pcall(error) end",
    "errors in handlers": "local function f() error() end; while true do xpcall(f, f) end",
    "commands": "while true do redis.pcall('incr', 'effect') end",
    "long numbers": "for i = 1, 1e9 do redis.call('incrbyfloat', 'k' .. i, '1e4900') end",
    "flushes": "for i = 1, 1e5 do redis.call('set', 'a', 1); redis.call('flushdb') end",
    "deep patterns": "local p = ('x?'):rep(1001); while true do pcall(string.find, '', p) end",
    "one long string": "return pcall(string.rep, 'x', 2^30)",
    "doubling": "local s = 'x'; while true do s = s .. s end",
    "comparisons": "local a = ('x'):rep(1e7); local b = a .. 'y'; while a < b do end",
    "conversions": "local s = ('0'):rep(1e7); while s + 0 do end",
    "shifts": "while true do table.insert({}, -2^31, 1) end",
    "empty slots": "local t = {}; for i = 1, 1e6 do t[i] = 1 end; for i = 1, 1e6 do t[i] = nil end; "
                   "while not next(t) do end",
    "colliding keys": "local t = {}; for i = 1, 1e9 do t[2^52 + i * (2^32 - 1) % 2^52] = 1 end",
    "rehashes": "local t = {}; for i = 1, 2^20 do t[i] = 1 end; for i = 1, 1e9 do t[-i] = 1; t[-i] = nil end",
    "varargs": "local function f(...) return f(1, ...) end; f()",
    "collections": "local t = {}; for i = 1, 1e5 do t[i] = {} end; while true do collectgarbage() end",
    "compiler": "loadstring('return ' .. ('a and '):rep(1e6) .. 'a')",
    "digits": "while true do ('%99.99f'):format(1e308) end",
    "JSON": "local t = {}; for i = 1, 60 do t = {t, t} end; return cjson.encode(t)",
    "MessagePack": "local t = {}; for i = 1, 9 do t[i] = t end; return cmsgpack.pack(t)",
    "reply": "local t = {}; t[1] = t; t[2] = t; return t",
}
UNORDERED = """
local objects, weak, seen = {}, setmetatable({}, {__mode = 'k'}), {}
for i = 1, 300 do
  objects[i % 3 == 0 and {} or i % 3 == 1 and function() return i end or coroutine.create(function() end)] = i
  weak[{('x'):rep(math.random(3000))}] = i
end
for object, i in pairs(objects) do seen[#seen + 1] = i .. tostring(object) end
for _, i in pairs(weak) do seen[#seen + 1] = i end
seen[#seen + 1] = tostring(redis.call) .. collectgarbage('count') .. math.sin(math.random()) ^ 0.3
return redis.call('rpush', KEYS[1], table.concat(seen, ' '))
"""
LIBRARY = f"""#!lua name=lib
local made = {{}}
redis.register_function('unordered', function(KEYS) made[{{}}] = 1 {UNORDERED} end)"""


def terms(cluster):
    return [node.info()["raft_term"] for node in cluster.nodes]


def expect_equal_digests(cluster):
    digests = cluster.digests(WAIT_S)
    expect(len(set(map(repr, digests.values()))) == 1, f"digests differ: {digests}")


def runaways_end(cluster, scripts):
    leader, before = cluster.wait_leader(), terms(cluster)
    for name, script in scripts.items():
        reply = leader.call("EVAL", "redis.call('set', 'effect', 1); " + script, "0", timeout=WAIT_S)
        expect(isinstance(reply, resp.Error) and "had no effect" in str(reply), f"{name}: {reply!r}")
        expect_equal(leader.call("EXISTS", "effect", timeout=WAIT_S), 0, f"what the {name} has left")
    expect_equal_digests(cluster)
    expect_equal(terms(cluster), before, "terms")


def run_unordered(leader, sha):
    for _ in range(5):
        for call in (["EVALSHA", sha], ["FCALL", "unordered"]):
            reply = leader.call(*call, "1", "seen", timeout=WAIT_S)
            expect(isinstance(reply, int), f"{call}: {reply!r}")


def replicas_agree(cluster):
    leader = cluster.wait_leader()
    sha = leader.call("SCRIPT", "LOAD", UNORDERED)
    expect_equal(leader.call("FUNCTION", "LOAD", LIBRARY), b"lib", "FUNCTION LOAD")
    run_unordered(leader, sha)
    restarted = cluster.followers(leader)[0]
    expect_equal(restarted.stop(), 0, "exit code")
    restarted.start().wait_port()
    run_unordered(cluster.wait_leader(), sha)
    expect_equal_digests(cluster)

    leader = cluster.wait_leader()
    leader.kill9()
    run_unordered(cluster.wait_leader(), sha)
    leader.start().wait_port()
    expect_equal_digests(cluster)
    expect_equal(len(set(cluster.wait_leader().call("LRANGE", "seen", "0", "-1"))), 30, "different results")


def old_scripts_go(cluster, loaded):
    scripts = [f"return {number} --" + "x" * (8 << 20) for number in range(9)]
    with cluster.wait_leader().connect(WAIT_S) as leader:
        for number, script in enumerate(scripts):
            expect_equal(leader.call("EVAL", script, "0"), number, "EVAL")
        shas = [hashlib.sha1(script.encode()).hexdigest() for script in scripts]
        expect_equal(leader.call("SCRIPT", "EXISTS", loaded, *shas), [1, 0] + [1] * 8, "scripts that are left")


def main(options):
    with Cluster(3, extra=PATIENT) as cluster:
        replicas_agree(cluster)
        runaways_end(cluster, RUNAWAYS)
    with Cluster(1, extra=PATIENT) as cluster:
        old_scripts_go(cluster, cluster.wait_leader().call("SCRIPT", "LOAD", "return 1"))
        if not options.quick:
            runaways_end(cluster, MORE_RUNAWAYS)


if __name__ == "__main__":
    run(main)
