"""Runs handlers in this process."""

from __future__ import annotations

import asyncio
import sys
import threading
from collections.abc import Awaitable, Callable, Mapping, Sequence
from concurrent.futures import Future
from typing import Any

from .._definitions import Handler
from .._hooks import Hook
from .._running.django_connections import close_django_connections, own_django_connections
from .._running.event_loop import HandlerLoop
from .._running.link import Json, Link, Outcome
from .._running.outcome import NESTING_MAX, describe_exception, to_stopped
from .._running.run import Run
from .._running.threads import Threads, on_offload
from .execute import execute_async, execute_sync


class LocalExecutor:
    """Gives each `def` handler a thread, and runs all `async def` handlers on one event loop."""

    blocked_max = 1000

    def __init__(
        self,
        handlers: Mapping[str, Handler[Any, Any]],
        *,
        hooks: Sequence[Hook] = (),
        loop: asyncio.AbstractEventLoop | None = None,
        start_job: Callable[[Callable[[], object]], None] | None = None,
    ) -> None:
        self._handlers, self._hooks, self._given_loop = handlers, hooks, loop
        self._start_job = start_job or Threads("reeve-handler").start
        self._loop: HandlerLoop | None = None
        self._lock = threading.Lock()

    def offer(self, free: int, promised: int) -> int:
        return free

    def start(self, task: Json, link: Link) -> Run:
        # The primary assigns only registered handlers, unless one is the fallback for all names.
        run, handler = Run(task, link), self._handlers.get(task["handler"]) or self._handlers["*"]
        try:
            if handler.is_async:
                self._start_async(run, handler)
            else:
                self._start_job(lambda: self._run_sync(run, handler))
        except RuntimeError as error:  # No more threads, or the loop is closed.
            _finish(run, describe_exception(error))
        return run

    def hold_until(self, deadline: float) -> None:
        """Its handlers freeze together with the poller."""

    def end_lease(self) -> None:
        """A thread cannot be killed."""

    def close(self) -> None:
        if self._loop is not None:
            self._loop.close()

    def _get_loop(self) -> HandlerLoop:
        with self._lock:
            self._loop = self._loop or HandlerLoop(self._given_loop)
            return self._loop

    def _start_async(self, run: Run, handler: Handler[Any, Any]) -> None:
        offloads = _Offloads(run)

        async def execute() -> Outcome:
            on_offload.set(offloads.track)
            return await execute_async(run, handler, self._hooks)

        self._get_loop().start(run, execute, lambda task: offloads.outlast(lambda: _settle(run, task)))

    def _run_sync(self, run: Run, handler: Handler[Any, Any]) -> None:
        offloads = _Offloads(run)

        async def settle(awaitable: Awaitable[Any]) -> Any:
            on_offload.set(offloads.track)
            with own_django_connections():
                return await awaitable

        try:
            outcome = execute_sync(run, handler, lambda one: self._get_loop().wait(run, settle(one)), self._hooks)
        except BaseException as error:  # From a logging filter or a span processor of the application.
            outcome = describe_exception(error)
        close_django_connections()
        offloads.outlast(lambda: _finish(run, outcome))


class _Offloads:
    """The threads of `asyncio.to_thread()` outlive a cancelled coroutine, and are part of its attempt."""

    def __init__(self, run: Run) -> None:
        self._run, self._jobs = run, set[Future[Any]]()

    def track(self, job: Future[Any]) -> None:
        self._jobs.add(job)
        job.add_done_callback(self._jobs.discard)

    def outlast(self, finish: Callable[[], None]) -> None:
        is_interrupted = self._run.stop_reason in ("cancelled", "timed_out")
        running = [job for job in self._jobs.copy() if not job.done()] if is_interrupted else []
        if running:
            running[0].add_done_callback(lambda _: self.outlast(finish))
        else:
            finish()


def allow_deep_values() -> None:
    """Each level of a value takes a few calls to convert, and one deep payload must not make a poll unreadable."""
    sys.setrecursionlimit(max(sys.getrecursionlimit(), 5 * NESTING_MAX))


def _settle(run: Run, task: asyncio.Task[Outcome]) -> None:
    if task.cancelled():
        _finish(run, to_stopped())
    else:
        error = task.exception()
        _finish(run, task.result() if error is None else describe_exception(error))


def _finish(run: Run, outcome: Outcome) -> None:
    run.close()
    run.link.finish(outcome)
