"""The handler's side of an attempt."""

from __future__ import annotations

import collections
import threading
from collections.abc import Callable
from concurrent.futures import Future

from .._errors import ReeveError
from .link import Json, Link, StopReason

WRITES_BYTES_WAIT = 64 * 1024
"""With more bytes of chunks that are not stored yet, a write waits."""
WRITES_BYTES_MAX = 16 * 1024 * 1024
"""Only a handler that does not await its writes gets here."""
WRITE_BYTES_OVERHEAD = 40
LINE_LENGTH_MAX = 8_192


class Run:
    """The same in a thread, on an event loop and in a child process. It is a `Control`, and thread-safe."""

    can_kill = False

    def __init__(self, task: Json, link: Link) -> None:
        self.task = task
        """The task as the poll has delivered it, with its inputs downloaded and with `workerId`."""
        self.link = link
        self.is_encrypted = "encryptionKeyId" in task
        self.stop_reason: StopReason | None = None
        self.is_closed = False
        self.aborted_calls: set[int] = set()
        """The calls that the console has interrupted, as it does to cancel a durable task."""
        self.on_message: Callable[[Json], None] | None = None
        """Receives the answers to `link.post`, on any thread. It must not block."""
        self._lock = threading.RLock()
        self._on_stop: list[Callable[[], object]] = []
        self._waiters: list[tuple[Callable[[], bool], Future[None]]] = []
        self._saves = self._stored_saves = self._stored_writes = self._unstored_bytes = 0
        self._unstored_sizes = collections.deque[int]()

    def log(self, line: str) -> None:
        self.link.log(f"{line}\n" if len(line) <= LINE_LENGTH_MAX else f"{line[:LINE_LENGTH_MAX]}…\n")

    def save(self, state: bytes) -> Callable[[], bool]:
        """Returns the condition that the checkpoint, or a later one, is stored."""
        with self._lock:
            self._require_open()
            number = self._saves = self._saves + 1
        self.link.save(state)
        return lambda: self._stored_saves >= number

    def write(self, stream: str, chunk: bytes) -> Callable[[], bool]:
        """Returns the condition that there is room for the next chunk."""
        with self._lock:
            self._require_open()
            if self._unstored_bytes > WRITES_BYTES_MAX:
                raise ReeveError("stream_invalid", "Too many chunks are not stored yet.", advice="Await each write().")
            self._unstored_sizes.append(len(chunk) + len(stream) + WRITE_BYTES_OVERHEAD)
            self._unstored_bytes += self._unstored_sizes[-1]
        self.link.write(stream, chunk)
        return lambda: self._unstored_bytes <= WRITES_BYTES_WAIT

    def when(self, condition: Callable[[], bool]) -> Future[None]:
        """Returns a future for a condition of `save` or `write`. It fails with `attempt_over` after `close`."""
        future = Future[None]()
        future.set_running_or_notify_cancel()
        with self._lock:
            self._waiters.append((condition, future))
            self._settle()
        return future

    def on_stop(self, callback: Callable[[], object]) -> None:
        """Calls it once, on any thread, when the handler has to stop."""
        with self._lock:
            if self.stop_reason is None:
                self._on_stop.append(callback)
                return
        callback()

    def stop(self, reason: StopReason) -> None:
        with self._lock:
            self.stop_reason = self.stop_reason or reason
            callbacks, self._on_stop = self._on_stop, []
        for callback in callbacks:
            callback()

    def kill(self) -> None:
        self.stop("taken")

    def acknowledge(self, saves: int, writes: int) -> None:
        with self._lock:
            for _ in range(writes - self._stored_writes):
                self._unstored_bytes -= self._unstored_sizes.popleft()
            self._stored_saves, self._stored_writes = saves, writes
            self._settle()

    def deliver(self, message: Json) -> None:
        if message["type"] == "answer" and message.get("error", {}).get("code") == "aborted":
            self.aborted_calls.add(message["id"])
        if self.on_message is not None:
            self.on_message(message)

    def close(self) -> None:
        with self._lock:
            self.is_closed = True
            self._settle()

    def _require_open(self) -> None:
        if self.is_closed:
            raise attempt_over()

    def _settle(self) -> None:
        waiters, self._waiters = self._waiters, []
        for condition, future in waiters:
            if condition():
                future.set_result(None)
            elif self.is_closed:
                future.set_exception(attempt_over())
            else:
                self._waiters.append((condition, future))


def attempt_over() -> ReeveError:
    return ReeveError("attempt_over", "The attempt has ended, or no longer owns its task.")
