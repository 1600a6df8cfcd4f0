"""Bounds the requests of one event loop, so that `asyncio.gather` over thousands of calls opens few connections."""

from __future__ import annotations

import asyncio
import collections
import math
import threading
from typing import Any

from .._encryption.keyring import Keyring
from .deadline import Deadline
from .io import AsyncIo
from .target import Console, Target
from .transport import Request, Transport

REQUESTS_MAX = 32
"""Half of what a console admits for one API key."""
LONG_POLLS_MAX = 256
SHORT_POLLS_MAX = 8
SHORT_POLL_SECONDS = 0.025


class Gate:
    """A semaphore with a deadline."""

    def __init__(self, size: int) -> None:
        self.free = size
        self._waiters: collections.deque[asyncio.Future[bool]] = collections.deque()

    async def enter(self, deadline: Deadline) -> None:
        if self.free > 0:
            self.free -= 1
            return
        loop = asyncio.get_running_loop()
        waiter: asyncio.Future[bool] = loop.create_future()
        self._waiters.append(waiter)
        seconds = deadline.limit(math.inf)
        timer = (
            None if seconds == math.inf else loop.call_later(seconds, lambda: waiter.done() or waiter.set_result(False))
        )
        try:
            if not await waiter:
                raise deadline.to_error()
        except asyncio.CancelledError:
            if not waiter.cancelled() and waiter.result():
                self.leave()
            raise
        finally:
            if timer is not None:
                timer.cancel()

    def leave(self) -> None:
        while self._waiters:
            waiter = self._waiters.popleft()
            if not waiter.done():
                return waiter.set_result(True)
        self.free += 1
        return None


class _Gates:
    def __init__(self) -> None:
        self.loop = asyncio.get_running_loop()
        self.requests, self.long_polls, self.short_polls = map(Gate, (REQUESTS_MAX, LONG_POLLS_MAX, SHORT_POLLS_MAX))


class LimitedTransport(Transport):
    def __init__(self, target: Target, timeout: float, keyring: Keyring) -> None:
        super().__init__(target, AsyncIo(), timeout, keyring)
        self._local = threading.local()

    def limit_wait(self, seconds: float) -> float:
        # Further callers take turns with short polls, because a long poll could keep them waiting for a slow task.
        return seconds if self._find_gates().long_polls.free > 0 else SHORT_POLL_SECONDS

    async def try_once(self, request: Request, console: Console, deadline: Deadline) -> dict[str, Any]:
        gates = self._find_gates()
        polls = gates.long_polls if request.wait > SHORT_POLL_SECONDS else gates.short_polls
        gate = polls if request.wait > 0 else gates.requests
        current = self.current
        await gate.enter(deadline)
        try:
            # Another request may have found the console down meanwhile.
            chosen = console if current == self.current else self.target.consoles[self.current]
            return await super().try_once(request, chosen, deadline)
        finally:
            gate.leave()

    def _find_gates(self) -> _Gates:
        gates: _Gates | None = getattr(self._local, "gates", None)
        if gates is None or gates.loop is not asyncio.get_running_loop():
            gates = self._local.gates = _Gates()
        return gates
