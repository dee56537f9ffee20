"""Strings that are edited in place, short and chunked, and their bits."""
from . import Commands

CHUNK = 2000
MOST_PLAIN = 3072
LEAST = -2 ** 63


class Source(Commands):
    prefix = "bits:"

    def offset(self):
        """Of a byte: mostly at an end of the string, of a chunk, or of what stays plain."""
        anywhere = self.rng.randrange(self.pick(5000, 300_000))
        near = self.pick(0, 0, 0, CHUNK, MOST_PLAIN, CHUNK * self.rng.randrange(6), anywhere)
        return max(0, near + self.rng.randint(-9, 9))

    def bit_offset(self):
        return self.number() if self.rng.random() < 0.1 else self.offset() * 8 + self.rng.randrange(8)

    def index(self):
        return self.pick(self.number(), self.offset(), -self.offset(), self.bit_offset(), -1)

    def text(self):
        size = self.pick(0, 1, 3, 20, 20, CHUNK, self.rng.randrange(7000))
        return self.pick(self.rng.randbytes(size), b"\xff" * size, bytes(size), b"0" * size + b"1.5", b"12")

    def unit(self):
        return self.pick([], [], ["BIT"], ["bit"], ["BYTE"], self.maybe("bits"))

    def field(self):
        bits = self.pick(1, 8, 63, 64, self.rng.randint(1, 64))
        if self.rng.random() < 0.02:
            return [self.pick("", "i", "u0", "i65", "I8", "x8", "i08", "u8", "i8"), self.pick("0", "#", "#-1")]
        offset = self.pick(self.bit_offset(), self.rng.randrange(40), f"#{self.rng.randint(0, 600)}")
        return [self.pick("i", "u") + str(bits), offset]

    def operand(self):
        """Never near the least integer: there Redis' signed SET saturates at the wrong end."""
        number = self.pick(1, -1) * (2 ** self.rng.randrange(63) + self.rng.randint(-1, 1))
        return self.pick(number, number, self.rng.randint(-3, 3), 2 ** 63 - 1, *self.maybe("x", chance=0.05))

    def operation(self):
        return self.pick(["GET", *self.field()], ["SET", *self.field(), self.operand()],
                         ["INCRBY", *self.field(), self.pick(self.operand(), self.operand(), LEAST)],
                         ["OVERFLOW", self.pick("WRAP", "sat", "SAT", "FAIL", *self.maybe("none", chance=0.1))])

    def make_setbit(self):
        return ["SETBIT", self.key(), self.bit_offset(), self.pick(0, 1, 1, self.number(-1, 2))]

    def make_getbit(self):
        return ["GETBIT", self.key(), self.bit_offset()]

    def make_bitcount(self):
        return ["BITCOUNT", self.key(), *self.maybe(self.index(), self.index(), *self.unit(), chance=0.8)]

    def make_bitpos(self):
        where = self.pick([], [self.index()], *[[self.index(), self.index(), *self.unit()]] * 3)
        return ["BITPOS", self.key(), self.pick(0, 1, 0, 1, self.number(-1, 2)), *where]

    def make_bitop(self):
        sources = [self.pick(self.key(), self.key(), "missing") for _ in range(self.pick(1, 1, 2, 4))]
        return ["BITOP", self.pick("AND", "or", "XOR", "NOT", *self.maybe("NAND")), self.key(), *sources]

    def make_bitfield(self):
        return ["BITFIELD", self.key(), *self.several(self.operation, 12)]

    def make_bitfield_ro(self):
        reads = self.several(lambda: ["GET", *self.field()], 5)
        return ["BITFIELD_RO", self.key(), *self.maybe(*reads, chance=0.9), *self.maybe(*self.operation())]

    def make_edit(self):
        return self.pick(["APPEND", self.key(), self.text()], ["SETRANGE", self.key(), self.offset(), self.text()])

    def make_read(self):
        key = self.key()
        return self.pick(["GET", key], ["STRLEN", key], ["MGET", key, self.key()], ["PEXPIRETIME", key],
                         *[["GETRANGE", key, self.index(), self.index()]] * 3)

    def make_whole(self):
        key, expiry = self.key(), self.pick([], ["PXAT", "40000000000999"], self.maybe("PXAT", 1))
        return self.pick(["SET", key, self.text(), *self.maybe("GET"), *self.maybe(self.pick("NX", "XX", "KEEPTTL"))],
                         ["GETSET", key, self.text()], ["GETDEL", key], ["GETEX", key, *expiry],
                         ["GETEX", key, "PERSIST"], ["INCR", key],
                         ["INCRBYFLOAT", key, "0.25"], ["LCS", key, "missing", "LEN"])
