"""What wakes the poller: news of its attempts, and requests to shut down."""

from __future__ import annotations

import contextlib
import math
import queue
import signal
import threading
import time
from collections.abc import Callable, Generator


class News:
    """Any thread announces, and the poller waits."""

    def __init__(self) -> None:
        self.is_pending = False
        self._is_wanted = False
        self._calls = queue.SimpleQueue[None]()

    def announce(self) -> None:
        """There is something for the next poll."""
        self.is_pending = True
        if self._is_wanted:
            self._is_wanted = False
            self._calls.put(None)

    def interrupt(self) -> None:
        """Makes `wait` look again."""
        self._calls.put(None)

    def clear(self) -> None:
        self.is_pending = False

    def wait(self, is_done: Callable[[], bool], find_end: Callable[[], float], *, on_news: bool) -> None:
        """Checks `is_done` after each interruption, and with `on_news` after announcements, until a monotonic time."""
        while True:
            self._is_wanted = on_news
            if is_done() or (left := find_end() - time.monotonic()) <= 0:
                self._is_wanted = False
                return
            with contextlib.suppress(queue.Empty):
                self._calls.get(timeout=min(left, 60))


class Shutdown:
    def __init__(self) -> None:
        self.news = News()
        self.draining = threading.Event()
        self.deadline = math.inf
        """When the tasks that still run are handed back, by the monotonic clock."""
        self.once_deadline = math.inf
        """When at-most-once tasks are stopped too."""
        self.wait_seconds_max = math.inf
        """How long an at-most-once task may wait for another task during a drain."""
        self._lock = threading.Lock()

    def drain(self, seconds: float, *, once_seconds: float) -> None:
        with self._lock:
            now = time.monotonic()
            self.deadline = min(self.deadline, now + seconds)
            self.wait_seconds_max = min(self.wait_seconds_max, seconds)
            self.once_deadline = min(self.once_deadline, now + once_seconds)
        self.draining.set()
        self.news.announce()
        self.news.interrupt()


@contextlib.contextmanager
def handle_signals(on_signal: Callable[[], None]) -> Generator[None]:
    """Calls it for each SIGTERM and SIGINT. Only the main thread can receive signals."""
    if threading.current_thread() is not threading.main_thread():
        yield
        return
    # A signal can interrupt the main thread while it holds a lock, so another thread makes the call.
    signals = queue.SimpleQueue[bool]()

    def serve() -> None:
        while signals.get():
            on_signal()

    threading.Thread(target=serve, name="reeve-signals", daemon=True).start()
    numbers = (signal.SIGTERM, signal.SIGINT)
    previous = {number: signal.signal(number, lambda _number, _frame: signals.put(True)) for number in numbers}
    try:
        yield
    finally:
        signals.put(False)
        for number, handler in previous.items():
            signal.signal(number, signal.SIG_DFL if handler is None else handler)
