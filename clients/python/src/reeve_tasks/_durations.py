"""Durations, with the same spellings as in the TypeScript SDK and the CLI."""

from __future__ import annotations

import math
import re
from datetime import datetime, timedelta, timezone
from typing import TypeAlias

from ._errors import ReeveError, quote

Duration: TypeAlias = str | timedelta | int | float
"""A string such as `"30s"` or `"1h 30m"`, a `timedelta`, or a number of seconds."""

DAY_MS = 86_400_000
DURATION_MS_MAX = 3650 * DAY_MS

_UNITS = [
    (re.compile(spellings, re.IGNORECASE), ms)
    for spellings, ms in [
        ("ms|msecs?|millis|milliseconds?", 1),
        ("s|secs?|seconds?", 1_000),
        ("(?-i:m)|mins?|minutes?", 60_000),  # Not "M", which may mean a month.
        ("h|hrs?|hours?", 3_600_000),
        ("d|days?", DAY_MS),
        ("w|wks?|weeks?", 7 * DAY_MS),
        ("mos?|months?", 30 * DAY_MS),
        ("y|yrs?|years?", 365 * DAY_MS),
    ]
]
_PART = re.compile(r"([0-9]+(?:\.[0-9]+)?|\.[0-9]+)\s*([a-zA-Z]+)\s*")


def to_ms(value: object, name: str, *, code: str = "invalid_argument", clamp: bool = False) -> int:
    """Converts a duration to whole milliseconds. With `clamp`, a negative one is 0 instead of an error."""
    ms = _read_ms(value)
    if clamp and -math.inf < ms < 0:
        return 0
    if 0 <= ms <= DURATION_MS_MAX:
        # Round before ceil, because 1.1 * 1000 is slightly more than 1100 in floating point.
        return math.ceil(round(ms, 6))
    advice = 'Use up to ten years, with a unit, as in "30s" or "1h 30m". Code may pass a timedelta or seconds.'
    raise ReeveError(code, f"Invalid {name} {quote(value)}.", advice=advice)


def to_seconds(value: object, name: str) -> float:
    return to_ms(value, name) / 1000


def _read_ms(value: object) -> float:
    """Returns NaN for anything but a duration."""
    if isinstance(value, timedelta):
        return value / timedelta(milliseconds=1)
    if isinstance(value, str):
        text = value.strip()
        return -_parse_ms(text[1:]) if text.startswith("-") else _parse_ms(text)
    if isinstance(value, int | float) and not isinstance(value, bool):
        return value * 1000
    return math.nan


def _parse_ms(text: str) -> float:
    if text == "0":
        return 0
    ms, position = 0.0, 0
    while part := _PART.match(text, position):
        ms += float(part[1]) * next((size for unit, size in _UNITS if unit.fullmatch(part[2])), math.nan)
        position = part.end()
    return round(ms) if 0 < position == len(text) and math.isfinite(ms) else math.nan


def to_datetime(epoch_ms: float) -> datetime:
    return datetime.fromtimestamp(epoch_ms / 1000, timezone.utc)
