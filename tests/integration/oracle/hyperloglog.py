"""HyperLogLogs, sparse and dense, intact and corrupt. Their bytes are compared too."""
from . import Commands

CORRUPT = "hll:corrupt"
SCRATCH = "hll:scratch"


class Source(Commands):
    prefix = "hll:"

    def item(self):
        return self.pick(self.element(), self.rng.randbytes(self.rng.randrange(20)))

    def keys(self):
        return [self.pick(self.key(), self.key(), self.key(), "missing") for _ in range(self.pick(1, 1, 2, 4))]

    def make_add_few(self):
        return ["PFADD", self.key(), *(self.item() for _ in range(self.rng.randrange(4)))]

    def make_add_many(self):
        count = self.rng.randrange(self.pick(30, 30, 700))
        return ["PFADD", self.key(), *(self.rng.randrange(10 ** 9) for _ in range(count))]

    def make_count(self):
        return ["PFCOUNT", *self.keys()]

    def make_merge(self):
        return self.pick(["PFMERGE", *self.keys()], ["DEL", self.key()], ["PFCOUNT", self.key()])

    def make_bytes(self):
        return self.pick(["GET", self.key()], ["GET", self.key()], ["PEXPIRETIME", self.key()],
                         ["PEXPIREAT", self.key(), "40000000000999"])

    def make_foreign(self):
        """Values with a cached count, and with high ranks."""
        count = self.rng.randrange(100).to_bytes(7, "little") + self.pick(b"\x00", b"\x80")
        group = sum(self.rng.randrange(self.pick(3, 52)) << shift for shift in (6, 12, 18)).to_bytes(3, "little")
        value = self.pick(b"HYLL\x00abc" + count + group * 4096,
                          b"HYLL\x01abc" + count + b"\x80\x80\x01" * 600 + b"\x76\x9f")
        return ["SET", self.key(), value] if self.rng.random() < 0.2 else ["STRLEN", self.key()]

    def make_corrupt(self):
        """One element at a time: of a PFADD that fails, Redis keeps the elements before the failure."""
        byte = self.pick(b"\x00", b"\x01", b"\x83", b"\xff")
        return self.pick(["COPY", self.key(), CORRUPT, "REPLACE"], ["PFADD", CORRUPT, self.item()],
                         ["SETRANGE", CORRUPT, self.rng.randrange(self.pick(18, 60)), byte],
                         ["APPEND", CORRUPT, self.pick(b"\x00", b"hello!")],
                         ["PFCOUNT", CORRUPT, *self.maybe("missing")], ["PFMERGE", CORRUPT, self.key()])

    def judge_PFCOUNT(self, command, reply, redis):
        """Redis would cache the count of one key in its value, so it counts a copy."""
        if len(command) > 2:
            return reply == redis.call(*command)
        redis.call("COPY", command[1], SCRATCH)
        expected = redis.call("PFCOUNT", SCRATCH)
        redis.call("DEL", SCRATCH)
        return reply == expected
