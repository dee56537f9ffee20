"""AUTH and ACL on one node: every command is refused without a password and without its permission, also in
transactions, scripts and blocked clients; permissions are those of Debian's redis-server.

    --rounds N    random users that are compared with Redis
"""
import os
import random

from kiwi import resp
from kiwi.check import eventually, expect, expect_equal, run, run_cases
from kiwi.client import TimedOut
from kiwi.cluster import Cluster
from kiwi.redis_reference import RedisReference
from kiwi.users import PATIENCE, fails, log_in, ok, plain

PASSWORD = "local password"
RULES = ("+@all -@all +@read +@write -@dangerous -@string +@sortedset +@pubsub +@keyspace -@fast +get -set +sort "
         "+object -object|freq +select|1 ~a* %R~b* %W~c* %W~b ~[ab] %R~* resetkeys &a &b* resetchannels").split()
WORDS = ["a", "b", "c", "b*", "1", "1", "2", "get"]


def as_dict(pairs):
    return {name.decode(): value for name, value in zip(pairs[::2], pairs[1::2])}


def all_calls(connection):
    """By its name, the shortest call of every command and subcommand that needs authentication."""
    calls = {}
    for command in connection.call("COMMAND"):
        for name, arity, flags, *_ in command[9] + ([command] if not command[9] or command[1] == -1 else []):
            words = name.decode().split("|")
            if "no_auth" not in flags:
                calls[name.decode()] = words + ["1"] * (abs(arity) - len(words))
    expect({"get", "config|set", "raft.node|remove", "shutdown", "raft.snapshot"} <= calls.keys(), f"{list(calls)}")
    return calls


def new_user(options, name, rules):
    ok(options.admin, "ACL", "SETUSER", name, "reset", "on", ">pw", *rules.split())
    return log_in(options.node, name, "pw")


def every_command_needs_the_password(options):
    with plain(options.node) as stranger:
        for call in all_calls(options.admin).values():
            fails(stranger, "NOAUTH", *call)
        fails(stranger, "NOAUTH", "HELLO", "3")
        fails(stranger, "WRONGPASS", "AUTH", "wrong")
        fails(stranger, "WRONGPASS", "HELLO", "2", "AUTH", "recovery", "")
        expect(b"proto" in stranger.call("HELLO", "2", "AUTH", "default", PASSWORD), "HELLO AUTH")
        expect_equal(stranger.call("CONFIG", "GET", "requirepass"), [], "the password is not shown")
        expect_equal(stranger.call("RESET"), "RESET", "RESET")
        fails(stranger, "NOAUTH", "PING")


def every_command_needs_its_permission(options):
    with new_user(options, "nobody", "~* &*") as nobody:
        for name, call in all_calls(options.admin).items():
            fails(nobody, f"NOPERM this user has no permissions to run the '{name}' command", *call)


def scripts_need_each_permission(options):
    """No connection sees what a script calls: these are the state machine's own checks."""
    calling = "return redis.pcall(unpack(ARGV))"
    with new_user(options, "scripter", "+eval ~* &*") as user:
        for call in all_calls(options.admin).values():
            reply = user.call("EVAL", calling, 0, *call)
            expect(isinstance(reply, resp.Error) and ("can't run" in reply or "not allowed from script" in reply),
                   f"{call}: {reply!r}")
    ok(options.admin, "MSET", "secret", "s", "mine", "m")
    with new_user(options, "scripter", "+@all ~mine*") as user:
        for script in ("EVAL", "EVAL_RO"):
            expect_equal(user.call(script, calling, 0, "GET", "mine"), b"m", "a permitted key")
            fails(user, "can't access", script, calling, 0, "GET", "secret")
            fails(user, "can't access", script, calling, 0, "OBJECT", "ENCODING", "secret")
        fails(user, "can't publish", "EVAL", calling, 0, "PUBLISH", "news", "x")
        fails(user, "BY option of SORT denied", "SORT", "mine:list", "BY", "secre*")
        fails(user, "GET option of SORT denied", "SORT_RO", "mine:list", "GET", "secre*")
        checking = "return {redis.acl_check_cmd('get', 'mine'), redis.acl_check_cmd('get', 'secret')}"
        expect_equal(user.call("EVAL", checking, 0), [1, None], "acl_check_cmd")
        expect_equal(user.call("EVAL", "redis.pcall('del', 'secret') return 7", 0), 7, "a hidden denial")
    entry = as_dict(options.admin.call("ACL", "LOG", 1)[0])
    expect_equal([entry[field] for field in ("username", "context", "reason", "object")],
                 [b"scripter", b"lua", b"key", b"secret"], "ACL LOG")
    expect_equal(options.admin.call("GET", "secret"), b"s", "the key is untouched")


