"""The main module of the process in which `reeve tasks replay` runs a handler. The command takes the console's place.

It reads lines of JSON from descriptor 3 until the replay is over, and writes them to descriptor 4.
"""

from __future__ import annotations

import asyncio
import contextlib
import importlib
import json
import logging
import os
import sys
import threading
import traceback
from collections.abc import Sequence
from typing import Any

from .._calls.exchange import QUIET_MESSAGES, Exchange
from .._definitions import Handler
from .._errors import ReeveError
from .._hooks import Hook, Middleware
from .._json import dumps
from .._running.link import Json, Outcome
from .._running.outcome import to_stopped
from .._running.run import Run
from .command import EXIT_SECONDS, exit_process
from .discovery import Catalog, invalid_options
from .execute import execute_async, execute_sync
from .local_executor import allow_deep_values


class _Channel:
    """It is a `Link` that stores nothing. No message is lost, so a report counts as received once it is sent."""

    run: Run

    def __init__(self) -> None:
        for descriptor in (3, 4):
            os.set_inheritable(descriptor, False)
        self._input, self._output = os.fdopen(3, "rb", closefd=False), os.fdopen(4, "wb", closefd=False)
        self._lock, self._exchange = threading.RLock(), Exchange()
        self._saves = self._writes = 0

    def receive(self) -> Json | None:
        return json.loads(line) if (line := self._input.readline()) else None

    def send(self, **message: object) -> None:
        with self._lock, contextlib.suppress(OSError):  # The command has gone, which `serve` notices.
            self._output.write(dumps(message) + b"\n")
            self._output.flush()

    def serve(self) -> None:
        while (received := self.receive()) is not None:
            with self._lock:
                messages = self._exchange.answered(None, received["answer"])
                self._report()
            for message in messages:
                self.run.deliver(message)
        self.run.stop("taken")
        self.run.close()
        threading.Event().wait(EXIT_SECONDS)
        os._exit(0)

    def post(self, message: Json) -> None:
        with self._lock:
            self._exchange.post(message)
            if message["type"] not in QUIET_MESSAGES:
                self._report()

    def log(self, text: str) -> None:
        self.send(log=text)

    def save(self, state: bytes) -> None:
        self._acknowledge(saves=1)

    def write(self, stream: str, chunk: bytes) -> None:
        self._acknowledge(writes=1)

    def finish(self, outcome: Outcome) -> None:
        self.send(end={"result": json.loads(outcome)} if isinstance(outcome, bytes) else outcome)

    def progress(self, fraction: float, note: str) -> None: ...
    def publish(self, state: bytes) -> None: ...

    def _acknowledge(self, saves: int = 0, writes: int = 0) -> None:
        with self._lock:
            self._saves, self._writes = self._saves + saves, self._writes + writes
            self.run.acknowledge(self._saves, self._writes)

    def _report(self) -> None:
        report = self._exchange.report(sys.maxsize) or {}
        self._exchange.answered(report, None)
        self.send(report={"calls": [], "waiting": [], "tries": [], **report})


def main() -> None:
    channel = _Channel()
    allow_deep_values()
    if (request := channel.receive()) is None:
        return
    try:
        if "inspect" in request:
            _wait_for_debugger(request["inspect"])
        catalog = Catalog(request["modules"])
    except Exception as error:
        channel.send(unloadable=str(error) if isinstance(error, ReeveError) else traceback.format_exc())
        return
    handlers = catalog.handlers
    channel.send(
        handlers={k: {"isDurable": one.is_durable, "defaults": dict(one.defaults)} for k, one in handlers.items()}
    )
    if (started := channel.receive()) is None:
        return
    if logging.root.level == logging.WARNING:
        logging.root.setLevel(logging.INFO)
    channel.run = run = Run(started["task"], channel)
    server = threading.Thread(target=channel.serve, name="reeve-replay", daemon=True)
    server.start()
    # An error hook would report the failure a second time.
    middleware = [one for one in catalog.hooks if isinstance(one, Middleware)]
    channel.finish(_execute(run, handlers.get(run.task["handler"]) or handlers["*"], middleware))
    stopped = threading.Event()
    run.on_stop(stopped.set)
    stopped.wait()


def _wait_for_debugger(address: str) -> None:
    try:
        debugpy: Any = importlib.import_module("debugpy")
    except ModuleNotFoundError:
        raise invalid_options("--inspect requires debugpy.", "Install it, or call breakpoint() in the code.") from None
    host, _, port = address.rpartition(":")
    host, port = debugpy.listen((host, int(port)))
    print(f"Waiting for a debugpy client on {host}:{port}", file=sys.stderr)
    debugpy.wait_for_client()


def _execute(run: Run, handler: Handler[Any, Any], hooks: Sequence[Hook]) -> Outcome:
    """On the main thread. An executor would report a breakpoint as a blocked event loop."""

    async def until_stopped(awaitable: Any) -> Any:
        task, loop = asyncio.ensure_future(awaitable), asyncio.get_running_loop()
        run.on_stop(lambda: loop.is_closed() or loop.call_soon_threadsafe(task.cancel))
        return await task

    if not handler.is_async:
        return execute_sync(run, handler, lambda awaitable: asyncio.run(until_stopped(awaitable)), hooks)
    try:
        return asyncio.run(until_stopped(execute_async(run, handler, hooks)))
    except asyncio.CancelledError:
        return to_stopped()


if __name__ == "__main__":
    main()
    exit_process(0)
