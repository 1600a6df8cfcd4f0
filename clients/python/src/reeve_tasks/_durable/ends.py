"""Describes for the console how a handler or a step has ended."""

from __future__ import annotations

import contextlib
from collections.abc import Mapping
from typing import Any

from .._failures import list_members
from .._json import InvalidValueError
from .._running.link import Json
from .._running.outcome import MESSAGE_LENGTH_MAX, RefusedValueError, describe_exception, find_decisive

CAUSES_MAX = 10_000
SUBJECT_LENGTH_MAX = 150


class Suspended(BaseException):
    """Unwinds a durable handler whose attempt is over, usually because its task waits. Let it pass.

    `finally` blocks run then, but every further call of the context raises it again, and records nothing.
    """


def to_misuse(code: str, message: str) -> Json:
    """A bug of the handler, which fails its task at once."""
    return {"misuse": code, "error": {"message": message}}


def to_unreadable(subject: str, error: InvalidValueError) -> Json:
    """A recorded value that no longer fits its type. The task waits for other code."""
    message = f"Cannot read {subject}: {error}. The task waits for code whose type accepts it."
    return {"cannotRead": subject[:SUBJECT_LENGTH_MAX], "error": {"message": message[:MESSAGE_LENGTH_MAX]}}


def describe_step_error(raised: BaseException) -> Json:
    end, error = describe_exception(raised), find_decisive(raised)
    details = {**end["error"], "name": type(error).__name__}
    details["message"] = details["message"].removeprefix(f"{details['name']}: ")
    for field, paths in (("code", ["code"]), ("status", ["status", "status_code", "response.status_code"])):
        if found := [value for path in paths if (value := _read(error, path)) is not None]:
            details[field] = found[0]
    if end.get("again") == "never":
        details["code"] = "do_not_retry"
    return {**end, "error": details}


def describe_handler_error(error: BaseException, answered: Mapping[int, tuple[BaseException, int]]) -> Json:
    """`answered` has the errors that calls have raised, by `id()`, so that the engine learns which one was fatal."""
    if isinstance(error, RefusedValueError) and error.code == "result_invalid":
        return to_misuse(error.code, str(error)[:MESSAGE_LENGTH_MAX])
    end = describe_exception(error)
    details = {**end["error"], "name": type(find_decisive(error)).__name__}
    failures = _list_failed_calls(error, answered)
    if not failures:
        return {**end, "error": details}
    first, *others = failures
    marked = {"message": str(first)[:MESSAGE_LENGTH_MAX], "call": answered[id(first)][1]}
    if others:
        details["errors"] = [{"call": answered[id(other)][1]} for other in others]
    return {**end, "error": marked if first is error else {**details, "cause": marked}}


def _list_failed_calls(error: BaseException, answered: Mapping[int, object]) -> list[BaseException]:
    """Searches the error, its causes, and the members of exception groups."""
    causes, seen = [error], {id(error)}
    for cause in causes:
        if id(cause) in answered:
            continue
        for inner in (*list_members(cause), cause.__cause__ if cause.__suppress_context__ else cause.__context__):
            if inner is not None and id(inner) not in seen and len(causes) < CAUSES_MAX:
                causes.append(inner)
                seen.add(id(inner))
    return [cause for cause in causes if id(cause) in answered]


def _read(error: BaseException, path: str) -> str | int | None:
    value: Any = error
    with contextlib.suppress(Exception):  # Also from a property.
        for name in path.split("."):
            value = getattr(value, name)
        if isinstance(value, str):
            return str.__str__(value)[:100]
        return int(value) if isinstance(value, int) and abs(value) < 2**31 else None
    return None
