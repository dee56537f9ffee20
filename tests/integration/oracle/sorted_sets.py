"""Commands on sorted sets."""
from . import Commands

ODD_SCORES = ["inf", "-inf", "+inf", "Infinity", "nan", "", " 1", "1 ", "1e999", "1e-999", "5e-324", "0x1p4", "-0",
              ".5", "1e17", "1.7976931348623157e308", "9007199254740993", b"1\x00", "(", "x"]
# Ranges of members are defined only where all scores are equal, as they are in this key.
LEX_KEY = "zset:lex"


def flat(reply):
    """Members and scores in turn, from RESP2 or RESP3."""
    return [word for item in reply for word in (item if isinstance(item, list) else [item])]


def scores_by_member(reply):
    words = flat(reply)
    return dict(zip(words[::2], map(float, words[1::2])))


def without_negative_zero(command, reply):
    """Redis keeps the sign of a zero only in a large sorted set."""
    if isinstance(reply, list):
        return [without_negative_zero(command, item) for item in reply]
    return reply[1:] if reply in (b"-0", "-0") else reply


class Source(Commands):
    prefix = "zset:"

    def __init__(self, rng):
        super().__init__(rng)
        for name in ("ZADD ZINCRBY ZSCORE ZMSCORE ZRANGE ZREVRANGE ZRANGEBYSCORE ZREVRANGEBYSCORE ZPOPMIN ZPOPMAX "
                     "ZMPOP BZPOPMIN BZPOPMAX BZMPOP ZUNION ZINTER ZDIFF").split():
            setattr(self, "normal_" + name, without_negative_zero)

    def score(self, odd=0.1):
        if self.rng.random() < odd:
            return self.rng.choice(ODD_SCORES)
        return self.pick(str(self.rng.randint(-5, 20)), str(self.rng.randint(-50, 200) / 10))

    def scores(self):
        ends = [self.pick(self.score(), self.score(), outermost) for outermost in ("-inf", "+inf")]
        return [self.pick("", "", "(") + end if isinstance(end, str) else end for end in ends]

    def members(self):
        odd = self.pick("[", "(", "", "+a", "a")
        return [self.pick(*[self.pick("[", "(") + self.element()] * 12, "-", "+", "-", "+", odd) for _ in range(2)]

    def indexes(self):
        return [self.number(-30, 30), self.number(-30, 200)]

    def limit(self):
        return self.maybe("LIMIT", self.number(-1, 20), self.number(-2, 20))

    def keys(self):
        keys = [self.pick(*[self.key()] * 6, LEX_KEY, "set:k0", "zset:plain") for _ in range(self.rng.randint(1, 4))]
        return [self.pick(*[len(keys)] * 20, self.number(-1, 5)), *keys]

    def make_add(self):
        options = [word for word in ("NX", "XX", "GT", "LT", "CH", "INCR") if self.rng.random() < 0.15]
        return ["ZADD", self.key(), *options, *self.several(lambda: [self.score(), self.element()], 2)]

    def make_fill(self):
        return ["ZADD", self.key(), *self.several(lambda: [self.score(0), self.element()], 300)]

    def make_fill_lex(self):
        return ["ZADD", LEX_KEY, *self.several(lambda: [0, self.element()], 200)]

    def make_set(self):
        return ["SADD", "zset:plain", self.element()]

    def make_increment(self):
        add = ["ZADD", self.key(), *self.maybe(self.pick("NX", "XX", "GT", "LT")), "INCR"]
        return [*self.pick(["ZINCRBY", self.key()], add), self.score(0.3), self.element(8)]

    def make_member(self):
        return self.pick([self.pick("ZSCORE", "ZRANK", "ZREVRANK"), self.key(), self.element()], ["ZCARD", self.key()],
                         [self.pick("ZMSCORE", "ZREM"), self.key(), *self.several(lambda: [self.element()])])

    def make_range(self):
        source = self.pick([self.key(), *self.indexes()], [self.key(), *self.scores(), "BYSCORE"],
                           [LEX_KEY, *self.members(), "BYLEX"])
        return [*self.pick(["ZRANGE"], ["ZRANGE"], ["ZRANGESTORE", self.key()]), *source, *self.maybe("REV"),
                *self.limit(), *self.maybe("WITHSCORES"), *self.maybe(self.pick("REV", "LIMIT"), chance=0.03)]

    def make_older_range(self):
        return [*self.pick(["ZREVRANGE", self.key(), *self.indexes()], ["ZRANGEBYSCORE", self.key(), *self.scores()],
                           ["ZREVRANGEBYSCORE", self.key(), *self.scores()[::-1]],
                           [self.pick("ZRANGEBYLEX", "ZREVRANGEBYLEX"), LEX_KEY, *self.members()]),
                *self.maybe("WITHSCORES"), *self.limit(), *self.maybe(self.pick("REV", "BYSCORE"), chance=0.03)]

    def make_count_or_remove(self):
        if self.rng.random() < 0.7:
            return self.pick(["ZCOUNT", self.key(), *self.scores()], ["ZLEXCOUNT", LEX_KEY, *self.members()])
        return self.pick(["ZREMRANGEBYRANK", self.key(), *self.indexes()],
                         ["ZREMRANGEBYSCORE", self.key(), *self.scores()],
                         ["ZREMRANGEBYLEX", LEX_KEY, *self.members()])

    def make_pop(self):
        many = [*self.keys(), self.pick("MIN", "max"), *self.maybe("COUNT", self.number(-1, 9))]
        timeout = self.pick("0.001", "0.001", "0.001", "-1", "soon")
        return self.pick([self.pick("ZPOPMIN", "ZPOPMAX"), self.key(), *self.maybe(self.number(-1, 9), chance=0.6)],
                         ["ZMPOP", *many], self.maybe("BZMPOP", timeout, *many, chance=0.2) or ["ZMPOP", *many],
                         [self.pick("BZPOPMIN", "BZPOPMAX"), self.key(), self.key(), LEX_KEY, timeout])

    def next(self):
        """An odd last argument must not become a timeout that never ends."""
        while (command := super().next())[0].startswith("BZPOP") and command[-1] == "0":
            pass
        return command

    def make_algebra(self):
        name, keys = self.pick("ZUNION", "ZINTER", "ZDIFF"), self.keys()
        chance = 0.03 if name == "ZDIFF" else 0.4
        options = [*self.maybe("WEIGHTS", *(self.pick(self.score(0.2), "0", "1") for _ in keys[1:]), chance=chance),
                   *self.maybe("AGGREGATE", self.pick("SUM", "MIN", "max", "MAX", "avg"), chance=chance)]
        return self.pick([name, *keys, *options, *self.maybe("WITHSCORES", chance=0.8)],
                         [name + "STORE", self.key(), *keys, *options, *self.maybe("WITHSCORES", chance=0.03)],
                         ["ZINTERCARD", *keys, *self.maybe("LIMIT", self.number(-1, 5))])

    def make_random(self):
        return ["ZRANDMEMBER", self.key(), *self.maybe(self.number(-20, 40), *self.maybe("WITHSCORES"), chance=0.8)]

    def make_scan(self):
        return ["ZSCAN", self.key(), self.pick("0", "0", "0", "x"), *self.maybe("MATCH", self.pick("e1*", "*3", "?")),
                "COUNT", self.pick("100000", "100000", "100000", "0")]

    def normal_ZSCAN(self, _command, reply):
        return reply[0], scores_by_member(reply[1])

    def judge_ZRANDMEMBER(self, command, reply, redis):
        scores = scores_by_member(redis.call("ZRANGE", command[1], "0", "-1", "WITHSCORES"))
        if len(command) == 2:
            return reply in scores if scores else reply is None
        count, members = int(command[2]), flat(reply)[::len(command) - 2]
        if len(command) == 4 and not scores_by_member(reply).items() <= scores.items():
            return False
        if count >= 0 or not scores:
            return len(members) == len(set(members) & scores.keys()) == min(abs(count), len(scores))
        return len(members) == -count and set(members) <= scores.keys()
