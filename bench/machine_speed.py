"""Is this machine as fast now as it was a minute ago? Without any Kiwi:

    machine_speed.py [--seconds S]

Once a second it does one fixed piece of work, about a millisecond of small messages through a socket, and takes the CPU time of that.
Time in which others ran does not count. A core of a virtual machine that shares its hardware gets slower without any time being stolen.
steady.py watches the machine in the same way while it measures.
"""
import argparse
import socket
import statistics
import time

from watch import Watch

MESSAGES = 200
SECONDS_AROUND = 2  # a second's figure is the median with so many before and behind it


class SpeedWatch(Watch):
    """`with SpeedWatch() as watch:` `watch.work_us` are the CPU times of the work, one for each second since the block began."""

    def __init__(self):
        super().__init__()
        self.work_us = []

    def _watch(self):
        here, there = socket.socketpair()
        zero = time.monotonic()
        with here, there:
            while not self._over.wait(zero + len(self.work_us) + 0.5 - time.monotonic()):
                begin = time.thread_time()
                for _ in range(MESSAGES):
                    here.send(b"message")
                    there.recv(64)
                self.work_us.append(1e6 * (time.thread_time() - begin))

    def median_us(self):
        return statistics.median(self.work_us)

    def slowness(self, usual_us):
        """Of each second: how many times `usual_us` the work took."""
        return [statistics.median(self.work_us[max(0, second - SECONDS_AROUND):second + SECONDS_AROUND + 1]) / usual_us
                for second in range(len(self.work_us))]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seconds", type=int, default=60, help="at least 1 (default: %(default)s)")
    seconds = max(1, parser.parse_args().seconds)
    with SpeedWatch() as watch:
        time.sleep(seconds)
    slowness = watch.slowness(watch.median_us())
    print(f"the work took {watch.median_us():.0f} us at the median, and from {min(slowness):.2f} to {max(slowness):.2f} times that")


if __name__ == "__main__":
    main()
