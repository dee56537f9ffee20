"""Scripts and functions: conversions, errors, and random input for the libraries that are Kiwi's own."""
import hashlib

from . import Commands

PATTERN_PARTS = [
    "a", "b", "1", " ", ".", "%a", "%d", "%s", "%W", "%z", "%.", "[ab]", "[^a]", "[a-c1]", "[%d-]", "[]]", "*", "+",
    "-", "?", "(", ")", "()", "(.)", "(a*)", "(%w+)", "%1", "%2", "%b()", "%baa", "%f[%w]", "^", "$", "%", "[", "\0",
]
FORMAT_PARTS = [
    "b", "B", "h", "H", "l", "L", "T", "i", "I3", "i2", "I8", "f", "d", "x", "c2", "c0", "Bc0", "s", "<", ">", "!",
    "!4", " ", "i33",
]
NUMBERS = [
    "0", "1", "-1", "3.7", "-3.7", "127", "128", "255", "256", "-32", "-33", "-128", "-129", "65535", "65536", "-32768",
    "-32769", "2^31", "2^32", "-2^31", "-2^31-1", "2^53", "10^15", "0.5", "0.1", "1e100", "-2^63",
]
# Shows every result of a call, and its error, as text.
SHOW = """local function show(...)
  local all = {}
  for i = 1, select('#', ...) do
    local value = select(i, ...)
    all[i] = type(value) == 'table' and cmsgpack.pack(value) or tostring(value)
  end
  return all
end
"""
SNIPPETS = [
    "return {KEYS, ARGV}", "return nothing", "x = 1", "error('text')", "error({err = 'CODE text'})", "error()",
    "error(7)", "local a = nil; return a.b", "return (", "redis.call = nil", "rawset(_G, 'x', 1)",
    "table.insert(math, 1)", "setmetatable(_G, nil)", "return redis.call()", "return redis.pcall('get', {})",
    "return redis.call('no such')", "return redis.pcall('get')", "return redis.pcall('eval', 'return 1', 0)",
    "return {pcall(redis.call, 'select', 99)}", "redis.call('select', 3); return redis.call('incr', 'script:other')",
    "return redis.call('ping')", "return redis.call('echo', 0.1)", "return redis.call('echo', 1e17)",
    "return redis.pcall('ping', 1, 2)", "return redis.pcall('xread', 'block', 0, 'streams', 's', '$')",
    "return redis.pcall('blpop', 'none', 0)", "return redis.error_reply(ARGV[1])", "return redis.status_reply(ARGV[1])",
    "return redis.sha1hex(ARGV[1])", "return redis.sha1hex()", "struct.size('!3')", "redis.setresp(4)",
    "redis.set_repl(9)", "redis.log(9, 'x')", "redis.log(redis.LOG_DEBUG, 'x')",
    "return {redis.REDIS_VERSION, redis.REDIS_VERSION_NUM, redis.acl_check_cmd('get', 'k')}", "return {1, nil, 2}",
    "return {true, false, 2.9, {ok = 'a\\nb'}, {err = 'E x'}, {double = 0.1}, {double = 1/0}}",
    "redis.setresp(3); return {true, false, {map = {a = 1, b = {}}}, {set = {a = 1, b = 2}}}",
    "return {verbatim_string = {format = 'txt', string = 'text'}}",
    "local next_one = coroutine.wrap(function() for i = 1, 3 do coroutine.yield(i) end end); "
    "return {next_one(), next_one()}", "return {coroutine.resume(coroutine.create(function() error('inside') end))}",
    "return {xpcall(function() error('a') end, function(e) return e .. '!' end)}",
    "return loadstring('return 1 + 1')()", "return select(2, loadstring('return +'))",
    "local parts = {'return ', '7'}; return load(function() return table.remove(parts, 1) end)()",
    "math.randomseed(5); return {math.random(100), math.random(-5, 5), tostring(math.random())}",
    "return math.random(0)",
    "return {tostring(math.log10(1000)), tostring(2^0.5), tostring(10^-3), tostring(math.exp(1)), "
    "tostring(math.sin(1e22))}", "return {bit.tohex(255, -4), bit.tohex(1, 20), bit.tohex(-1), bit.bxor(5, 3)}",
    "return {unpack({1, 2, 3}, 2)}", "return unpack({}, 1, 1e5)",
    "return {('ab'):rep(5), ('x'):rep(-1), ('%5.2f %q'):format(1, 'a\\n')}",
    "local t = {5, 2, 8, 1}; table.sort(t, function(a, b) return a > b end); return table.concat(t, ',')",
    "local t = {}; for i = 1, 99 do t[ARGV[1] .. i] = i; t[i * 7] = i end; return cmsgpack.pack(t, #t)",
    "local function f() return 1 + f() end; return f()", "return cjson.decode(ARGV[1])",
]
INNER_COMMANDS = [
    "'set', KEYS[1], ARGV[1]", "'get', KEYS[1]", "'incr', KEYS[1]", "'del', KEYS[1]", "'hset', KEYS[1], 'f', ARGV[1]",
    "'hgetall', KEYS[1]", "'zadd', KEYS[1], 1.5, ARGV[1]", "'zrange', KEYS[1], 0, -1, 'withscores'",
    "'zscore', KEYS[1], ARGV[1]", "'sadd', KEYS[1], ARGV[1]", "'smembers', 'script:none'", "'lpop', KEYS[1], 2",
    "'mget', KEYS[1], 'script:none'", "'type', KEYS[1]", "'sort_ro', KEYS[1], 'by', 'nothing'",
]
SHEBANGS = [
    "#!lua\n", "#!lua flags=no-writes\n", "#!lua flags=allow-oom,allow-stale\n", "#!lua flags=\n", "#!lua flags=a,\n",
    "#!lua other\n", "#!python\n", "#!lua 'open\n",
]


