"""Commands on hashes."""
from . import Commands
from .sets import is_one_of, is_sample, scan_arguments

FLOATS = ["0.1", "-2.5", "1e3", "0x10", "1e4932", "-1e4932", "1e5000", "inf", "3.", ".5", "1 "]


def pairs(reply):
    """Of a flat array, an array of arrays of two, or a map."""
    return list(zip(reply[::2], reply[1::2]) if reply and isinstance(reply[0], bytes) else map(tuple, reply))


class Source(Commands):
    prefix = "hash:"

    def field(self):
        return self.element(2000)

    def fields(self):
        return self.several(lambda: [self.field()], 200)

    def value(self):
        return self.pick(self.element(), self.number(), self.pick(*FLOATS))

    def make_set(self):
        return [self.pick("HSET", "HMSET"), self.key(), *self.several(lambda: [self.field(), self.value()], 300)]

    def make_set_new(self):
        return ["HSETNX", self.key(), self.field(), self.value()]

    def make_delete(self):
        return ["HDEL", self.key(), *self.fields()]

    def make_increment(self):
        return self.pick(["HINCRBY", self.key(), self.field(), self.number()],
                         ["HINCRBYFLOAT", self.key(), self.field(), self.pick(self.number(), self.pick(*FLOATS))])

    def make_look(self):
        return self.pick([self.pick("HGET", "HEXISTS", "HSTRLEN"), self.key(), self.field()],
                         ["HMGET", self.key(), *self.fields()])

    def make_whole(self):
        return [self.pick("HLEN", "HKEYS", "HVALS", "HGETALL"), self.key()]

    def make_random(self):
        count = self.number(-9, self.pick(9, 9, 900))
        return ["HRANDFIELD", self.key(), *self.pick([], [count], [count, "WITHVALUES"])]

    def make_scan(self):
        return ["HSCAN", self.key(), *scan_arguments(self)]

    def normal_HKEYS(self, _command, reply):
        return sorted(reply)

    normal_HVALS = normal_HKEYS

    def normal_HGETALL(self, _command, reply):
        return sorted(pairs(reply))

    def normal_HSCAN(self, _command, reply):
        return reply[0], sorted(pairs(reply[1]))

    def judge_HRANDFIELD(self, command, reply, redis):
        content = pairs(redis.call("HGETALL", command[1]))
        fields = [field for field, _ in content]
        if len(command) == 2:
            return is_one_of(reply, fields)
        count = int(command[2])
        return is_sample(reply, fields, count) if len(command) == 3 else is_sample(pairs(reply), content, count)
