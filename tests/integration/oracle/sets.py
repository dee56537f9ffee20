"""Commands on sets."""
from . import Commands


def is_sample(picked, population, count):
    """A negative count asks for exactly so many, and allows repetitions."""
    if not set(picked) <= set(population):
        return False
    if count < 0:
        return len(picked) == (-count if population else 0)
    return len(set(picked)) == len(picked) == min(count, len(population))


def is_one_of(reply, population):
    return reply in population if population else reply is None


def scan_arguments(source):
    """With a count that ends the scan in one call: cursors are each server's own."""
    return [source.pick(*["0"] * 20, "x", "1.5"), *source.maybe("MATCH", source.pick("*", "e1*", "*[05]", "?", "")),
            "COUNT", source.pick(*["100000"] * 20, "0", "-1", "x"), *source.maybe("TYPE", "set", chance=0.02)]


class Source(Commands):
    prefix = "set:"

    def members(self, most=60):
        return self.several(lambda: [self.element()], most)

    def keys(self):
        return self.several(lambda: [self.key()], 6)

    def make_add(self):
        return ["SADD", self.key(), *self.members(400)]

    def make_add_integers(self):
        return ["SADD", self.key(), *self.several(lambda: [self.number(-300, 300)])]

    def make_remove(self):
        return ["SREM", self.key(), *self.members()]

    def make_move(self):
        return ["SMOVE", self.key(), self.key(), self.element()]

    def make_look(self):
        return self.pick(["SCARD", self.key()], ["SMEMBERS", self.key()], ["SISMEMBER", self.key(), self.element()],
                         ["SMISMEMBER", self.key(), *self.members()])

    def make_random(self):
        count = self.number(-9, self.pick(9, 9, 300))
        return [self.pick("SPOP", "SRANDMEMBER"), self.key(), *self.maybe(count, chance=0.7)]

    def make_combine(self):
        return [self.pick("SUNION", "SINTER", "SDIFF"), *self.keys()]

    def make_store(self):
        destination = self.key() if self.rng.random() < 0.3 else self.prefix + "result"
        return [self.pick("SUNIONSTORE", "SINTERSTORE", "SDIFFSTORE"), destination, *self.keys()]

    def make_count_common(self):
        keys = self.keys()
        return ["SINTERCARD", self.pick(*[len(keys)] * 5, self.number(-1, 4)), *keys,
                *self.maybe("LIMIT", self.number(-1, 20)), *self.maybe("limit", "3", chance=0.05)]

    def make_scan(self):
        return ["SSCAN", self.key(), *scan_arguments(self)]

    def normal_SMEMBERS(self, _command, reply):
        return sorted(reply)

    normal_SUNION = normal_SINTER = normal_SDIFF = normal_SMEMBERS

    def normal_SSCAN(self, _command, reply):
        return reply[0], sorted(reply[1])

    def judge_SRANDMEMBER(self, command, reply, redis):
        members = redis.call("SMEMBERS", command[1])
        return is_one_of(reply, members) if len(command) == 2 else is_sample(reply, members, int(command[2]))

    def judge_SPOP(self, command, reply, redis):
        possible = self.judge_SRANDMEMBER(command, reply, redis)
        if reply is not None and reply != []:
            redis.call("SREM", command[1], *(reply if isinstance(reply, list) else [reply]))
        return possible