def transactions_are_checked_when_they_run(options):
    with new_user(options, "queuer", "+@all ~*") as user:
        user.pipeline([("MULTI",), ("SET", "t", "1"), ("INCR", "t"), ("CONFIG", "SET", "timeout", "0")])
        ok(options.admin, "ACL", "SETUSER", "queuer", "-incr", "-config")
        replies = user.call("EXEC")
        expect_equal([reply.split()[0] for reply in replies], ["OK", "NOPERM", "NOPERM"], "EXEC")
    too_much = ("EVAL", "while true do string.rep('x', 2^29) end", 0)
    replies = options.admin.pipeline([("MULTI",), ("ACL", "SETUSER", "undone", "on"), too_much, ("EXEC",)])
    expect("had no effect" in replies[-1], f"a transaction over its budget: {replies}")
    expect_equal(options.admin.call("ACL", "GETUSER", "undone"), None, "the user of that transaction")


def blocked_clients_are_checked_when_served(options):
    def block(user):
        user.send("BLPOP", "jobs", 0)
        eventually(PATIENCE, "it blocks", lambda: b"blocked_clients:1" in options.admin.call("INFO", "clients"))

    with new_user(options, "worker", "+blpop ~jobs") as user:
        block(user)
        options.admin.call("RPUSH", "jobs", "first")
        expect_equal(user.read_reply(), [b"jobs", b"first"], "BLPOP needs no other permission")
        block(user)
        ok(options.admin, "ACL", "SETUSER", "worker", "resetkeys")
        options.admin.call("RPUSH", "jobs", "second")
        expect_equal(user.read_reply().code, "NOPERM", "after the key was taken away")
        expect_equal(options.admin.call("LLEN", "jobs"), 1, "the element is still there")


def a_deleted_user_does_not_stay_blocked(options):
    with new_user(options, "reader", "+@all ~*") as user:
        ok(user, "READONLY")
        user.send("XREAD", "BLOCK", 0, "STREAMS", "events", "$")
        eventually(PATIENCE, "it blocks", lambda: b"blocked_clients:1" in options.admin.call("INFO", "clients"))
        options.admin.call("ACL", "DELUSER", "reader")
        user.wait_closed()


def a_monitor_goes_with_its_login(options):
    with new_user(options, "watcher", "+monitor") as user:
        ok(user, "MONITOR")
        ok(options.admin, "ACL", "SETUSER", "watcher", "off")
        user.wait_closed()


def subscriptions_are_checked_within_a_budget(options):
    with new_user(options, "listener", "+@all &*:events") as user:
        for i in range(8):  # each takes a quarter of the budget
            user.call("SUBSCRIBE", f"{i}{'x' * 250_000}:events")
        ok(options.admin, "ACL", "SETUSER", "listener", "-get")
        expect_equal(user.call("PING"), [b"pong", b""], "the channel rules are as before")
        ok(options.admin, "ACL", "SETUSER", "listener", "&more")
        user.wait_closed()


