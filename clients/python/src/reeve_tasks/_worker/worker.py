"""The worker as an application uses it."""

from __future__ import annotations

import asyncio
import contextlib
import math
import os
import socket
import ssl
import threading
import types
from collections.abc import Iterable, Mapping, Sequence
from concurrent.futures import Future
from typing import Any

from .._batch import BatchHandler
from .._definitions import Handler
from .._durations import Duration, to_ms, to_seconds
from .._encryption.keyring import Encryption, open_keyring
from .._errors import quote
from .._hooks import ErrorHook, Middleware
from .._http.target import parse_target
from .._options import without_none
from .._running.link import Executor, Json
from .._running.task_log import log
from . import discovery
from .consoles import Consoles
from .discovery import Catalog, HandlerSource, invalid_options
from .local_executor import LocalExecutor, allow_deep_values
from .poller import Poller
from .shutdown import Shutdown, handle_signals
from .worker_log import configure_logging

CONCURRENCY, CONCURRENCY_MAX = 10, 1000
LEASE_MS_MIN, LEASE_MS_MAX = 4_000, 40_000


class Worker:
    """Takes tasks from a console, and runs their handlers.

    `handlers` are handlers, middleware and error hooks, or the modules that have them, also by name.
    It runs `concurrency` tasks at once in this process, or one
    in each of `processes` child processes, which can be killed. `queues` defaults to `default` and the queues of the
    handlers. `console` defaults to REEVE_CONSOLE, and `release` to REEVE_RELEASE. `drain_timeout` is how long a
    shutdown waits for running tasks. Without a poll for `lease`, 4 to 40 seconds, the tasks are reassigned.
    `encryption` defaults to REEVE_ENCRYPTION_KEY_FILE and REEVE_ENCRYPTION_KEY_ID.
    """

    def __init__(
        self,
        handlers: HandlerSource | Iterable[HandlerSource],
        *,
        console: str | Sequence[str] | None = None,
        api_key: str | None = None,
        tls: ssl.SSLContext | str | os.PathLike[str] | None = None,
        headers: Mapping[str, str] | None = None,
        encryption: Encryption | None = None,
        concurrency: int | None = None,
        processes: int | None = None,
        queues: str | Sequence[str] | None = None,
        name: str | None = None,
        fleet: str | None = None,
        labels: Mapping[str, str] | None = None,
        release: str | None = None,
        resources: Mapping[str, float | str] | None = None,
        drain_timeout: Duration = "30s",
        lease: Duration = "30s",
    ) -> None:
        slots = _count_slots(concurrency, processes)
        lease_ms = to_ms(lease, "lease")
        if not LEASE_MS_MIN <= lease_ms <= LEASE_MS_MAX:
            raise invalid_options(f"Invalid lease {quote(lease)}.", "Use 4 to 40 seconds.")
        self._drain_seconds = to_seconds(drain_timeout, "drain_timeout")
        # Import the handlers first, because a module may set environment variables that the options below read.
        is_single = isinstance(handlers, str | Handler | Middleware | ErrorHook | types.ModuleType)
        catalog = Catalog([handlers] if is_single else handlers)
        self._target = parse_target(console, api_key=api_key, tls=tls, headers=headers)
        self._keyring = keyring = open_keyring(encryption)
        self._handlers, self._hooks = catalog.handlers, catalog.hooks
        self._sources = None if processes is None else catalog.locate()
        self._registration = without_none(
            handlers=list(self._handlers),
            defaults=_collect_defaults(self._handlers.values()) or None,
            subscribed={one.name: one.event for one in self._handlers.values() if one.event} or None,
            durable={one.name: {"pinned": one.is_pinned} for one in self._handlers.values() if one.is_durable} or None,
            batch={name: one.policy for name, one in self._handlers.items() if isinstance(one, BatchHandler)} or None,
            queues=_choose_queues(queues, self._handlers.values()),
            slots=slots,
            leaseMs=lease_ms,
            name=name,
            fleet=fleet,
            labels=_add_release(labels or {}, release) or None,
            encryption=("required" if keyring.default_id else "optional") if keyring.has_keys else None,
            resources=dict(resources or {}) or None,
        )
        self._shutdown = Shutdown()
        self._has_run = False

    def run(self) -> None:
        """Runs tasks until `drain()`, or on the main thread until SIGTERM or SIGINT. A second signal calls `drain(0)`.

        Raises `ReeveError` if a console refuses the worker. If none responds, it keeps trying.
        """
        with handle_signals(self._on_signal):
            self._serve(None)

    async def run_async(self) -> None:
        """Like `run`, but `async def` handlers run on the current event loop, and signals are left to the application.

        If it is cancelled, it drains, and then raises. A second cancellation calls `drain(0)`.
        """
        loop, done = asyncio.get_running_loop(), Future[None]()

        def serve() -> None:
            try:
                done.set_result(self._serve(loop))
            except BaseException as error:
                # Log the error now, because an application may not await the worker's task until it shuts down.
                log.error("the worker has stopped: %s", error)
                done.set_exception(error)

        threading.Thread(target=serve, name="reeve-poller", daemon=True).start()
        ended, cancellation = asyncio.wrap_future(done), None
        while not ended.done():
            try:
                await asyncio.wait([ended])
            except asyncio.CancelledError as error:
                self.drain(None if cancellation is None else 0)
                cancellation = error
        ended.result()
        if cancellation is not None:
            raise cancellation

    def drain(self, timeout: Duration | None = None) -> None:
        """Takes no more tasks, and lets `run` return when the running ones have finished. It does not wait.

        After `drain_timeout` they are stopped and handed back without using up a retry, but at-most-once tasks are
        allowed to finish. A `timeout` replaces it, and applies to those too, which then end as `lost`.
        """
        if timeout is None:
            self._shutdown.drain(self._drain_seconds, once_seconds=math.inf)
        else:
            seconds = to_seconds(timeout, "timeout")
            self._shutdown.drain(seconds, once_seconds=seconds)

    def _on_signal(self) -> None:
        if self._shutdown.draining.is_set():
            self.drain(0)
            return
        self.drain()
        log.info("draining for %g s, or until at-most-once tasks finish; signal again to stop now", self._drain_seconds)

    def _serve(self, loop: asyncio.AbstractEventLoop | None) -> None:
        if discovery.is_child_process:
            advice = 'Start it under `if __name__ == "__main__":`.'
            raise invalid_options("A worker was started while its own child process imported the handlers.", advice)
        if self._has_run:
            raise invalid_options("This worker has already run.", "Create a new one.")
        self._has_run = True
        allow_deep_values()
        configure_logging()
        registration: Json = {**self._registration, "host": socket.gethostname(), "pid": os.getpid()}
        handlers, queues = (", ".join(registration[key]) for key in ("handlers", "queues"))
        log.info("starting with %d slots; queues: %s; handlers: %s", registration["slots"], queues, handlers)
        with contextlib.ExitStack() as stack:
            consoles = stack.enter_context(contextlib.closing(Consoles(self._target)))
            executor = self._open_executor(stack, loop)
            Poller(
                consoles=consoles,
                executor=executor,
                registration=registration,
                shutdown=self._shutdown,
                keyring=self._keyring,
            ).run()

    def _open_executor(self, stack: contextlib.ExitStack, loop: asyncio.AbstractEventLoop | None) -> Executor:
        if self._sources is None:
            return stack.enter_context(contextlib.closing(LocalExecutor(self._handlers, hooks=self._hooks, loop=loop)))
        from .processes import ProcessExecutor  # Producers need none of its imports.

        pool = ProcessExecutor(
            self._sources, self._handlers, size=self._registration["slots"], wake=self._shutdown.news.announce
        )
        stack.callback(pool.close)
        pool.open(self._shutdown.draining.wait)
        return pool


