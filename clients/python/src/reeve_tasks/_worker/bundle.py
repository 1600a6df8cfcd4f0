"""The poller's side of one call of a batch handler."""

from __future__ import annotations

import functools

from .._running.link import Control, Executor, Json, Outcome, StopReason
from .attempt import Attempt
from .bundle_call import unpack_outcomes


class Bundle:
    """Joins attempts into one for an executor. It is the `Link` of that one."""

    def __init__(self) -> None:
        self._attempts: list[Attempt] = []
        self._ready: dict[Attempt, Json] = {}
        self._running: list[Attempt] = []

    def add(self, attempt: Attempt) -> None:
        attempt.slots = 0 if self._attempts else 1
        self._attempts.append(attempt)

    def mark_ready(self, attempt: Attempt, task: Json) -> bool:
        """Takes an attempt whose inputs are downloaded and decrypted. Returns whether it belongs here."""
        if attempt in self._attempts:
            self._ready[attempt] = task
        return attempt in self._ready

    def start_if_ready(self, executor: Executor) -> bool:
        """Starts the call once each attempt is ready or has ended. Returns whether the wait is over."""
        if not all(one in self._ready or one.end is not None for one in self._attempts):
            return False
        self._running = [one for one in self._attempts if one in self._ready and one.stop_reason is None]
        tasks = [self._ready[one] for one in self._running]
        start = functools.cache(lambda: executor.start({**tasks[0], "payload": None, "items": tasks}, self))
        for attempt in self._attempts:
            attempt.slots = int(attempt in self._running[-1:])
        for attempt in self._ready:
            attempt.start(lambda: _ItemControl(start(), self._running))
        self._ready = {}
        return True

    def progress(self, fraction: float, note: str) -> None:
        for attempt in self._running:
            attempt.progress(fraction, note)

    def log(self, text: str) -> None:
        for attempt in self._running:
            attempt.log(text)

    def finish(self, outcome: Outcome) -> None:
        for attempt, own in zip(self._running, unpack_outcomes(outcome, len(self._running)), strict=True):
            attempt.finish(own)

    def save(self, state: bytes) -> None:
        """The context of a batch handler has none of the following."""

    def write(self, stream: str, chunk: bytes) -> None: ...
    def publish(self, state: bytes) -> None: ...
    def post(self, message: Json) -> None: ...


class _ItemControl:
    """A `Control` that stops the call only once all its attempts are stopped."""

    def __init__(self, call: Control, attempts: list[Attempt]) -> None:
        self._call, self._attempts, self.can_kill = call, attempts, call.can_kill

    def stop(self, reason: StopReason) -> None:
        if all(one.stop_reason is not None for one in self._attempts):
            self._call.stop(reason)

    def kill(self) -> None:
        self._call.kill()

    def acknowledge(self, saves: int, writes: int) -> None: ...
    def deliver(self, message: Json) -> None: ...
    def close(self) -> None: ...