def permissions_are_those_of_redis(options):
    rng = random.Random(options.seed)
    with RedisReference() as reference, reference.connect(PATIENCE) as redis:
        ours = all_calls(options.admin)
        theirs = {command[0].decode() for top in redis.call("COMMAND") for command in [top, *top[9]]}
        for _ in range(options.rounds):
            rules = ["reset", "+@all", *rng.sample(RULES, 6), "(" + " ".join(rng.sample(RULES, 6)) + ")"]
            questions = [("ACL", "SETUSER", "random", *rules)]
            for name in sorted(ours.keys() & theirs):
                call = [rng.choice(WORDS) if word == "1" else word for word in ours[name]]
                call += ["a"] if name == "pfmerge" else []  # without a source, Redis checks no key at all
                questions.append(("ACL", "DRYRUN", "random", *call))
            for question, wanted, got in zip(questions, redis.pipeline(questions), options.admin.pipeline(questions)):
                expect_equal(got, wanted, f"{rules}: {question}")


def strangers_hold_little_memory(options):
    for request, error in [(b"*11\r\n", "unauthenticated multibulk"), (b"*1\r\n$9000\r\n", "unauthenticated bulk"),
                           (b"x" * 9000, "too big inline")]:
        with plain(options.node) as stranger:
            stranger.send_raw(request)
            expect(error in stranger.read_reply(), error)
    with plain(options.node) as eager:
        expect_equal(eager.pipeline([("AUTH", PASSWORD), ("SET", "large", "x" * 100_000)]), ["OK", "OK"], "a pipeline")
    with plain(options.node) as deaf:
        deaf.timeout = 1.0
        try:
            deaf.send_raw((b"x" + b" y" * 40 + b"\r\n") * 400_000)
        except TimedOut:
            pass
        address = f"addr=127.0.0.1:{deaf.socket.getsockname()[1]} "
        line = next(line for line in options.admin.call("CLIENT", "LIST").decode().splitlines() if address in line)
        held = dict(field.split("=", 1) for field in line.split())
        expect(int(held["qbuf"]) + int(held["omem"]) < 16 << 10, f"a client that takes no replies: {line}")


def users_and_the_log_are_bounded(options):
    admin = options.admin
    fails(admin, "at most 1024 bytes", "ACL", "SETUSER", "n" * 1025)
    fails(admin, "at most 4096 bytes", "ACL", "SETUSER", "big", ">" + "p" * 4097)
    fails(admin, "at most 1024 rules", "ACL", "SETUSER", "big", *[f"~{i}" for i in range(1025)])
    replies = admin.pipeline([("ACL", "SETUSER", "big", f"~{i}" + "k" * 60_000) for i in range(18)])
    expect(replies[-2] == "OK" and "1048576 bytes" in replies[-1], f"{replies}")
    expect_equal(admin.call("ACL", "DELUSER", "big", "missing"), 1, "DELUSER")
    expect_equal(len(admin.call("ACL", "LOG", 1000)), 128, "entries of ACL LOG")
    first, second = (admin.call("ACL", "GENPASS") for _ in range(2))
    expect(len(first) == 64 and first != second, f"GENPASS: {first}, {second}")


def main(options):
    os.environ["KIWI_REQUIREPASS"] = PASSWORD
    with Cluster(1, start=False) as cluster:
        options.node = cluster.nodes[0].start().wait_port()
        with log_in(options.node, PASSWORD) as options.admin:
            eventually(PATIENCE, "feature level 3", lambda: options.admin.call("HLEN", "h") == 0)
            run_cases(options, [every_command_needs_the_password, every_command_needs_its_permission,
                                scripts_need_each_permission, transactions_are_checked_when_they_run,
                                blocked_clients_are_checked_when_served, a_deleted_user_does_not_stay_blocked,
                                a_monitor_goes_with_its_login, subscriptions_are_checked_within_a_budget,
                                permissions_are_those_of_redis, strangers_hold_little_memory,
                                users_and_the_log_are_bounded])


if __name__ == "__main__":
    run(main, rounds=(10, 4))