def _count_slots(concurrency: object, processes: object) -> int:
    if processes is not None and concurrency not in (None, processes):
        advice = "Each process runs one task at a time, so set only `processes`."
        raise invalid_options("`concurrency` and `processes` cannot be combined.", advice)
    if processes is not None and os.name != "posix":
        raise invalid_options("`processes` requires Linux or macOS.", "Use `concurrency`.")
    name, slots = ("concurrency", concurrency) if processes is None else ("processes", processes)
    if slots is None:
        return CONCURRENCY
    if type(slots) is not int or not 1 <= slots <= CONCURRENCY_MAX:
        raise invalid_options(f"Invalid {name} {quote(slots)}.", f"Use a whole number from 1 to {CONCURRENCY_MAX}.")
    return slots


def _choose_queues(given: str | Sequence[str] | None, handlers: Iterable[Handler[Any, Any]]) -> list[str]:
    if given is None:
        return list(dict.fromkeys(["default", *(one.defaults.get("queue", "default") for one in handlers)]))
    names = [name.strip() for text in ([given] if isinstance(given, str) else given) for name in text.split(",")]
    if not any(names):
        raise invalid_options("The list of queues is empty.", "Name a queue, or omit the option.")
    return list(dict.fromkeys(name for name in names if name))


def _collect_defaults(handlers: Iterable[Handler[Any, Any]]) -> Json:
    return {one.name: dict(one.defaults) for one in handlers if one.defaults}


def _add_release(labels: Mapping[str, str], release: str | None) -> dict[str, str]:
    if release is not None and labels.get("release", release) != release:
        raise invalid_options(f"The release {quote(release)} differs from the label `release`.", "Set only one.")
    name = release or labels.get("release") or os.environ.get("REEVE_RELEASE", "").strip()
    return {**labels, "release": name} if name else dict(labels)
