"""One attempt of a handler under test. It takes the place of the poller."""

from __future__ import annotations

import asyncio
import collections
import contextlib
import json
from typing import Any

from .._definitions import Handler
from .._running.link import Json, Outcome, StopReason
from .._running.run import Run
from .._values.codec import decode
from .._worker.execute import execute_async, execute_sync
from ._types import HandlerRun

_RETURNED: Json = {"do": "returned"}


class VirtualAttempt:
    """It is a `Link`, whose methods any thread may call."""

    def __init__(self, handler: Handler[Any, Any], task: Json, result: HandlerRun[Any]) -> None:
        self._result, self._loop = result, asyncio.get_running_loop()
        self._calls = asyncio.Queue[Json]()
        self._tries = collections.defaultdict[str, asyncio.Queue[Json]](asyncio.Queue)
        self._saves = self._writes = 0
        self._run = run = Run(task, self)

        def wait(awaitable: Any) -> Any:
            done = asyncio.run_coroutine_threadsafe(asyncio.wait_for(awaitable, None), self._loop)
            run.on_stop(done.cancel)
            return done.result()

        begun = execute_async(run, handler) if handler.is_async else asyncio.to_thread(execute_sync, run, handler, wait)
        self._is_async = handler.is_async
        self.outcome: asyncio.Future[Outcome] = asyncio.ensure_future(begun)
        self.outcome.add_done_callback(lambda _: self._calls.put_nowait(_RETURNED))

    async def next_call(self) -> Json | None:
        """Returns None when the handler has ended."""
        call = await self._calls.get()
        return None if call is _RETURNED else call

    def answer(self, call: Json, **fields: object) -> None:
        self._run.deliver({"type": "answer", "id": call["id"], **fields})

    async def run_try(self, request: Json, timeout_ms: int) -> tuple[Json, list[Json]]:
        """Returns the end and the writes of a function. Its timeout passes in real time."""
        self._run.deliver({"type": "run", **request})
        stop = {"type": "stop", "id": request["id"], "stop": "timed_out"}
        timer = self._loop.call_later(timeout_ms / 1000, self._run.deliver, stop) if timeout_ms else None
        writes: list[Json] = []
        while "end" not in (message := await self._tries[request["id"]].get()):
            writes += message["writes"]
        if timer is not None:
            timer.cancel()
        return message["end"], writes + message["writes"]

    def stop(self, reason: StopReason) -> None:
        self._run.stop(reason)
        if self._is_async:
            self.outcome.cancel()

    async def close(self) -> None:
        self.stop("taken")
        self._run.close()
        with contextlib.suppress(asyncio.CancelledError):
            await self.outcome

    def post(self, message: Json) -> None:
        self._loop.call_soon_threadsafe(self._receive, message)

    def progress(self, fraction: float, note: str) -> None:
        self._result.progress = fraction

    def log(self, text: str) -> None:
        self._result.log += text

    def save(self, state: bytes) -> None:
        self._result.saved, self._saves = decode(json.loads(state)), self._saves + 1
        self._run.acknowledge(self._saves, self._writes)

    def write(self, stream: str, chunk: bytes) -> None:
        self._result.streams.setdefault(stream, []).append(decode(json.loads(chunk)))
        self._writes += 1
        self._run.acknowledge(self._saves, self._writes)

    def publish(self, state: bytes) -> None:
        self._result.published = decode(json.loads(state))

    def finish(self, outcome: Outcome) -> None:
        """Only an executor calls it."""

    def _receive(self, message: Json) -> None:
        if message["type"] == "try":
            self._tries[message["id"]].put_nowait(message)
        elif message["type"] == "log":
            self._tries[message["id"]].put_nowait({"writes": [{"log": f"{message['line']}\n"}]})
        for call in [{"do": "start", "id": 0}] if message["type"] == "start" else message.get("calls", ()):
            self._calls.put_nowait(call)
