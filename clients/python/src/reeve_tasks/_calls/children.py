"""The child tasks of a plain handler."""

from __future__ import annotations

import asyncio
import concurrent.futures
import contextlib
import itertools
import threading
from collections.abc import Generator
from concurrent.futures import Future
from typing import Any, Generic, TypeVar

from .._definitions import decode_result
from .._durations import Duration, to_seconds
from .._errors import ReeveError
from .._http.io import wait_for
from .._running.link import Json
from .._running.run import Run, attempt_over
from .wire import ChildHandle, to_cancel, to_emit_name, to_error

R = TypeVar("R")


class ChildCalls:
    """Matches answers to calls. Any thread may use it."""

    def __init__(self, run: Run) -> None:
        self._run = run
        self._lock = threading.Lock()
        self._ids, self._positions = itertools.count(1), itertools.count(1)
        self._open: dict[int, tuple[str, Future[Any]]] = {}
        self._emit_names: set[str] = set()
        run.on_message = self._on_answer
        run.on_stop(self._fail_open)
        run.when(lambda: False).add_done_callback(lambda _: self._fail_open())

    def number(self, submit: Json) -> Json:
        """A child without a key is identified by its position, so that a retry finds it again."""
        return submit if "childKey" in submit or "id" in submit["task"] else {**submit, "nth": next(self._positions)}

    @contextlib.contextmanager
    def claim(self, emit: Json) -> Generator[None, None, None]:
        """Surrounds an emit. A second one with its name would pass for a repetition, and be dropped."""
        name = to_emit_name(emit)
        with self._lock:
            if name in self._emit_names:
                advice = "Give each emit of an event its own `key`."
                raise ReeveError("invalid_task", f'The task has made the call "{name}" already.', advice=advice)
            self._emit_names.add(name)
        try:
            yield
        except ReeveError:
            self._emit_names.discard(name)
            raise

    def call(self, call: Json, timeout: Duration | None = None) -> Any:
        seconds = None if timeout is None else to_seconds(timeout, "timeout")
        with self._post(call) as answer:
            if not concurrent.futures.wait([answer], seconds).done:
                raise _timed_out(timeout)
            return answer.result()

    async def call_async(self, call: Json, timeout: Duration | None = None) -> Any:
        seconds = None if timeout is None else to_seconds(timeout, "timeout")
        with self._post(call) as answer:
            try:
                return await wait_for(asyncio.wrap_future(answer), seconds)
            except TimeoutError:
                raise _timed_out(timeout) from None

    @contextlib.contextmanager
    def _post(self, call: Json) -> Generator[Future[Any], None, None]:
        answer = Future[Any]()
        answer.set_running_or_notify_cancel()
        with self._lock:
            if (refusal := self._find_refusal(call["do"])) is not None:
                raise refusal
            number = next(self._ids)
            self._open[number] = call["do"], answer
        blocks = call["do"] in ("result", "finished")
        self._run.link.post({"type": "calls", "calls": [{"id": number, **call}], "blocks": blocks})
        try:
            yield answer
        finally:
            if self._take(number) is not None:
                self._run.link.post({"type": "forget", "id": number})

    def _find_refusal(self, verb: str) -> ReeveError | None:
        """A handler that has to stop can still cancel its children."""
        if (reason := self._run.stop_reason) is not None and verb != "cancel":
            return ReeveError("aborted", f"The attempt was stopped: {reason}.", reason=reason)
        return attempt_over() if self._run.is_closed else None

    def _take(self, number: int) -> Future[Any] | None:
        with self._lock:
            return self._open.pop(number, ("", None))[1]

    def _on_answer(self, message: Json) -> None:
        if (answer := self._take(message["id"])) is None:
            return
        if "error" in message:
            answer.set_exception(to_error(message["error"]))
        else:
            answer.set_result(message.get("value"))

    def _fail_open(self) -> None:
        with self._lock:
            calls = list(self._open.items())
        for number, (verb, _) in calls:
            if (refusal := self._find_refusal(verb)) is not None and (answer := self._take(number)) is not None:
                answer.set_exception(refusal)


def _timed_out(timeout: object) -> ReeveError:
    return ReeveError("deadline_exceeded", f"The child has not finished within {timeout!r}. It continues.")


class _PlainChild(ChildHandle):
    def __init__(self, calls: ChildCalls, submitted: Json, result_type: object) -> None:
        super().__init__(submitted, result_type)
        self._calls = calls


class AsyncChild(_PlainChild, Generic[R]):
    """A task that an `async def` handler has submitted. While the handler waits for it, other tasks use its slot."""

    async def result(self, timeout: Duration | None = None) -> R:
        """Waits for the result. Raises `task_failed`, `task_cancelled`, `task_lost` or `task_expired` without one."""
        result = await self._calls.call_async({"do": "result", "child": self._child}, timeout)
        return decode_result(self.id, result, self._result_type)

    async def finished(self, timeout: Duration | None = None) -> dict[str, Any]:
        """Waits for any outcome, and returns the final status."""
        return await self._calls.call_async({"do": "finished", "child": self._child}, timeout)

    async def cancel(self, reason: str | None = None, *, force: bool = False) -> None:
        """Requests cancellation. Raises `task_finished` if it is too late."""
        await self._calls.call_async(to_cancel(self._child, reason, force))


class Child(_PlainChild, Generic[R]):
    """A task that a `def` handler has submitted. While the handler waits for it, other tasks use its slot."""

    def result(self, timeout: Duration | None = None) -> R:
        """Waits for the result. Raises `task_failed`, `task_cancelled`, `task_lost` or `task_expired` without one."""
        result = self._calls.call({"do": "result", "child": self._child}, timeout)
        return decode_result(self.id, result, self._result_type)

    def finished(self, timeout: Duration | None = None) -> dict[str, Any]:
        """Waits for any outcome, and returns the final status."""
        return self._calls.call({"do": "finished", "child": self._child}, timeout)

    def cancel(self, reason: str | None = None, *, force: bool = False) -> None:
        """Requests cancellation. Raises `task_finished` if it is too late."""
        self._calls.call(to_cancel(self._child, reason, force))
