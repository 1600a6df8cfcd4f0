"""Calls a handler: validates its payload, gives it a context, and describes its outcome."""

from __future__ import annotations

import inspect
import logging
from collections.abc import Awaitable, Callable
from typing import Any

from .._batch import BatchHandler
from .._context import Context
from .._definitions import Handler
from .._durable.attempt import run_durable
from .._http.io import run_blocking
from .._json import InvalidValueError
from .._values.codec import decode
from .bundle_call import BundleCall, Settle
from .django_connections import own_django_connections
from .link import Json, Outcome
from .outcome import VALUE_BYTES_MAX, RefusedValueError, describe_exception, serialize, to_stopped
from .run import Run
from .task_log import capture_logging, current_log, log
from .tracing import start_span
from .worker_log import enter_task


async def execute_async(run: Run, handler: Handler[Any, Any]) -> Outcome:
    """Runs a handler in the current asyncio task. Never raises."""
    with own_django_connections():
        if handler.is_durable:
            return await _execute_durable(run, handler)
        return await _execute(run, handler, lambda awaitable: awaitable)


def execute_sync(run: Run, handler: Handler[Any, Any], wait: Callable[[Awaitable[Any]], Any]) -> Outcome:
    """Runs a `def` handler in this thread. `wait` resolves an awaitable that it returns. Never raises."""

    async def settle(awaitable: Awaitable[Any]) -> Any:
        return wait(awaitable)

    return run_blocking(_execute(run, handler, settle))


def _read_payload(run: Run, handler: Handler[Any, Any]) -> Any:
    try:
        return decode(run.task.get("payload"), handler.payload_type)
    except InvalidValueError as error:
        raise RefusedValueError("payload_invalid", f"Invalid payload: {error}.") from None


async def _execute(run: Run, handler: Handler[Any, Any], settle: Callable[[Awaitable[Any]], Awaitable[Any]]) -> Outcome:
    if run.stop_reason is not None:
        return to_stopped()
    capture_logging()
    enter_task(is_encrypted=run.is_encrypted)
    token, span = current_log.set(run.log), None
    try:
        span = start_span(run.task)
        is_batch = isinstance(handler, BatchHandler)
        outcome = await (BundleCall(run, handler).run(settle) if is_batch else _call(run, handler, settle))
    except BaseException as error:  # Includes cancellation and sys.exit().
        outcome = describe_exception(error)
    current_log.reset(token)
    if span is not None:
        span.end(outcome)
    if isinstance(outcome, dict) and run.stop_reason is None and outcome.get("again") != "later":
        _log_end(run, outcome)
    return outcome


async def _call(run: Run, handler: Handler[Any, Any], settle: Settle) -> Outcome:
    result = handler(_read_payload(run, handler), Context(run))
    if inspect.isawaitable(result):
        result = await settle(result)
    annotation = handler.result_type
    return serialize(result, what="result", code="result_invalid", bytes_max=VALUE_BYTES_MAX, annotation=annotation)


async def _execute_durable(run: Run, handler: Handler[Any, Any]) -> Outcome:
    """The console records the outcome, and then stops the attempt."""
    if run.stop_reason is not None:
        return to_stopped()
    capture_logging()
    enter_task(is_encrypted=run.is_encrypted)
    span = start_span(run.task)
    end = await run_durable(run, handler) or {}
    if span is not None:
        span.end(end)
    if "error" in end and end.get("again") != "later":
        _log_end(run, end)
    return to_stopped()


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
