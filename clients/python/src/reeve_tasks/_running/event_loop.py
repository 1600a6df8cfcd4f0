"""The event loop of the `async def` handlers. They share it, so that they can share clients and pools."""

from __future__ import annotations

import asyncio
import collections
import contextlib
import functools
import sys
import threading
import time
import traceback
from collections.abc import Awaitable, Callable, Coroutine
from concurrent.futures import Future
from typing import Any

from .run import Run
from .task_log import log
from .threads import TrackingExecutor

STALL_SECONDS = 1.0
STALL_REPORT_SECONDS = 30.0
"""The least time between two reports."""
STALL_FRAMES_MAX = 12


class HandlerLoop:
    """Runs coroutines on the given loop, or on one in a thread of its own. Reports code that blocks it."""

    def __init__(self, loop: asyncio.AbstractEventLoop | None = None) -> None:
        self._loop = loop or asyncio.new_event_loop()
        self._is_own = loop is None
        self._thread_id: int | None = None
        self._runs: dict[asyncio.Task[Any], Run] = {}
        self._starts = collections.deque[Callable[[], None]]()
        self._is_start_due = False
        self._closed = threading.Event()
        if self._is_own:
            self._loop.set_default_executor(TrackingExecutor())
            threading.Thread(target=self._serve, name="reeve-loop", daemon=True).start()
        threading.Thread(target=self._watch, name="reeve-loop-watch", daemon=True).start()

    def start(
        self, run: Run, begin: Callable[[], Coroutine[Any, Any, Any]], on_done: Callable[[asyncio.Task[Any]], object]
    ) -> None:
        """Runs the coroutine as a task, which is cancelled when the run is stopped."""
        self._starts.append(functools.partial(self._create_task, run, begin, on_done))
        # Waking the loop costs more than a short handler, so the tasks of one poll share it.
        if not self._is_start_due:
            self._is_start_due = True
            self._loop.call_soon_threadsafe(self._start_all)

    def wait(self, run: Run, awaitable: Awaitable[Any]) -> Any:
        """Blocks the calling thread until the awaitable is done. It gets the context variables of that thread."""

        async def settle() -> tuple[Any, BaseException | None]:
            try:
                return await awaitable, None
            except BaseException as error:
                return None, error

        done = Future[asyncio.Task[Any]]()
        self._loop.call_soon_threadsafe(self._create_task, run, settle, done.set_result)
        result, error = done.result().result()
        if error is not None:
            raise error
        return result

    def close(self) -> None:
        self._closed.set()
        if self._is_own:
            self._call_soon(self._loop.stop)

    def _start_all(self) -> None:
        self._thread_id, self._is_start_due = threading.get_ident(), False
        while self._starts:
            self._starts.popleft()()

    def _create_task(
        self, run: Run, begin: Callable[[], Coroutine[Any, Any, Any]], on_done: Callable[[asyncio.Task[Any]], object]
    ) -> None:
        def finish(task: asyncio.Task[Any]) -> None:
            del self._runs[task]
            on_done(task)

        task = self._loop.create_task(begin())
        self._runs[task] = run
        task.add_done_callback(finish)
        run.on_stop(lambda: self._call_soon(task.cancel))

    def _call_soon(self, callback: Callable[[], object]) -> None:
        with contextlib.suppress(RuntimeError):  # The loop is closed.
            self._loop.call_soon_threadsafe(callback)

    def _serve(self) -> None:
        self._thread_id = threading.get_ident()
        while not self._closed.is_set():
            # sys.exit() in a task that a handler has created ends run_forever().
            with contextlib.suppress(SystemExit, KeyboardInterrupt):
                self._loop.run_forever()
        self._loop.close()

    def _watch(self) -> None:
        quiet_until = 0.0
        while not self._closed.wait(STALL_SECONDS / 2):
            if not self._runs:
                continue
            answered = threading.Event()
            self._call_soon(answered.set)
            # Two waits, so that a process that was paused as a whole gives the loop its turn.
            if answered.wait(STALL_SECONDS * 0.9) or answered.wait(STALL_SECONDS * 0.1):
                continue
            if time.monotonic() >= quiet_until:
                quiet_until = time.monotonic() + STALL_REPORT_SECONDS
                self._report_stall()

    def _report_stall(self) -> None:
        frame = sys._current_frames().get(self._thread_id or 0)  # pyright: ignore[reportPrivateUsage]
        if frame is None:
            return
        message = (
            f"The event loop has been blocked for {STALL_SECONDS:g} s, which stalls all async handlers. "
            "Use asyncio.to_thread(), or declare the handler with def. The blocking code:\n"
            + "".join(traceback.format_stack(frame, STALL_FRAMES_MAX)).rstrip()
        )
        task = asyncio.current_task(self._loop)
        run = None if task is None else self._runs.get(task)
        if run is not None:
            run.log(f"WARNING reeve: {message}")
        log.warning("%s%s", "" if run is None else f"task {run.task['taskId']}: ", message)
