"""Geo commands. STOREDIST is left to tests/protocol/geo.txt: the last bit of Redis' distances depends on its libm."""
from . import Commands

METERS = {"m": 1, "KM": 1000, "ft": 0.3048, "mi": 1609.34}
# Towns, the date line, the equator and both ends of the map.
PLACES = [(13.4, 38.1), (-73.9, 40.7), (179.9, -16.5), (-179.9, 67), (0, 0), (20, 84.9), (-60, -81)]
ODD_POINTS = [("180", "10"), ("-180", "-85.05112878"), ("7", "85.05112878"), ("180.1", "0"), ("0", "86"), ("x", "0"),
              ("0", "nan"), ("inf", "1e300")]


class Source(Commands):
    prefix = "geo:"

    def key(self):
        """Not the shared keys: members with equal scores are equally far, and Redis leaves their order open."""
        return self.prefix + self.pick("k0", "k0", "k1", "k2")

    def member(self):
        return f"p{self.rng.randrange(self.pick(10, 500))}"

    def point(self, odd=0.05):
        if self.rng.random() < odd:
            return list(self.rng.choice(ODD_POINTS))
        spread = self.pick(0.01, 0.09, 3, 60)
        longitude, latitude = (degrees + self.rng.uniform(-spread, spread) for degrees in self.rng.choice(PLACES))
        return [repr((longitude + 180) % 360 - 180), repr((latitude + 85) % 170 - 85)]

    def lengths(self, count):
        unit = self.rng.choice(list(METERS))
        return [self.pick(*[repr(10 ** self.rng.uniform(2, 7.5) / METERS[unit])] * 30, "0", "-1", "inf", "far")
                for _ in range(count)] + [self.pick(*[unit] * 30, "yd")]

    def options(self, details):
        return [*self.maybe(self.pick("ASC", "DESC")), *self.maybe("COUNT", self.number(0, 12), *self.maybe("ANY")),
                *self.maybe("ANY", chance=0.02),
                *(word for word in ("WITHCOORD", "WITHDIST", "WITHHASH") if self.rng.random() < details)]

    def make_add(self):
        return ["GEOADD", self.key(), *(word for word in ("NX", "XX", "CH") if self.rng.random() < 0.2),
                *self.several(lambda: [*self.point(0), self.member()])]

    def make_odd(self):
        member = self.pick("a", "b")
        return self.pick(["GEOADD", "geo:odd", *self.point(1), member], ["GEODIST", "geo:odd", "a", "b"],
                         ["ZADD", "geo:odd", self.pick("-1", "0", "1.5", "1e17", "inf", "-7e15"), member],
                         [self.pick("GEOPOS", "GEOHASH", "ZSCORE"), "geo:odd", member])

    def make_look(self):
        return self.pick([self.pick("GEOPOS", "GEOHASH"), self.key(), *self.several(lambda: [self.member()], 5)],
                         ["GEODIST", self.key(), self.member(), self.member(), *self.maybe(*self.lengths(0))])

    def make_radius(self):
        name, center = self.pick(("GEORADIUS", self.point()), ("GEORADIUSBYMEMBER", [self.member()]))
        store = self.maybe("STORE", "geo:k2", chance=0.2)
        return [name + self.pick("", "", "_RO"), self.key(), *center, *self.lengths(1), *store,
                *self.options(0.03 if store else 0.4)]

    def make_search(self):
        stores = self.rng.random() < 0.2
        centers = [["FROMMEMBER", self.member()], ["FROMLONLAT", *self.point()]]
        shapes = [["BYRADIUS", *self.lengths(1)], ["BYBOX", *self.lengths(2)]]
        parts = [part for choices in (centers, shapes) for part in self.rng.sample(choices, self.pick(*[1] * 30, 0, 2))]
        parts.append(self.options(0.03 if stores else 0.4))
        self.rng.shuffle(parts)
        return [*(["GEOSEARCHSTORE", "geo:k2"] if stores else ["GEOSEARCH"]), self.key(), *sum(parts, [])]
