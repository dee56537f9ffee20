"""SORT and SORT_RO, with the keys that their patterns name."""
from . import Commands

WEIGHTS = ["", " 2", "2 ", "0x10", "1e2", "-inf", "+inf", "nan", "word", "-0", ".5"]


class Source(Commands):
    """Leaves out what Redis leaves open: BY with ALPHA on equal weights, and a set that is not sorted."""
    prefix = "sort:"

    def member(self):
        return str(self.rng.randrange(self.pick(10, 300)))

    def weight(self):
        return self.pick(*WEIGHTS) if self.rng.random() < 0.03 else str(self.rng.randint(-20, 20) / 4)

    def make_source(self):
        members = self.several(lambda: [self.member()])
        return self.pick(["RPUSH", "sort:list", *members], ["SADD", "sort:set", *members],
                         ["ZADD", "sort:zset", *(word for member in members for word in (self.number(), member))],
                         ["RPUSH", "sort:words", self.pick(self.element(), self.weight())],
                         ["DEL", self.pick("sort:list", "sort:set", "sort:zset", "sort:words", "sort:words")])

    def make_weight(self):
        return self.pick(["SET", "sort:w" + self.member(), self.weight()], ["SET", f"sort:w{self.member()}->", "arrow"],
                         ["HSET", f"sort:h{self.member()}:x", self.pick("f", "g"), self.weight()],
                         ["DEL", *(name for n in range(10) for name in (f"sort:w{n}", f"sort:h{n}:x"))])

    def pattern(self):
        return self.pick("sort:w*", "sort:h*:x->f", "sort:h*:x->g", "sort:h*:x", "sort:w*->f", "sort:w*->", "sort:w**")

    def make_sort(self):
        key = self.pick("sort:list", "sort:set", "sort:zset", "sort:words", "sort:missing", "sort:w1", "sort:h1:x")
        store = self.maybe("STORE", self.pick("sort:stored", "sort:stored", "sort:list", "sort:w2"))
        unsorted = ["BY", self.pick("nosort", "#")] if store or key != "sort:set" else []
        by = ["BY", self.pattern()]
        order = self.pick([], ["ALPHA"], by, unsorted, unsorted + by)
        options = [order, self.maybe("DESC"), self.maybe("ASC", chance=0.1),
                   self.maybe("LIMIT", self.number(), self.number()),
                   *(self.maybe("GET", self.pick("#", "fixed", self.pattern(), self.pattern())) for _ in range(3))]
        self.rng.shuffle(options)
        return [self.pick("SORT", "SORT", "SORT_RO"), key, *store, *(word for option in options for word in option)]

    make_sort_again = make_sort

    def make_look(self):
        return ["LRANGE", "sort:stored", 0, -1]
