"""Runs the attempts of a task under test, as the cluster would."""

from __future__ import annotations

import asyncio
import json
import math
from collections.abc import Coroutine
from datetime import timedelta
from typing import TYPE_CHECKING, Any, TypeVar

from .._definitions import Handler
from .._eager import eager
from .._errors import invalid_argument, quote, suggest
from .._ids import new_task_id
from .._json import InvalidValueError
from .._running.link import Json
from .._running.outcome import to_failure
from .._values.codec import UNKNOWN_TYPE, decode, encode
from .._values.compare import ChangedValueError
from ._attempt import VirtualAttempt
from ._journal import EndOfAttempt, Journal
from ._types import HandlerRun, RunOptions
from ._world import CallError, World, find_delay

if TYPE_CHECKING:
    from typing_extensions import Unpack

P = TypeVar("P")
R = TypeVar("R")

ATTEMPTS_MAX = 10_000


def run_handler(handler: Handler[P, R], payload: P | None = None, **options: Unpack[RunOptions]) -> HandlerRun[R]:
    """Runs a task to its end, with its retries. Sleeps, signal timeouts and backoffs take no real time.

    A durable handler is replayed at each wait, and the test fails if it then makes other calls. `children` has for each
    child handler a result, an exception, a function of the payload, or a handler to run. `steps` of an earlier
    run continues that task, as after a deployment. `changes` overrides the answers of `changed()`.
    `cancel_after` cancels a durable task, and `stop_after` ends the test of one that
    never ends. In an async test, use `run_handler_async`.
    """
    return asyncio.run(run_handler_async(handler, payload, **options))


@eager
def run_handler_async(
    handler: Handler[P, R], payload: P | None = None, **options: Unpack[RunOptions]
) -> Coroutine[Any, Any, HandlerRun[R]]:
    """Like `run_handler`, on the current event loop."""
    if not isinstance(handler, Handler):  # pyright: ignore[reportUnnecessaryIsInstance]
        raise invalid_argument(f"Invalid handler {quote(handler)}.", "Declare it with @handler or @durable_handler.")
    for name in options:
        if name not in RunOptions.__optional_keys__:
            raise invalid_argument(f"Unknown option {quote(name)}.", suggest(name, RunOptions.__optional_keys__))
        if name in (("saved",) if handler.is_durable else ("signals", "steps", "changes", "cancel_after")):
            raise invalid_argument(
                f"The option {name!r} requires a {'plain' if handler.is_durable else 'durable'} handler."
            )
    taken = _encode_payload(handler, payload)

    async def run_handler_async() -> HandlerRun[R]:
        return await _VirtualTask(handler, taken, options).complete()

    return run_handler_async()


def _encode_payload(handler: Handler[Any, Any], payload: object) -> Any:
    """A payload that does not match its annotation is sent as by name, so that a test can see the task fail."""
    try:
        return encode(payload, handler.payload_type)
    except ChangedValueError:
        raise
    except InvalidValueError:
        return encode(payload, UNKNOWN_TYPE)


