"""Does the disk stand still when a process ends? Without any Kiwi:

    disk_stalls.py [--mebibytes N] [--seconds S] [--dir DIR]

Reads one block past the page cache 50 times a second: first while nothing happens, then after a process that filled so much memory
has ended. A virtual machine that hands free memory back to its host may stop its disk meanwhile (docs/performance.md).
steady.py watches the disk in the same way while it measures.
"""
import argparse
import mmap
import os
import subprocess
import sys
import tempfile
import time

from watch import Watch

BLOCK_BYTES = 4096
PAUSE_S = 0.02
STALL_S = 0.02


class DiskWatch(Watch):
    """`with DiskWatch(folder) as watch:` `watch.stalls` are the reads that took more than 20 ms, as (begin, end) in seconds since the
    block began. They do not say who held the disk up. A folder without direct reads is not watched."""

    def __init__(self, folder=None):
        super().__init__()
        self.stalls = []
        with tempfile.NamedTemporaryFile(dir=folder) as file:
            file.write(os.urandom(BLOCK_BYTES))
            file.flush()
            os.fsync(file.fileno())
            try:
                self._descriptor = os.open(file.name, os.O_RDONLY | os.O_DIRECT)
            except OSError:
                self._descriptor = None

    def __exit__(self, *_):
        super().__exit__()
        if self._descriptor is not None:
            os.close(self._descriptor)

    def _watch(self):
        aligned = mmap.mmap(-1, BLOCK_BYTES)
        zero = time.monotonic()
        while self._descriptor is not None and not self._over.wait(PAUSE_S):
            begin = time.monotonic()
            os.preadv(self._descriptor, [aligned], 0)
            end = time.monotonic()
            if end - begin > STALL_S:
                self.stalls.append((begin - zero, end - zero))

    def summary(self):
        if self._descriptor is None:
            return "not watched, for want of direct reads"
        lengths = [1000 * (end - begin) for begin, end in self.stalls]
        return f"{len(lengths)} stalls, {sum(lengths):.0f} ms together, the longest {max(lengths):.0f} ms" if lengths else "no stall"


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--mebibytes", type=int, default=1024)
    parser.add_argument("--seconds", type=float, default=20.0, help="of each of the two watches (default: %(default)s)")
    parser.add_argument("--dir", help="on the disk to be watched (default: the temporary folder)")
    options = parser.parse_args()

    def watch(when):
        with DiskWatch(options.dir) as seen:
            time.sleep(options.seconds)
        print(f"{when}: {seen.summary()}", flush=True)
    watch("while nothing happens")
    subprocess.run([sys.executable, "-c", f"b'x' * ({options.mebibytes} << 20)"], check=True)
    watch(f"after a process of {options.mebibytes} MiB has ended")


if __name__ == "__main__":
    main()
