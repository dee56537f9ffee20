"""Fills a server with every type in small and large encodings, and compares what two servers hold.

All functions take a kiwi.client.Connection, to a Redis or to a Kiwi, and leave it in database 0."""
import random

from . import resp
from .check import expect

DATABASES = 16
FAR_MS = 4_000_000_000_000  # an expiry time that no test lives to see
LIBRARY = "#!lua name=shop\nredis.register_function('price', function(keys) return redis.call('GET', keys[1]) end)"
_NUMBERS = [0, 12, -1, 127, 128, -4096, 32767, 1 << 23, -(1 << 31), 1 << 40, -(1 << 63), (1 << 63) - 1]
_TEXTS = [b"", b"007", b"\x00\xff\r\n", "ключ".encode(), b"x" * 63]
_SCORES = ["-inf", "inf", "0", "1", "-2.5", "0.1", "1e300", "5e-324", "9007199254740993"]
_READS = {"string": ["GET"], "list": ["LRANGE", 0, -1], "set": ["SMEMBERS"], "hash": ["HGETALL"],
          "zset": ["ZRANGE", 0, -1, "WITHSCORES"]}


def run_all(connection, commands):
    """The replies, of which none may be an error."""
    replies = []
    for begin in range(0, len(commands), 200):
        replies += connection.pipeline(commands[begin:begin + 200])
    for command, reply in zip(commands, replies):
        expect(not isinstance(reply, resp.Error), f"{str(command)[:300]}: {reply}")
    return replies


