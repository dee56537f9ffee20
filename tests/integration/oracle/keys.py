"""Commands on whole keys of any type, and on databases."""
from . import KEYS, SHARED_KEYS, Commands

PREFIXES = ["hash:", "list:", "set:", "zset:", "stream:", "bits:"]


class Source(Commands):
    def key(self):
        return self.pick(*SHARED_KEYS, *(prefix + key for prefix in PREFIXES for key in KEYS))

    def database(self):
        return self.pick("0", "1", "15", self.number(14, 17))

    def make_look(self):
        return [self.pick("TYPE", "EXISTS", "PEXPIRETIME"), self.key()]

    def make_expiry(self):
        far = self.pick("40000000000999", "33177117420123")
        return self.pick(["PERSIST", self.key()], ["PEXPIREAT", self.key(), far])

    def make_copy(self):
        return ["COPY", self.key(), self.pick(*SHARED_KEYS), *self.maybe("DB", self.database()), *self.maybe("REPLACE")]

    def make_list_keys(self):
        return ["KEYS", self.pick("*", "s*", "*:k1")]

    def make_rare(self):
        """These would keep the collections small."""
        if self.rng.random() < 0.8:
            return ["DBSIZE"]
        return self.pick(["DEL", self.key()], ["RENAME", self.key(), self.key()], ["RENAMENX", self.key(), self.key()],
                         ["MOVE", self.key(), self.database()], ["SWAPDB", self.database(), self.database()],
                         ["SET", self.pick(*SHARED_KEYS), "text"], self.pick(["FLUSHDB"], ["DBSIZE"], ["DBSIZE"]))

    def normal_KEYS(self, _command, reply):
        return sorted(reply)