class _VirtualTask:
    def __init__(self, handler: Handler[Any, Any], payload: object, options: RunOptions) -> None:
        self._handler, self._payload, self._options = handler, payload, options
        self._run = HandlerRun[Any](saved=decode(encode(options.get("saved"), Any)))
        self._world = World(options, self._run, self._run_child)
        self._result: object = None
        self._id = new_task_id()
        self._policy = {**handler.defaults, "retries": options.get("retries", handler.defaults.get("retries", 0))}
        self._journal = Journal(self._world, self._id, self._policy, options.get("steps"))
        self._failures = self._deferrals = 0

    async def complete(self) -> HandlerRun[Any]:
        run, world = self._run, self._world
        while True:
            run.attempts += 1
            if run.attempts > ATTEMPTS_MAX:
                raise AssertionError(
                    f"The handler has run {ATTEMPTS_MAX} times. For a task that never ends, set `stop_after`."
                )
            self._journal.send_due_signals()
            attempt = VirtualAttempt(self._handler, self._describe(), run)
            try:
                wake_at = await self._conclude(await self._serve(attempt))
            except EndOfAttempt as ended:
                wake_at = ended.until if ended.end is None else await self._conclude({"end": ended.end})
            finally:
                await attempt.close()
            if wake_at is not None and world.now < world.cancel_at:
                wake_at = min(wake_at, world.cancel_at)
            if wake_at is not None and min(wake_at, world.stop_at) < math.inf:
                world.now = max(world.now, min(wake_at, world.stop_at))
            if wake_at is None or wake_at > world.now:
                self._journal.send_due_signals()
                self._journal.records.now, self._journal.records.started_at = world.now, world.started_at
                run.elapsed = timedelta(milliseconds=world.now)
                return run

    async def _run_child(self, handler: Handler[Any, Any], payload: object) -> tuple[HandlerRun[Any], object]:
        child = _VirtualTask(handler, payload, {"children": self._options.get("children", {})})
        return await child.complete(), child._result

    async def _serve(self, attempt: VirtualAttempt) -> Json:
        if self._handler.is_durable:
            return await self._journal.replay(attempt)
        self._run.streams.clear()
        timeout_ms = self._policy.get("timeoutMs", 0)
        timed_out = asyncio.Event()

        def time_out() -> None:
            timed_out.set()
            attempt.stop("timed_out")

        timer = asyncio.get_running_loop().call_later(timeout_ms / 1000, time_out) if timeout_ms else None
        while (call := await attempt.next_call()) is not None:
            try:
                value = self._world.submit(call) if call["do"] == "submit" else await self._world.answer(call)
                attempt.answer(call, value=value)
            except CallError as failure:
                attempt.answer(call, error=failure.error)
        if timer is not None:
            timer.cancel()
        if timed_out.is_set():
            return {"end": to_failure("timed_out", f"The attempt exceeded its timeout of {timeout_ms} ms")}
        outcome = await attempt.outcome
        return {"end": {"result": json.loads(outcome)} if isinstance(outcome, bytes) else outcome}

    async def _conclude(self, last: Json) -> float | None:
        """Returns when the next attempt is due, or None if the task has finished."""
        run, world, end = self._run, self._world, last.get("end", {})
        if self._journal.is_interrupted and end.get("again") != "later":
            return await self._fail({"code": "cancelled", "message": "The task was cancelled"})
        if last.get("do") == "restart":
            run.restarts.append(decode(last["payload"]))
            self._payload, self._failures, self._deferrals = last["payload"], 0, 0
            self._journal = Journal(world, self._id, self._policy)
            return world.now
        if "error" not in end:
            self._result = end.get("result")
            run.outcome, run.value = "succeeded", decode(self._result, self._handler.result_type)
            return None
        self._journal.forget_path()
        if "cannotRead" in end:
            return await self._fail({"code": "change_not_deployed", **end["error"]})
        if end.get("again") == "later":
            self._deferrals += 1
        elif "misuse" in end or end.get("again") == "never" or self._failures >= self._policy["retries"]:
            return await self._fail({"code": end.get("misuse", "handler_failed"), **end["error"]})
        else:
            self._failures += 1
        count = self._deferrals if end.get("again") == "later" else self._failures
        return world.now + find_delay(end, count, self._policy.get("backoffMs"), self._policy.get("backoffMaxMs"))

    async def _fail(self, error: Json) -> None:
        run = self._run
        run.outcome = "cancelled" if error["code"] == "cancelled" else "failed"
        run.error = {name: error[name] for name in ("code", "message", "stack") if name in error}
        if refused := ", ".join(self._journal.refused):
            advice = "A clean-up needs cancellable=False, or detach"
            run.error["message"] += f"; {refused} did not run afterwards. {advice}"
        if await self._journal.undo() or refused:
            run.error["undoFailed"] = True

    def _describe(self) -> Json:
        return {
            "taskId": self._id,
            "handler": self._handler.name,
            "payload": self._payload,
            "queue": self._policy.get("queue", "default"),
            "workerId": "test-worker",
            "attempt": self._run.attempts,
            "resumptions": self._run.attempts - 1 - self._failures - self._deferrals,
            "fence": self._run.attempts,
            "retriesLeft": self._policy["retries"] - self._failures,
            "deferrals": self._deferrals,
            "submittedAt": self._world.started_at,
            "tags": dict(self._options.get("tags", self._policy.get("tags", {}))),
            "saved": encode(self._run.saved, Any),
        }