def _stream(key, elements):
    """With deleted and trimmed entries, and pending ones that the stream has lost."""
    ids = [f"{number // 3 + 1}-{number % 3}" for number in range(len(elements))]
    return [*(["XADD", key, entry, *(["f", each] if number % 4 else [each, 1, "g", each])]
              for number, (entry, each) in enumerate(zip(ids, elements))),
            ["XGROUP", "CREATE", key, "readers", 0], ["XGROUP", "CREATE", key, "late", "$"],
            ["XGROUP", "CREATECONSUMER", key, "readers", "idle"],
            *(["XREADGROUP", "GROUP", "readers", name, "COUNT", len(ids) // 4, "STREAMS", key, ">"] for name in "aba"),
            ["XCLAIM", key, "readers", "c", 0, ids[3], "RETRYCOUNT", 70000, "TIME", 1700000000000],
            ["XACK", key, "readers", ids[4]], ["XDEL", key, ids[2], ids[-1]], ["XTRIM", key, "MINID", ids[1]]]


def _collections(rng, size, elements):
    few = _NUMBERS + _TEXTS
    for begin in range(0, len(elements), 1000):
        part = elements[begin:begin + 1000]
        yield ["RPUSH", f"list:{size}", *part]
        yield ["SADD", f"set:{size}", *part]
        yield ["HSET", f"hash:{size}", *(word for each in part for word in (each, rng.choice(few)))]
        yield ["ZADD", f"zset:{size}",
               *(word for each in part for word in (rng.choice([*_SCORES, repr(rng.random())]), each))]
    yield from _stream(f"stream:{size}", elements)
    yield ["PFADD", f"hll:{size}", *elements[:5000]]


def fill(connection, seed=1, large=3000):
    """`large`: the number of elements in a large collection; from 600 on Redis uses its large encodings."""
    rng = random.Random(seed)
    small = _NUMBERS + _TEXTS
    commands = [["SET", f"string:{number}", value]
                for number, value in enumerate([*small, rng.randbytes(70000), b"abc" * 100000])]
    commands += [["SET", key, "odd key"] for key in _TEXTS]
    commands += [["SADD", f"intset:{bits}", *(rng.randrange(-1 << bits, 1 << bits) for _ in range(5))]
                 for bits in (15, 31, 63)]
    commands += _collections(rng, "small", small)
    many = [rng.randbytes(rng.randrange(4, 40)) for _ in range(large)]
    commands += _collections(rng, "large", [*small, b"y" * 20000, *many])
    commands += [["SETBIT", "bitmap", 100000, 1], ["GEOADD", "places", 13.36, 38.11, "Palermo"],
                 ["XGROUP", "CREATE", "stream:new", "g", "5-5", "MKSTREAM"],
                 ["XADD", "stream:emptied", "MAXLEN", 0, "7-7", "f", "v"], ["FUNCTION", "LOAD", "REPLACE", LIBRARY]]
    expiring = ["string:1", "list:small", "set:large", "hash:large", "zset:small", "stream:large"]
    commands += [["PEXPIREAT", key, FAR_MS + number] for number, key in enumerate(expiring)]
    for database in (1, DATABASES - 1):
        commands += [["SELECT", database], ["SET", "string:1", database, "PXAT", FAR_MS], ["RPUSH", "own", database]]
    run_all(connection, [*commands, ["SELECT", 0]])


def _fields(flat):
    return {name.decode(): value for name, value in zip(flat[::2], flat[1::2])}


def _stream_value(reply, exact):
    """What Redis 7.0 reports, without the statistics of its radix tree."""
    def some(flat, *names):
        return {name: value for name, value in _fields(flat).items() if name in names}

    stream = some(reply, "length", "last-generated-id", "max-deleted-entry-id", "entries-added", "entries", "groups")
    stream["groups"] = [some(group, "name", "last-delivered-id", "pending", "consumers", "entries-read")
                        for group in stream["groups"]]
    for group in stream["groups"]:
        group["consumers"] = [some(each, "name", "pending", exact and "seen-time") for each in group["consumers"]]
    return stream


def _value(kind, reply, exact):
    if kind == "set":
        return sorted(reply)
    if kind == "hash":
        return dict(zip(reply[::2], reply[1::2]))
    if kind == "zset":
        return list(zip(reply[::2], map(float, reply[1::2])))
    return _stream_value(reply, exact) if kind == "stream" else reply


def _keys(connection):
    keys, cursor = set(), 0
    while cursor != b"0":
        cursor, found = run_all(connection, [["SCAN", cursor, "COUNT", 1000]])[0]
        keys.update(found)
    return sorted(keys)


def contents(connection, exact=True):
    """{(database, key): (type, expiry time, value)}, and {("library", name): code}.

    Without `exact`, streams lack what Redis does not send to its replicas: when a consumer was last seen."""
    found = {}
    for database in range(DATABASES):
        run_all(connection, [["SELECT", database]])
        keys = _keys(connection)
        kinds = run_all(connection, [["TYPE", key] for key in keys])
        times = run_all(connection, [["PEXPIRETIME", key] for key in keys])
        values = run_all(connection, [["XINFO", "STREAM", key, "FULL", "COUNT", 0] if kind == "stream"
                                      else [_READS[kind][0], key, *_READS[kind][1:]] for key, kind in zip(keys, kinds)])
        for key, kind, time_ms, value in zip(keys, kinds, times, values):
            found[database, key] = (str(kind), time_ms, _value(kind, value, exact))
    for library in map(_fields, run_all(connection, [["SELECT", 0], ["FUNCTION", "LIST", "WITHCODE"]])[1]):
        found["library", library["library_name"]] = library["library_code"]
    return found


def expect_same(actual, wanted, about):
    """Takes two results of contents(), and names the first difference."""
    for name in sorted({*actual, *wanted}, key=repr):
        if actual.get(name) != wanted.get(name):
            got, want = repr(actual.get(name)), repr(wanted.get(name))
            at = next((i for i, (a, b) in enumerate(zip(got, want)) if a != b), min(len(got), len(want)))
            part = slice(max(0, at - 150), at + 150)
            raise AssertionError(f"{about}: {name} differs\n  wanted {want[part]}\n  got    {got[part]}")
