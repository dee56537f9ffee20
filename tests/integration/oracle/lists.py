"""Commands on lists."""
from kiwi import resp

from . import Commands

NOTHING = [None, resp.NilArray()]
BAD_TIMEOUTS = ["-1", "-0.002", "abc", "", "inf", "1e30", "nan", "1 "]


class Source(Commands):
    prefix = "list:"

    def end(self):
        return "MIDDLE" if self.rng.random() < 0.02 else self.pick("LEFT", "right")

    def index(self):
        return self.pick(self.number(-5, 5), self.number(-400, 400))

    def multi_pop(self, keys):
        # Redis adds to the number of keys without a check for overflow: it gets no huge one.
        count = self.pick(*[str(len(keys))] * 9, "0", "-1", "x", "9")
        return [count, *keys, self.end(), *self.maybe("COUNT", self.number(-1, 9), chance=0.6),
                *self.maybe("COUNT", "1", chance=0.03)]

    def next(self):
        """A blocking command keeps its arguments: another timeout might be one that never ends."""
        return self.blocking() if self.rng.random() < 0.05 else super().next()

    def blocking(self):
        timeout = self.pick(*BAD_TIMEOUTS) if self.rng.random() < 0.2 else self.pick("0.001", "1e-4")
        key, keys = self.key(), self.several(lambda: [self.key()], 4)
        return self.pick([self.pick("BLPOP", "BRPOP"), *keys, timeout], ["BLMPOP", timeout, *self.multi_pop(keys)],
                         ["BLMOVE", key, self.key(), self.end(), self.end(), timeout],
                         ["BRPOPLPUSH", key, self.key(), timeout])

    def judge_BLMOVE(self, command, reply, redis):
        """Redis is asked inside MULTI, where it does not wait. Its two forms of nil both say that nothing came."""
        redis.call("MULTI")
        redis.call(*command)
        expected, = redis.call("EXEC")
        return reply == expected or (reply in NOTHING and expected in NOTHING)

    judge_BRPOPLPUSH = judge_BLMPOP = judge_BLPOP = judge_BRPOP = judge_BLMOVE

    def make_push(self):
        elements = self.several(lambda: [self.element()], 300)
        return [self.pick("LPUSH", "RPUSH", "LPUSHX", "RPUSHX"), self.key(), *elements]

    def make_push_equal(self):
        return [self.pick("LPUSH", "RPUSH"), self.key(), *[self.element()] * self.pick(1, 3, 40)]

    def make_pop(self):
        return [self.pick("LPOP", "RPOP"), self.key(), *self.maybe(self.number(-1, 30), chance=0.6)]

    def make_multi_pop(self):
        return ["LMPOP", *self.multi_pop(self.several(lambda: [self.key()], 4))]

    def make_move(self):
        return self.pick(["LMOVE", self.key(), self.key(), self.end(), self.end()],
                         ["RPOPLPUSH", self.key(), self.key()])

    def make_look(self):
        return self.pick(["LLEN", self.key()], ["LINDEX", self.key(), self.index()],
                         ["LRANGE", self.key(), self.index(), self.index()])

    def make_set(self):
        return ["LSET", self.key(), self.index(), self.element()]

    def make_insert(self):
        return ["LINSERT", self.key(), self.pick(*["BEFORE", "after"] * 9, "AT"), self.element(), self.element()]

    def make_remove(self):
        return ["LREM", self.key(), self.number(-5, 5), self.element()]

    def make_trim(self):
        if self.rng.random() < 0.1:
            return ["LTRIM", self.key(), self.index(), self.index()]
        return ["LTRIM", self.key(), self.number(0, 9), self.number(-9, -1)]

    def make_position(self):
        # Redis negates the rank without a check for overflow: it gets not the least integer.
        rank = self.pick(*range(-4, 5), "x", "9223372036854775807", "-9223372036854775807")
        return ["LPOS", self.key(), self.element(), *self.maybe("RANK", rank, chance=0.5),
                *self.maybe("COUNT", self.number(-1, 5), chance=0.5), *self.maybe("MAXLEN", self.number(-1, 200))]
