"""The calls about children and their answers, which plain and durable handlers share."""

from __future__ import annotations

import sys
from collections.abc import Mapping
from typing import Any

from .._definitions import Handler, find_result_type, to_task_fields
from .._errors import ReeveError, quote
from .._events import Event, require_emit_key, to_emit_fields
from .._json import dumps
from .._options import without_none
from .._producer.tracing import to_trace_headers
from .._running.link import Json
from .._running.outcome import VALUE_BYTES_MAX


class StepFailedError(ReeveError):
    """A step has failed after its last retry. A replay must raise the same, so it has only a copy of that exception."""

    step: str
    """The name of the step."""
    error_type: str
    """The name of the exception's class, such as `ValueError`, or `TimeoutError` after the step's timeout."""
    error_message: str
    error_code: str | int | None
    """The exception's `code`, or `timed_out`."""
    error_status: str | int | None
    """The exception's HTTP status, from its `status`, `status_code` or `response.status_code`."""


def to_error(error: Json) -> ReeveError:
    """Builds the exception for the error of an answer."""
    if "step" not in error:
        facts = {name: error.get(name) for name in ("advice", "reason", "status")}
        return ReeveError(error["code"], error["message"], task_id=error.get("taskId"), **facts)  # pyright: ignore[reportArgumentType]
    failure, cause = StepFailedError(error["code"], error["message"]), error["cause"]
    failure.step, failure.error_type, failure.error_message = error["step"], cause.get("name", ""), cause["message"]
    failure.error_code, failure.error_status = cause.get("code"), cause.get("status")
    return failure


def to_submit(
    target: Handler[Any, Any] | str, payload: object, child_key: object, options: Mapping[str, object]
) -> tuple[Json, Any]:
    """Returns the call, and the type of the child's result. Raises `invalid_task`."""
    if child_key is not None and not (isinstance(child_key, str) and child_key):
        raise ReeveError("invalid_task", f"Invalid child_key {quote(child_key)}.", advice="Use a non-empty string.")
    task = to_task_fields(target, payload, options)
    if (size := len(dumps(task))) > VALUE_BYTES_MAX:
        raise ReeveError("invalid_task", f"The child has {size} bytes; the limit is {VALUE_BYTES_MAX}.")
    call = without_none(do="submit", task=task, childKey=child_key, trace=_read_trace())
    return call, find_result_type(target, task)


def to_emit(event: Event[Any] | str, payload: object, key: object, options: Mapping[str, object]) -> Json:
    """Raises `invalid_task`."""
    emit = to_emit_fields(event, payload, options)
    if (size := len(dumps(emit))) > VALUE_BYTES_MAX:
        raise ReeveError("invalid_task", f"The emit has {size} bytes; the limit is {VALUE_BYTES_MAX}.")
    checked = None if key is None else require_emit_key(key, "key")
    return without_none(do="emit", emit=emit, key=checked, trace=_read_trace())


def to_emit_name(call: Json) -> str:
    """Identifies an emit within its task. In a durable task, it is the name of its step."""
    return " ".join(filter(None, ("emit", call["emit"]["event"], call.get("key", call["emit"].get("id")))))


def _read_trace() -> Mapping[str, str] | None:
    api = sys.modules.get("opentelemetry.trace")
    return None if api is None else to_trace_headers(api.get_current_span().get_span_context()) or None


def to_cancel(child: str, reason: str | None, force: bool) -> Json:
    options = without_none(reason=None if reason is None else str(reason), force=True if force else None)
    return {"do": "cancel", "child": child, "options": options}


class ChildHandle:
    def __init__(self, submitted: Json, result_type: object) -> None:
        self.id: str = submitted["taskId"]
        """The id of the task. It is the same in every attempt of the parent."""
        self.joined: bool = submitted["joined"]
        """Whether the submit has returned the task that already held its `unique` key."""
        self._child: str = submitted["child"]
        self._result_type = result_type

    def __repr__(self) -> str:
        return f"<{type(self).__name__} {self.id}>"