def digest(script):
    return hashlib.sha1(script.encode()).hexdigest()


def unordered(value):
    return sorted(map(unordered, value), key=repr) if isinstance(value, list) else value


class Source(Commands):
    prefix = "script:"

    def text(self, parts="aab1 ().\0", most=8):
        return "".join(self.rng.choices(parts, k=self.rng.randint(0, most)))

    def value(self, depth=0):
        """A Lua expression."""
        if depth < 3 and self.rng.random() < 0.4:
            name = self.pick(lambda i: "", lambda i: f"k{i} = ", lambda i: f"[{2 * i}] = ")
            count = self.pick(0, 1, 3, 17 if depth == 0 else 2)
            return "{" + ", ".join(name(i) + self.value(depth + 1) for i in range(count)) + "}"
        return self.pick(self.pick(*NUMBERS), "true", "false", f"('s'):rep({self.pick(0, 31, 32, 255, 256)})")

    def body(self):
        call = f"redis.{self.pick('call', 'pcall')}({self.pick(*INNER_COMMANDS)})"
        return self.pick(self.pick(*SNIPPETS), f"return {call}", f"redis.setresp(3)\nreturn {call}",
                         f"{call}; error('late')")

    def arguments(self):
        count = self.pick(1, 1, 1, 1, 1, 0, 2, self.number(-1, 4))
        return [count, self.key(), self.pick("7", "-CODE text", "word", "", "[1,{}]")]

    def stored(self):
        return f"return {{{self.rng.randrange(6)}, KEYS[1], redis.pcall('incr', KEYS[1])}}"

    def shown(self, call, *arguments):
        return ["EVAL", f"{SHOW}return show(pcall(function() return show({call}) end))", 0, *arguments]

    def make_eval(self):
        shebang = "".join(self.maybe(self.pick(*SHEBANGS)))
        return [self.pick("EVAL", "EVAL", "EVAL_RO"), shebang + self.body(), *self.arguments()]

    def make_stored(self):
        sha = self.pick(str.lower, str.upper)(digest(self.stored()))
        return self.pick(["SCRIPT", "LOAD", self.stored()], ["EVAL", self.stored(), *self.arguments()],
                         [self.pick("EVALSHA", "EVALSHA_RO"), sha, *self.arguments()],
                         ["SCRIPT", "EXISTS", sha, "short"], ["EVALSHA", "short", 0],
                         self.pick(["SCRIPT", "FLUSH", *self.maybe(self.pick("ASYNC", "NOW"))], ["SCRIPT", "KILL"]))

    def make_match(self):
        replacement = self.pick("ARGV[3]", "{a = 1, b = false, ['1'] = {}}", "function(...) return #{...} end")
        call = self.pick(f"string.find(ARGV[1], ARGV[2], {self.rng.randint(-9, 9)}, {self.pick('nil', 'nil', 'true')})",
                         "string.match(ARGV[1], ARGV[2])",
                         f"string.gsub(ARGV[1], ARGV[2], {replacement}, {self.pick('nil', 2)})",
                         "(function(f) return {f()}, {f()}, {f()} end)(string.gmatch(ARGV[1], ARGV[2]))")
        template = self.text(["x", "%0", "%1", "%2", "%%", "%"], 3)
        return self.shown(call, self.text(), self.text(PATTERN_PARTS, 4), template)

    def make_pack(self):
        value, limit, offset = self.value(), self.rng.randint(0, 3), self.rng.randint(-1, 3)
        call = self.pick(f"cmsgpack.pack({value}, 1)", f"cmsgpack.unpack(cmsgpack.pack({value}))",
                         f"cjson.encode({value})", f"cjson.decode(cjson.encode({value}))",
                         "cmsgpack.unpack(ARGV[1])", f"cmsgpack.unpack_limit(ARGV[1], {limit}, {offset})")
        return self.shown(call, self.rng.randbytes(self.rng.randrange(12)))

    def make_struct(self):
        values = ", ".join(self.pick(*NUMBERS, "'text'") for _ in range(self.rng.randint(1, 5)))
        call = self.pick(f"struct.pack(ARGV[1], {values})", "struct.size(ARGV[1])",
                         f"struct.unpack(ARGV[1], ARGV[2], {self.rng.randint(0, 4)})")
        data = bytes(self.rng.choices([0, 1, 2, 65, 200], k=self.rng.randrange(24)))
        return self.shown(call, self.text(FORMAT_PARTS, 4), data)

    def library(self):
        name, flags = self.rng.randrange(3), self.pick("", "'no-writes'", "'allow-oom', 'NO-WRITES'", "'other'")
        first = self.pick(*[f"#!lua name=lib{name}"] * 12, "#!lua", "#!js name=a", "#!lua name=a-b",
                          "#!lua name=a name=b", "--")
        named = f"{{function_name = 'f{name}', callback = f, description = 'text', flags = {{{flags}}}}}"
        register = self.pick(f"('f{self.pick(name, name, 0)}', f)", "('bad name', f)", "(f)", named, named, named)
        return f"{first}\nlocal function f(KEYS, ARGV) {self.body()} end\nredis.register_function{register}"

    def make_function(self):
        name = f"lib{self.rng.randrange(3)}"
        load = ["LOAD", *self.maybe("REPLACE", chance=0.8), self.library()]
        listing = ["LIST", *self.maybe("WITHCODE"), *self.maybe("LIBRARYNAME", self.pick(name, "L*"))]
        return ["FUNCTION", *self.pick(*[load] * 9, ["DELETE", name], listing, ["STATS"],
                                       self.pick(["FLUSH"], ["KILL"], ["RESTORE", "no payload"]))]

    def make_call(self):
        name = self.pick("f", "F") + str(self.rng.randrange(3))
        return [self.pick("FCALL", "FCALL", "FCALL_RO"), name, *self.arguments()]

    def normal_FUNCTION(self, _command, reply):
        return unordered(reply)
