"""The threads in which handlers and steps run."""

from __future__ import annotations

import contextvars
import math
import queue
import threading
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any, ParamSpec, TypeVar

P = ParamSpec("P")
T = TypeVar("T")

IDLE_SECONDS_MAX = 60.0

on_offload = contextvars.ContextVar[Callable[[Future[Any]], None] | None]("reeve_on_offload", default=None)
"""Receives each job that the current context gives to a `TrackingExecutor`."""


class TrackingExecutor(ThreadPoolExecutor):
    """The executor behind `asyncio.to_thread()`, whose thread keeps running when its caller is cancelled.

    asyncio requires a `ThreadPoolExecutor`. This one keeps its limit, but uses daemon threads: at exit, Python would
    wait for a job whose task already runs on another worker.
    """

    def __init__(self) -> None:
        super().__init__()
        self._daemons = Threads("asyncio", count_max=self._max_workers)

    def submit(self, fn: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> Future[T]:
        job = Future[T]()

        def call() -> None:
            if not job.set_running_or_notify_cancel():
                return
            try:
                result = fn(*args, **kwargs)
            except BaseException as error:
                job.set_exception(error)
            else:
                job.set_result(result)

        self._daemons.start(call)
        if (track := on_offload.get()) is not None:
            track(job)
        return job


class Threads:
    """Reusable daemon threads. Those of `ThreadPoolExecutor` would keep the process alive while a handler hangs.

    Starts each job with empty context variables, and at once unless `count_max` threads are busy. The caller bounds
    the number of jobs.
    """

    def __init__(self, name: str, *, count_max: float = math.inf) -> None:
        self._name, self._count_max = name, count_max
        self._jobs = queue.SimpleQueue[Callable[[], object]]()
        self._lock = threading.Lock()
        self._count = 0
        self._idle = 0
        """Negative while jobs wait for a thread."""

    def start(self, job: Callable[[], object]) -> None:
        """Raises `RuntimeError` if the system has no more threads."""
        with self._lock:
            if self._idle > 0 or self._count >= self._count_max:
                self._idle -= 1
            else:
                threading.Thread(target=self._serve, name=self._name, daemon=True).start()
                self._count += 1
        self._jobs.put(job)

    def _retire_idle(self) -> bool:
        with self._lock:
            is_found = self._idle > 0
            self._idle -= is_found
            self._count -= is_found
            return is_found

    def _serve(self) -> None:
        while True:
            try:
                contextvars.Context().run(self._jobs.get(timeout=IDLE_SECONDS_MAX))
            except queue.Empty:
                if self._retire_idle():
                    return
            else:
                with self._lock:
                    self._idle += 1
