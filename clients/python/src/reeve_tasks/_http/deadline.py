"""The time limit of an operation."""

from __future__ import annotations

import math
import time

from .._errors import ReeveError


class Deadline:
    def __init__(self, seconds: float = math.inf) -> None:
        self._seconds = seconds
        self._end = time.monotonic() + seconds
        self.obstacle: ReeveError | None = None
        """Why the operation has not succeeded so far."""

    def limit(self, seconds: float) -> float:
        """Shortens a wait to the time that is left. It is never 0, which would make a socket non-blocking."""
        return max(0.001, min(seconds, self._end - time.monotonic()))

    def check(self) -> None:
        if time.monotonic() >= self._end:
            raise self.to_error() from self.obstacle

    def to_error(self) -> ReeveError:
        cause, message = self.obstacle, f"Timed out after {self._seconds:g} s"
        if cause is None:
            return ReeveError("deadline_exceeded", f"{message}.")
        return ReeveError(
            "deadline_exceeded",
            f"{message}: {cause.message}",
            advice=cause.advice,
            reason=cause.reason,
            retry_after=cause.retry_after,
        )
