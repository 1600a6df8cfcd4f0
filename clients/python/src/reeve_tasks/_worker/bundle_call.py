"""Calls a batch handler once, and finds the outcome of each task."""

from __future__ import annotations

import inspect
import json
from collections.abc import Awaitable, Callable, Sequence
from typing import Any, cast

from .._batch import BatchHandler
from .._context import BatchContext
from .._failures import DoNotRetry
from .._hooks import Hook, call_through
from .._json import InvalidValueError, dumps
from .._running.link import Json, Outcome
from .._running.outcome import RefusedValueError, describe_exception, find_decisive, serialize_result, to_failure
from .._running.run import Run
from .._values.codec import decode

Settle = Callable[[Awaitable[Any]], Awaitable[Any]]


class BundleCall:
    def __init__(self, run: Run, handler: BatchHandler[Any, Any], hooks: Sequence[Hook]) -> None:
        self._run, self._handler, self._hooks = run, handler, hooks
        self._errors: dict[str, BaseException] = {}
        self._tasks: list[Json] = run.task.get("items", [run.task])
        self._outcomes: dict[str, Outcome] = {}
        """By task id."""

    async def run(self, settle: Settle) -> Outcome:
        """Returns the outcome of a single task, or those of a bundle in the form that `unpack_outcomes` reads."""
        annotation, valid, payloads = self._handler.payload_type, list[Json](), list[Any]()
        for task in self._tasks:
            try:
                payloads.append(decode(task.get("payload"), annotation))
                valid.append(task)
            except InvalidValueError as error:
                self._fail_item(task, RefusedValueError("payload_invalid", f"Invalid payload: {error}."))
        if valid:
            context = BatchContext(self._run, valid, self._handler.policy.get("by"))

            async def call() -> Any:
                # Outcomes are matched by position, so sorting in place would give tasks each other's results.
                returned = self._handler(tuple(payloads), context)
                return await settle(returned) if inspect.isawaitable(returned) else returned

            try:
                self._take(
                    valid, await call_through(self._hooks, (context, [one.get("payload") for one in valid]), call)
                )
            except Exception as error:
                self._fail_call(valid, error)
        outcomes = [self._outcomes[task["taskId"]] for task in self._tasks]
        if "items" not in self._run.task:
            return outcomes[0]
        return b"\n".join(b"R" + one if isinstance(one, bytes) else b"F" + dumps(one) for one in outcomes)

    def list_failures(self) -> list[tuple[Json, BaseException | None, Json]]:
        """Returns each task without a result, with its exception and its outcome."""
        ends = [(task, self._errors.get(task["taskId"]), self._outcomes[task["taskId"]]) for task in self._tasks]
        return [(task, error, end) for task, error, end in ends if not isinstance(end, bytes)]

    def _take(self, valid: list[Json], returned: object) -> None:
        returned = [None] * len(valid) if returned is None else returned
        outcomes = cast("list[object]", returned) if isinstance(returned, list | tuple) else None
        if outcomes is None or len(outcomes) != len(valid):
            got = "no list" if outcomes is None else f"{len(outcomes)} outcomes"
            message = f"The batch handler returned {got} for {len(valid)} payloads. Return one for each, or None."
            self._outcomes |= {task["taskId"]: to_failure("result_invalid", message) for task in valid}
            return
        annotation = self._handler.result_type
        for task, one in zip(valid, outcomes, strict=True):
            if isinstance(one, BaseException):
                self._fail_item(task, one)
                continue
            try:
                self._outcomes[task["taskId"]] = serialize_result(one, annotation)
            except RefusedValueError as error:
                self._fail_item(task, error)

    def _fail_item(self, task: Json, error: BaseException) -> None:
        self._errors[task["taskId"]] = error
        self._outcomes[task["taskId"]] = {**describe_exception(error), "itemError": True}

    def _fail_call(self, valid: list[Json], error: Exception) -> None:
        failure = describe_exception(error)
        if len(valid) == 1 or not isinstance(find_decisive(error), DoNotRetry):
            if not self._outcomes:  # Unless a task has its own failure, this one ends the attempt like any other.
                raise error
            self._errors |= {task["taskId"]: error for task in valid}
            self._outcomes |= {task["taskId"]: failure for task in valid}
            return
        # The halves go back to the primary, so that each further call passes the limits.
        reason = failure["error"]["message"]
        message = f"The batch of {len(valid)} tasks was rejected, and is split to find the cause: {reason}"
        middle = (len(valid) + 1) // 2
        for tasks in (valid[:middle], valid[middle:]):
            half = {"id": f"{tasks[0]['taskId']}-{tasks[0]['attempt']}", "size": len(tasks)}
            deferral = {"error": {"message": message}, "again": "later", "tryAfterMs": 0, "half": half}
            self._outcomes |= {task["taskId"]: deferral for task in tasks}


def unpack_outcomes(packed: Outcome, count: int) -> list[Outcome]:
    """A failure is that of all tasks. Results stay JSON text, which has no line breaks."""
    if not isinstance(packed, bytes):
        return [packed] * count
    return [line[1:] if line[:1] == b"R" else json.loads(line[1:]) for line in packed.split(b"\n")]
