"""Sends concurrent submits in one request, because a request costs both sides far more than a task does."""

from __future__ import annotations

import asyncio
import contextlib
import os
import threading
from collections import deque
from collections.abc import Callable
from typing import Any

from .._errors import ReeveError
from .._http.deadline import Deadline
from .._http.failure import Failure
from .._http.io import BlockingIo
from .._http.transport import Request, Transport

IN_FLIGHT_MAX = 2
"""Further submits gather until one of these requests has ended."""
GATHER_SECONDS_MAX = 0.05
"""A slow request delays other submits by no more than this."""
TASKS_MAX, TASK_BYTES_MAX = 100, 8 * 1024
"""A group stays below the 1 MiB that nginx accepts by default."""


class _BlockingEvent:
    def __init__(self) -> None:
        self._event = threading.Event()
        self.set = self._event.set

    async def wait(self, seconds: float | None) -> None:
        self._event.wait(seconds)


class _AsyncEvent:
    def __init__(self) -> None:
        self._event = asyncio.Event()
        self.set = self._event.set

    async def wait(self, seconds: float | None) -> None:
        timer = None if seconds is None else asyncio.get_running_loop().call_later(seconds, self.set)
        try:
            await self._event.wait()
        finally:
            if timer is not None:
                timer.cancel()


_CreateEvent = Callable[[], "_BlockingEvent | _AsyncEvent"]


class _Group:
    """Its first caller sends it. That one has the earliest deadline, because a client has one timeout."""

    def __init__(self, queue: str, create_event: _CreateEvent) -> None:
        self.queue = queue
        self.texts: list[bytes] = []
        self.due, self.done = create_event(), create_event()
        self.has_turn = self.may_have_run = self.is_refused = False
        self.placed: list[dict[str, Any]] | None = None


class _Line:
    """The submits of one process, or of one event loop."""

    def __init__(self, owner: object, create_event: _CreateEvent) -> None:
        self.owner, self._create_event = owner, create_event
        self._lock = threading.RLock()
        self._in_flight = 0
        self._waiting = deque[_Group]()
        self._open: dict[str, _Group] = {}
        """By queue, so that a queue that is full or forbidden does not affect the others."""

    def join(self, queue: str, text: bytes) -> tuple[_Group, int]:
        with self._lock:
            group = self._open.get(queue)
            if group is None or len(group.texts) == TASKS_MAX:
                group = _Group(queue, self._create_event)
                if self._in_flight < IN_FLIGHT_MAX:
                    self._in_flight, group.has_turn = self._in_flight + 1, True
                else:
                    self._open[queue] = group
                    self._waiting.append(group)
            group.texts.append(text)
            return group, len(group.texts) - 1

    def close(self, group: _Group) -> None:
        """No submit joins it from now on."""
        with self._lock:
            if self._open.get(group.queue) is group:
                del self._open[group.queue]
            with contextlib.suppress(ValueError):
                self._waiting.remove(group)

    def leave(self, group: _Group) -> None:
        with self._lock:
            self.close(group)
            if group.has_turn and self._waiting:
                following = self._waiting.popleft()
                following.has_turn = True
                following.due.set()
            elif group.has_turn:
                self._in_flight -= 1
        group.done.set()


class SubmitGroups:
    """Safe across threads, event loops and forks."""

    def __init__(self, transport: Transport) -> None:
        self.transport = transport
        self._line = _Line(os.getpid(), _BlockingEvent)
        self._local = threading.local()

    async def submit(self, queue: str, text: bytes, alone: Request) -> dict[str, Any]:
        """Submits a task, given as an item of a batch and as its own request. Raises `ReeveError`.

        A group is tried once. After any failure each caller sends its own request, and so gets its own outcome.
        """
        transport, line, deadline = self.transport, self._find_line(), Deadline(self.transport.timeout)
        group, index = line.join(queue, text)
        if index > 0:
            await group.done.wait(None)
        else:
            try:
                if not group.has_turn:
                    await group.due.wait(min(GATHER_SECONDS_MAX, transport.timeout / 10))
                    line.close(group)
                if len(group.texts) == 1:
                    return await transport.call(alone, deadline)
                await self._send(group, deadline)
            finally:
                line.leave(group)
        if group.placed is not None:
            return group.placed[index]
        try:
            return await transport.call(alone, deadline, may_have_run=group.may_have_run)
        except ReeveError as error:
            # A console may have stored some tasks of the group before it refused another.
            error.outcome_unknown = error.outcome_unknown or (group.is_refused and error.code == "deadline_exceeded")
            raise

    async def _send(self, group: _Group, deadline: Deadline) -> None:
        transport, current = self.transport, self.transport.current
        request = Request("POST", "/tasks/batch", b'{"tasks":[%b]}' % b",".join(group.texts), is_write=True)
        group.may_have_run = True  # In case this caller is cancelled.
        try:
            group.placed = (await transport.try_once(request, transport.target.consoles[current], deadline))["tasks"]
        except Failure as failure:
            group.may_have_run, group.is_refused = failure.may_have_run, failure.kind == "final"
            if failure.kind == "transient":
                transport.current = (current + 1) % len(transport.target.consoles)
        except ReeveError:  # The deadline has passed before the request was sent.
            group.may_have_run = False

    def _find_line(self) -> _Line:
        if isinstance(self.transport.io, BlockingIo):
            if self._line.owner != os.getpid():
                self._line = _Line(os.getpid(), _BlockingEvent)
            return self._line
        line: _Line | None = getattr(self._local, "line", None)
        if line is None or line.owner is not asyncio.get_running_loop():
            line = self._local.line = _Line(asyncio.get_running_loop(), _AsyncEvent)
        return line
