"""Random commands for oracle_types.py. Each module here has a class Source, derived from Commands."""

KEYS = ["k0", "k1", "k2"]
# Every source sometimes takes one of these, so that types meet.
SHARED_KEYS = ["shared", b"\x00\xff\r\n", ""]
ODD_NUMBERS = ["", "abc", "1.5", " 1", "+1", "01", "-0", "9223372036854775807", "-9223372036854775808",
               "9223372036854775808", "nan"]


class Commands:
    """make_*() give one command each. For a command NAME a source may also have

        normal_NAME(command, reply)         what is compared where Redis leaves the bytes open
        judge_NAME(command, reply, redis)   for a random result: the command goes to Kiwi alone; this says
                                            whether its reply is possible, and brings Redis to the same state
    """
    prefix = ""  # of its own keys

    def __init__(self, rng):
        self.rng = rng
        self.makers = [getattr(self, name) for name in sorted(dir(self)) if name.startswith("make_")]

    def next(self):
        command = [str(word) if isinstance(word, int) else word for word in self.rng.choice(self.makers)()]
        chance = self.rng.random()
        if chance < 0.01 and len(command) > 1:
            command.pop()
        elif chance < 0.02:
            command.append(self.rng.choice(["NX", "extra", "0"]))
        return command

    def pick(self, *choices):
        return self.rng.choice(choices)

    def maybe(self, *words, chance=0.3):
        return list(words) if self.rng.random() < chance else []

    def key(self):
        return self.rng.choice(SHARED_KEYS) if self.rng.random() < 0.1 else self.prefix + self.rng.choice(KEYS)

    def number(self, least=-5, most=20):
        """Now and then one that is odd."""
        return self.rng.choice(ODD_NUMBERS) if self.rng.random() < 0.03 else str(self.rng.randint(least, most))

    def element(self, among=400):
        """Short, long enough to fill a page soon, or longer than a page."""
        number = self.rng.randrange(self.pick(8, among))
        return str(number) if number % 3 == 0 else f"e{number}" + "x" * (3000 if number % 50 == 1 else number % 7 * 20)

    def several(self, make, most=60):
        """Mostly a few, sometimes many. `make` gives a list of words."""
        return [word for _ in range(self.rng.randint(1, self.pick(2, 3, most))) for word in make()]
