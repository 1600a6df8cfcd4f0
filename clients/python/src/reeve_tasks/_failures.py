"""The exceptions with which a handler decides what happens after its attempt."""

from __future__ import annotations

import math
from collections.abc import Sequence
from datetime import datetime, timedelta, timezone
from typing import Any

from ._durations import DAY_MS, Duration
from ._errors import invalid_argument, quote


class DoNotRetry(Exception):
    """Raise it, or a subclass, in a handler to fail the task although it has retries left."""


class RetryAfter(Exception):
    """Raise it in a handler to run the task again later, without using up a retry.

    `delay` is a duration of at most a day, a datetime with a time zone, or the value of a Retry-After header. Without
    one, the task's backoff applies. `key`, one of the task's keys or its family, is paused for as long. With
    `use_retry`, the attempt counts as a failure, and the delay replaces the backoff.
    """

    def __init__(
        self,
        delay: Duration | datetime | None = None,
        *,
        key: str | None = None,
        use_retry: bool = False,
        message: str = "The handler asked to run again later",
    ) -> None:
        super().__init__(delay)
        self.message = message
        self.fields: dict[str, Any] = {} if use_retry else {"again": "later"}
        """The request as a poll reports it."""
        if isinstance(delay, str):
            self.fields["retryAfter"] = delay[:200]
        elif delay is not None:
            self.fields["tryAfterMs"] = round(min(max(_to_seconds(delay) * 1000, 0), DAY_MS))
        if key is not None:
            self.fields["holdKey"] = str(key)[:1000]

    def __str__(self) -> str:
        return self.message


def list_members(error: BaseException) -> Sequence[BaseException]:
    """Returns the members of an exception group, also of the backport for Python 3.10."""
    is_group = any(base.__name__ == "BaseExceptionGroup" for base in type(error).__mro__)
    return getattr(error, "exceptions", ()) if is_group else ()


def list_leaves(error: BaseException) -> list[BaseException]:
    """Flattens exception groups. A group that is itself a `DoNotRetry` or `RetryAfter` is a leaf."""
    leaves, pending = list[BaseException](), [error]
    while pending:
        one = pending.pop()
        if not isinstance(one, DoNotRetry | RetryAfter) and (members := list_members(one)):
            pending += reversed(members)
        else:
            leaves.append(one)
    return leaves


def _to_seconds(delay: object) -> float:
    if isinstance(delay, datetime) and delay.utcoffset() is not None:
        delay = delay - datetime.now(timezone.utc)
    if isinstance(delay, timedelta):
        return delay.total_seconds()
    if isinstance(delay, int) or (isinstance(delay, float) and not math.isnan(delay)):
        return delay
    advice = 'Use seconds, a string such as "30s", a timedelta, or a datetime with a time zone.'
    raise invalid_argument(f"Invalid delay {quote(delay)}.", advice)
