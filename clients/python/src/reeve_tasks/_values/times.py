"""Converts times and durations to the text of JavaScript's Date and Temporal, and back."""

from __future__ import annotations

import re
import zoneinfo
from collections.abc import Callable
from datetime import date, datetime, time, timedelta, timezone

from .._errors import quote
from .._json import InvalidValueError

_DAY, _CLOCK, _OFFSET = r"\d{4}-\d\d-\d\d", r"\d\d:\d\d(?::\d\d(?:\.\d{1,9})?)?", r"[+-]\d\d:\d\d(?::\d\d)?"
_DURATION = r"([+-]?)P(?=.)(?:(\d+)W)?(?:(\d+)D)?(?:T(?=.)(?:(\d+)H)?(?:(\d+)M)?(?:(\d+)(?:\.(\d{1,9}))?S)?)?"
_MINUTE = timedelta(minutes=1)


def write_time(value: date | time | timedelta) -> tuple[str, str]:
    """Returns the tag and the text."""
    if isinstance(value, timedelta):
        return "Duration", _write_duration(value)
    if isinstance(value, time):
        return "PlainTime", _write_clock(value)
    if not isinstance(value, datetime):
        return "PlainDate", value.isoformat()
    local, offset = f"{value.date()}T{_write_clock(value.time())}", value.utcoffset()
    if value.tzinfo is None or offset is None:
        return "PlainDateTime", local
    if (name := find_zone_name(value)) is not None:
        if value.replace(fold=0).utcoffset() != offset or value.replace(fold=1).utcoffset() != offset:
            _require_existing(value, name)
        return "ZonedDateTime", f"{local}{_write_offset(offset)}[{name}]"
    if value.tzinfo.utcoffset(None) is None or offset % _MINUTE:
        raise InvalidValueError("its time zone cannot be stored; convert it with astimezone(ZoneInfo(name))")
    if offset:
        return "ZonedDateTime", f"{local}{_write_offset(offset)}[{_write_offset(offset)}]"
    if value.microsecond % 1000:
        return "Instant", f"{local}Z"
    return "Date", f"{value.replace(tzinfo=None).isoformat(timespec='milliseconds')}Z"


def find_zone_name(value: datetime | time) -> str | None:
    return value.tzinfo.key if isinstance(value.tzinfo, zoneinfo.ZoneInfo) else None


def normalize_iso(text: str) -> str:
    """Python 3.10 reads neither "Z" nor every number of decimals."""
    return re.sub(r"\.(\d+)", lambda match: f".{match[1]:0<6.6}", re.sub("[Zz]$", "+00:00", text))


def _require_existing(value: datetime, zone: str) -> None:
    if value.astimezone(timezone.utc).astimezone(value.tzinfo).time() != value.time():
        raise InvalidValueError(f"the clocks of {zone} skip this time; convert it to UTC and back")


def _write_fraction(microseconds: int) -> str:
    return f".{microseconds:06}".rstrip("0").rstrip(".")


def _write_clock(value: time) -> str:
    return f"{value.hour:02}:{value.minute:02}:{value.second:02}{_write_fraction(value.microsecond)}"


def _write_offset(offset: timedelta) -> str:
    """Like Temporal, it rounds the seconds of a historical offset."""
    hours, minutes = divmod((abs(offset) + _MINUTE / 2) // _MINUTE, 60)
    return f"{'-' if offset < timedelta() and (hours or minutes) else '+'}{hours:02}:{minutes:02}"


def _write_duration(value: timedelta) -> str:
    size = abs(value)
    hours, minutes, seconds = size.seconds // 3600, size.seconds // 60 % 60, size.seconds % 60
    clock = "".join(f"{count}{unit}" for count, unit in ((hours, "H"), (minutes, "M")) if count)
    if seconds or size.microseconds or not size:
        clock += f"{seconds}{_write_fraction(size.microseconds)}S"
    return f"{'-' if value.days < 0 else ''}P{f'{size.days}D' if size.days else ''}{clock and f'T{clock}'}"


def _match(pattern: str, text: str) -> re.Match[str]:
    if (match := re.fullmatch(pattern, text, re.ASCII)) is None:
        raise ValueError
    if re.search(r"\.\d{6}0*[1-9]", text):
        raise InvalidValueError("Python has no nanoseconds; round it to microseconds")
    return match


def _read_instant(text: str) -> datetime:
    _match(f"{_DAY}T{_CLOCK}(?:Z|{_OFFSET})", text)
    return datetime.fromisoformat(normalize_iso(text)).astimezone(timezone.utc)


def _read_date(text: str) -> datetime:
    if (value := _read_instant(text)).microsecond % 1000:
        raise ValueError
    return value


def _read_zoned(text: str) -> datetime:
    local, offset, name = _match(rf"({_DAY}T{_CLOCK})(Z|{_OFFSET})?\[([^\]]+)\]", text).groups()
    try:
        is_fixed = name[0] in "+-"
        zone = time.fromisoformat(f"00:00{name}").tzinfo if is_fixed else zoneinfo.ZoneInfo(name)
    except (zoneinfo.ZoneInfoNotFoundError, OSError):
        raise InvalidValueError(f"the time zone {quote(name)} is unknown here; install the package tzdata") from None
    given = datetime.fromisoformat(normalize_iso(f"{local}{offset or ''}"))
    for fold in (0, 1):
        value = given.replace(tzinfo=zone, fold=fold)
        if offset is None or abs((value.utcoffset() or timedelta()) - (given.utcoffset() or timedelta())) < _MINUTE:
            return value
    # The rules of the zone have changed since it was written. The instant still holds.
    return given.astimezone(zone)


def _read_duration(text: str) -> timedelta:
    if re.match(r"[+-]?P\d+[YM]", text):
        raise InvalidValueError("a timedelta has no years or months; use days")
    sign, *counts, fraction = _match(_DURATION, text).groups(default="0")
    units = dict(zip(("weeks", "days", "hours", "minutes", "seconds"), map(int, counts), strict=True))
    size = timedelta(**units, microseconds=int(f"{fraction:0<6.6}"))
    return -size if sign == "-" else size


def _refuse_part_of_date(_: str) -> None:
    raise InvalidValueError("Python has no type for a part of a date; send a PlainDate or a string")


TIME_READERS: dict[str, Callable[[str], object]] = {
    "Date": _read_date,
    "Instant": _read_instant,
    "ZonedDateTime": _read_zoned,
    "PlainDate": lambda text: date.fromisoformat(_match(_DAY, text)[0]),
    "PlainDateTime": lambda text: datetime.fromisoformat(normalize_iso(_match(f"{_DAY}T{_CLOCK}", text)[0])),
    "PlainTime": lambda text: time.fromisoformat(normalize_iso(_match(_CLOCK, text)[0])),
    "Duration": _read_duration,
    "PlainYearMonth": _refuse_part_of_date,
    "PlainMonthDay": _refuse_part_of_date,
}
"""By tag. Each raises `ValueError` or `OverflowError` for text that it cannot read."""
