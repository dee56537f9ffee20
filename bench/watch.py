"""What looks at the machine, on a thread of its own, while something else is measured."""
import threading


class Watch:
    """`with` runs _watch() meanwhile, which returns once `_over` is set."""

    def __init__(self):
        self._over = threading.Event()
        self._thread = threading.Thread(target=self._watch)

    def __enter__(self):
        self._thread.start()
        return self

    def __exit__(self, *_):
        self._over.set()
        self._thread.join()

    def _watch(self):
        raise NotImplementedError
