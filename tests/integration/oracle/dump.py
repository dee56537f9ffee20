"""The options of RESTORE, and DUMP and MEMORY USAGE of any key. dump_restore.py has the encodings."""
from kiwi import rdb, resp

from . import Commands, keys

PAYLOADS = [rdb.payload(b"\x00" + rdb.strings(b"12")),
            rdb.payload(b"\x01" + rdb.lengths(2) + rdb.strings(b"a", b"b"), 6),
            rdb.payload(b"\x10" + rdb.listpack(b"f", 1, b"a", 2)), rdb.payload(b"\x00" + rdb.strings(b"new"), 99),
            rdb.payload(b"\x00" + rdb.strings(b"a"))[:-1] + b"?", b"short"]


class Source(Commands):
    prefix = "dump:"

    def any_key(self):
        return self.pick(self.key(), keys.Source(self.rng).key())

    def make_restore(self):
        ttl = self.pick([0], [0], [-1], ["soon"], [5, "ABSTTL"], [40000000000999, "ABSTTL"], [0, "ABSTTL"])
        return ["RESTORE", self.key(), ttl[0], self.pick(*PAYLOADS), *ttl[1:], *self.maybe("REPLACE", chance=0.7),
                *self.maybe("IDLETIME", self.number()), *self.maybe("FREQ", self.number(-5, 300))]

    def key(self):
        return self.prefix + self.pick("a", "b")

    def make_dump(self):
        return ["DUMP", self.any_key()]

    def judge_DUMP(self, command, reply, redis):
        if reply is None:
            return redis.call("EXISTS", command[1]) == 0
        loaded, kind, _, wanted = redis.pipeline([["RESTORE", "dump:copy", 0, reply], ["TYPE", "dump:copy"],
                                                  ["DEL", "dump:copy"], ["TYPE", command[1]]])
        return not isinstance(loaded, resp.Error) and kind == wanted

    def make_look(self):
        return [self.pick("PEXPIRETIME", "TYPE", "GET", "HGETALL"), self.key()]

    def make_memory(self):
        return ["MEMORY", "USAGE", self.any_key(), *self.maybe("SAMPLES", self.number())]

    def normal_MEMORY(self, _command, reply):
        return reply is None or reply > 0
