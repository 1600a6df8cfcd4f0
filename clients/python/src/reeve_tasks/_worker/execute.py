"""Calls a handler: validates its payload, gives it a context, and describes its outcome."""

from __future__ import annotations

import asyncio
import inspect
import itertools
import logging
from collections.abc import Awaitable, Callable, Sequence
from typing import Any

from .._batch import BatchHandler
from .._calls.wire import StepFailedError
from .._context import Context, is_on_event_loop
from .._definitions import Handler
from .._durable.attempt import run_durable
from .._hooks import ErrorHook, FailedAttempt, Hook, call_through
from .._http.io import run_blocking
from .._json import InvalidValueError
from .._running.django_connections import own_django_connections
from .._running.link import Json, Outcome
from .._running.outcome import RefusedValueError, describe_exception, serialize_result, to_stopped
from .._running.run import Run
from .._running.task_log import capture_logging, current_log, log
from .._running.tracing import start_span
from .._values.codec import decode
from .bundle_call import BundleCall, Settle
from .worker_log import enter_task


async def execute_async(run: Run, handler: Handler[Any, Any], hooks: Sequence[Hook] = ()) -> Outcome:
    """Runs a handler in the current asyncio task. Never raises."""
    with own_django_connections():
        if handler.is_durable:
            return await _execute_durable(run, handler, hooks)
        return await _execute(run, handler, lambda awaitable: awaitable, hooks)


def execute_sync(
    run: Run, handler: Handler[Any, Any], wait: Callable[[Awaitable[Any]], Any], hooks: Sequence[Hook] = ()
) -> Outcome:
    """Runs a `def` handler in this thread. `wait` resolves an awaitable that it returns. Never raises."""

    async def settle(awaitable: Awaitable[Any]) -> Any:
        return wait(awaitable)

    return run_blocking(_execute(run, handler, settle, hooks))


def _read_payload(run: Run, handler: Handler[Any, Any]) -> Any:
    try:
        return decode(run.task.get("payload"), handler.payload_type)
    except InvalidValueError as error:
        raise RefusedValueError("payload_invalid", f"Invalid payload: {error}.") from None


async def _execute(run: Run, handler: Handler[Any, Any], settle: Settle, hooks: Sequence[Hook]) -> Outcome:
    if run.stop_reason is not None:
        return to_stopped()
    capture_logging()
    enter_task(is_encrypted=run.is_encrypted)
    token, span, raised = current_log.set(run.log), None, None
    bundle = BundleCall(run, handler, hooks) if isinstance(handler, BatchHandler) else None
    try:
        span = start_span(run.task)
        outcome = await (_call(run, handler, settle, hooks) if bundle is None else bundle.run(settle))
    except BaseException as error:  # Includes cancellation and sys.exit().
        outcome, raised = describe_exception(error), error
    current_log.reset(token)
    if span is not None:
        span.end(outcome)
    if isinstance(outcome, dict) and run.stop_reason is None and outcome.get("again") != "later":
        _log_end(run, outcome)
    if _has_timed_out(run) and "items" not in run.task:  # The tasks of a shared call are deferred.
        await _report_timeout(run, hooks, raised)
    elif run.stop_reason is None and bundle is not None and raised is None:
        for task, error, end in bundle.list_failures():
            await _report(run, hooks, error, end, [task])
    elif run.stop_reason is None and isinstance(outcome, dict):
        await _report(run, hooks, raised, outcome)
    return outcome


async def _call(run: Run, handler: Handler[Any, Any], settle: Settle, hooks: Sequence[Hook]) -> Outcome:
    context = Context(run)

    async def call() -> Any:
        result = handler(_read_payload(run, handler), context)
        return await settle(result) if inspect.isawaitable(result) else result

    result = await call_through(hooks, (context, run.task.get("payload")), call)
    return serialize_result(result, handler.result_type)


async def _execute_durable(run: Run, handler: Handler[Any, Any], hooks: Sequence[Hook]) -> Outcome:
    """The console records the outcome, and then stops the attempt."""
    if run.stop_reason is not None:
        return to_stopped()
    capture_logging()
    enter_task(is_encrypted=run.is_encrypted)
    span = start_span(run.task)
    ended, raised = await run_durable(run, handler, hooks)
    end = ended or {}
    if span is not None:
        span.end(end)
    if "error" in end and end.get("again") != "later":
        _log_end(run, end)
        if "cannotRead" not in end and not run.aborted_calls:
            await _report(run, hooks, raised, {**end, "again": "never"} if isinstance(raised, StepFailedError) else end)
    elif _has_timed_out(run):
        await _report_timeout(run, hooks, None)
    return to_stopped()


def _has_timed_out(run: Run) -> bool:
    return run.stop_reason == "timed_out"


async def _report_timeout(run: Run, hooks: Sequence[Hook], raised: BaseException | None) -> None:
    error = TimeoutError("The attempt exceeded its timeout.")
    error.__cause__ = raised
    await _report(run, hooks, error, {"error": {"code": "timed_out"}})


async def _report(
    run: Run, hooks: Sequence[Hook], raised: BaseException | None, end: Json, tasks: list[Json] | None = None
) -> None:
    """Calls the error hooks. In the thread of a `def` handler, an async one gets a loop of its own."""
    details, error_hooks = end["error"], [one for one in hooks if isinstance(one, ErrorHook)]
    failed: list[Json] = [] if end.get("again") == "later" else tasks or run.task.get("items", [run.task])
    for item, hook in itertools.product(failed, error_hooks):
        task: Json = {**run.task, "tags": {}, "payload": None, "retriesLeft": 0, **item}
        attempt = FailedAttempt(
            task_id=task["taskId"],
            handler=task["handler"],
            queue=task["queue"],
            attempt=task["attempt"],
            payload=task["payload"],
            tags=dict(task["tags"]),
            code="step_failed" if isinstance(raised, StepFailedError) else details.get("code", "handler_failed"),
            will_retry=end.get("again") != "never" and task["retriesLeft"] > 0,
        )
        try:
            returned = hook.function(raised or RuntimeError(details.get("message")), attempt)
            if inspect.iscoroutine(returned):
                _ = await returned if is_on_event_loop() else asyncio.run(returned)
        except Exception:
            log.error("an error hook has failed for task %s", task["taskId"], exc_info=not run.is_encrypted)


def _log_end(run: Run, end: Json) -> None:
    task, error, level = run.task, end["error"], logging.WARNING
    if "cannotRead" in end:
        how = "cannot continue"
    elif error.get("call") in run.aborted_calls:
        how, level = "was stopped", logging.INFO
    else:
        how = "raised an error after it was stopped" if run.aborted_calls else "failed"
    number = task["attempt"] - task.get("resumptions", 0)  # As the CLI and the console count.
    details = "the error is encrypted" if run.is_encrypted else error.get("stack", error["message"]).rstrip()
    log.log(level, "attempt %d of task %s (%s) %s: %s", number, task["taskId"], task["handler"], how, details)
