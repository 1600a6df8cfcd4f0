"""Turns what a handler returns or raises into what a poll reports."""

from __future__ import annotations

import os
import traceback

from .._durations import to_ms
from .._errors import ReeveError
from .._failures import DoNotRetry, RetryAfter, list_leaves, list_members
from .._http.failure import parse_retry_after
from .._json import InvalidValueError, dumps
from .._values.codec import encode
from .link import Json, Outcome

VALUE_BYTES_MAX = 32 * 1024 * 1024
NESTING_MAX = 1000
MESSAGE_LENGTH_MAX, NESTED_MESSAGE_LENGTH_MAX, STACK_LENGTH_MAX = 4000, 500, 8000
NESTED_DEPTH_MAX, MEMBERS_MAX = 3, 10

_OWN_DIRECTORY = os.path.dirname(os.path.dirname(__file__)) + os.sep


class RefusedValueError(ReeveError):
    """A value of this attempt cannot be used. A retry would not change that."""


def serialize(
    value: object, *, what: str, code: str, bytes_max: int, annotation: object, is_recorded: bool = False
) -> bytes:
    """Returns the JSON text, which the handler can no longer change. Raises `RefusedValueError`."""
    try:
        text = dumps(encode(value, annotation, is_recorded=is_recorded))
    except (InvalidValueError, RecursionError) as error:
        raise RefusedValueError(code, f"The {what} is invalid: {error}.") from None
    if len(text) > bytes_max:
        message = f"The {what} has {len(text)} bytes; the limit is {bytes_max}."
        raise RefusedValueError(code, message, advice="Store it elsewhere, and keep a reference to it.")
    return text


def serialize_result(result: object, annotation: object) -> bytes:
    return serialize(
        result, what="result", code="result_invalid", bytes_max=VALUE_BYTES_MAX, annotation=annotation, is_recorded=True
    )


def to_failure(code: str, message: str, *, is_final: bool = False) -> Json:
    return {"error": {"code": code, "message": message}, **({"again": "never"} if is_final else {})}


def to_stopped() -> Json:
    """The console replaces it with the reason for which it has stopped the attempt."""
    return to_failure("handler_failed", "The attempt was stopped")


def find_deferral(outcome: Outcome) -> Json | None:
    """Returns the outcome of a `RetryAfter` as a deferral, even with `use_retry`, because a drain uses up no retry."""
    if isinstance(outcome, bytes):
        return None
    asks_for_delay = outcome.get("again") == "later" or outcome.keys() & {"tryAfterMs", "retryAfter", "holdKey"}
    return {**outcome, "again": "later"} if asks_for_delay else None


def find_decisive(error: BaseException) -> BaseException:
    """Returns the member of an exception group that decides what follows the attempt, or else the error itself."""
    leaves = list_leaves(error)
    if final := [one for one in leaves if isinstance(one, DoNotRetry | RefusedValueError)]:
        return final[0]
    if delays := [one for one in leaves if isinstance(one, RetryAfter)]:
        return max(delays, key=_estimate_delay_ms)
    return leaves[0] if len(leaves) == 1 else error


def describe_exception(raised: BaseException) -> Json:
    """Never raises."""
    error = find_decisive(raised)
    is_refusal = isinstance(error, RefusedValueError)
    is_plain = is_refusal or type(error) in (DoNotRetry, RetryAfter)
    text, name = _read_message(error), type(error).__name__
    message = (text if is_plain else text and f"{name}: {text}") or name
    details = {"message": message[:MESSAGE_LENGTH_MAX], **_describe_nested(raised, NESTED_DEPTH_MAX)}
    if stack := _format_stack(raised):
        details["stack"] = stack
    if isinstance(error, RefusedValueError):
        return {"error": {"code": error.code, **details}, "again": "never"}
    if isinstance(error, RetryAfter):
        end = {"error": details, **_read_delay(error)}
        # A failure beside the delay uses up a retry, or the task could fail for ever.
        if not all(isinstance(one, RetryAfter) and "again" in _read_delay(one) for one in list_leaves(raised)):
            end.pop("again", None)
        return end
    return {"error": details, **({"again": "never"} if isinstance(error, DoNotRetry) else {})}


def _read_delay(error: RetryAfter) -> Json:
    """A subclass may not have called the constructor."""
    return getattr(error, "fields", {"again": "later"})


def _estimate_delay_ms(error: RetryAfter) -> float:
    """The console interprets a text. This only orders the delays of one group."""
    fields = _read_delay(error)
    if "retryAfter" not in fields:
        return fields.get("tryAfterMs", 0)
    try:
        seconds = parse_retry_after(fields["retryAfter"].strip())
        return to_ms(fields["retryAfter"] if seconds is None else seconds, "delay")
    except (ReeveError, ValueError, OverflowError):
        return 0


def _read_message(error: BaseException) -> str:
    try:
        return str(error)
    except Exception:
        return "(the message cannot be displayed)"


def _format_stack(error: BaseException) -> str:
    """Starts at the handler. The end of a long traceback says most."""
    frames = error.__traceback__
    while frames is not None and frames.tb_frame.f_code.co_filename.startswith(_OWN_DIRECTORY):
        frames = frames.tb_next
    if frames is None:
        return ""
    try:
        lines = traceback.format_exception(type(error), error, frames)
    except Exception:
        lines = traceback.format_tb(frames)
    # A long message must not push the frames out.
    return "".join(line if len(line) <= 2000 else f"{line[:2000]}…\n" for line in lines)[-STACK_LENGTH_MAX:]


def _describe_nested(error: BaseException, depth: int) -> Json:
    def describe(inner: BaseException, depth: int) -> Json:
        message = _read_message(inner)[:NESTED_MESSAGE_LENGTH_MAX]
        return {"name": type(inner).__name__[:100], "message": message, **_describe_nested(inner, depth)}

    nested: Json = {}
    if depth > 0 and error.__cause__ is not None:
        nested["cause"] = describe(error.__cause__, depth - 1)
    if depth > 0 and (members := list_members(error)):
        nested["errors"] = [describe(member, 0) for member in members[:MEMBERS_MAX]]
    return nested
