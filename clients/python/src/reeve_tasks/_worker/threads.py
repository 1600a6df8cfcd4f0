"""The threads in which handlers and steps run."""

from __future__ import annotations

import contextvars
import queue
import threading
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any, ParamSpec, TypeVar

P = ParamSpec("P")
T = TypeVar("T")

IDLE_SECONDS_MAX = 60.0

offloaded_jobs = contextvars.ContextVar[set[Future[Any]] | None]("reeve_offloaded_jobs", default=None)
"""Receives the unfinished jobs that the current context has given to a `TrackingExecutor`."""


class TrackingExecutor(ThreadPoolExecutor):
    """The executor behind `asyncio.to_thread()`, whose thread keeps running when its caller is cancelled."""

    def submit(self, fn: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> Future[T]:
        job = super().submit(fn, *args, **kwargs)
        if (jobs := offloaded_jobs.get()) is not None:
            jobs.add(job)
            job.add_done_callback(jobs.discard)
        return job


class Threads:
    """Reusable daemon threads. Those of `ThreadPoolExecutor` would keep the process alive while a handler hangs.

    Starts each job at once, with empty context variables. The caller bounds the number of jobs.
    """

    def __init__(self, name: str) -> None:
        self._name = name
        self._jobs = queue.SimpleQueue[Callable[[], object]]()
        self._lock = threading.Lock()
        self._idle = 0

    def start(self, job: Callable[[], object]) -> None:
        """Raises `RuntimeError` if the system has no more threads."""
        if not self._claim_idle():
            threading.Thread(target=self._serve, name=self._name, daemon=True).start()
        self._jobs.put(job)

    def _claim_idle(self) -> bool:
        with self._lock:
            is_found = self._idle > 0
            self._idle -= is_found
            return is_found

    def _serve(self) -> None:
        while True:
            try:
                contextvars.Context().run(self._jobs.get(timeout=IDLE_SECONDS_MAX))
            except queue.Empty:
                if self._claim_idle():
                    return
            else:
                with self._lock:
                    self._idle += 1
