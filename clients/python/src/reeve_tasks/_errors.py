"""The error type of the SDK."""

from __future__ import annotations

import difflib
from collections.abc import Iterable
from typing import Any

QUOTE_LENGTH_MAX = 200


class ReeveError(Exception):
    """An operation has failed. Match on `code`; the message may change between releases."""

    def __init__(
        self,
        code: str,
        message: str,
        *,
        advice: str | None = None,
        reason: str | None = None,
        task_id: str | None = None,
        status: dict[str, Any] | None = None,
        index: int | None = None,
        retry_after: float | None = None,
        outcome_unknown: bool = False,
        in_place: list[dict[str, Any]] | None = None,
        encryption_key_id: str | None = None,
    ) -> None:
        super().__init__(code, message)
        self.code = code
        """The same codes as in the TypeScript SDK, such as `task_failed` or `queue_full`."""
        self.message = message
        self.advice = advice
        """How to fix the problem."""
        self.reason = reason
        """The underlying code of `refused`, such as `not_allowed`, or of `retry_refused`, such as `work_in_place`."""
        self.task_id = task_id
        self.status = status
        """The final status of the task, as the HTTP API returns it."""
        self.index = index
        """The position of the invalid request in `submit_all`."""
        self.retry_after = retry_after
        """The number of seconds after which the same request can succeed."""
        self.outcome_unknown = outcome_unknown
        """Whether a write may have taken effect. Repeat a submit with `id=error.task_id`."""
        self.in_place = in_place
        """The calls for which a retry was refused, each with `taskId`, `name`, `kind` and `state`."""
        self.encryption_key_id = encryption_key_id
        """The key that is missing, or that the task has."""

    def __str__(self) -> str:
        return f"{self.message} {self.advice}" if self.advice else self.message


def invalid_argument(message: str, advice: str | None = None) -> ReeveError:
    return ReeveError("invalid_argument", message, advice=advice)


def quote(value: object) -> str:
    """Formats a user's value for an error message."""
    try:
        text = repr(value)
    except ValueError:  # An integer with thousands of digits.
        return f"a huge {type(value).__name__}"
    return text if len(text) <= QUOTE_LENGTH_MAX else f"{text[:QUOTE_LENGTH_MAX]}..."


def suggest(name: str, known: Iterable[str]) -> str | None:
    """Returns a sentence with the name that was probably meant."""
    similar = difflib.get_close_matches(name.lower(), list(known), n=1)
    return f"Did you mean {similar[0]!r}?" if similar else None
