"""Generates values from a seed, and describes them in every detail that has to survive."""

from __future__ import annotations

import dataclasses
import enum
import math
import random
from collections.abc import Callable
from datetime import date, datetime, time, timedelta, timezone
from decimal import Decimal
from typing import Any, NamedTuple
from uuid import UUID, uuid4
from zoneinfo import ZoneInfo

import pydantic

KEYS = ["a", "b", "", "0", "7", "12", "01", "4294967294", "4294967295", "$reeve", "value", "__proto__", "é😀"]
ZONES = [ZoneInfo("Europe/Berlin"), ZoneInfo("America/St_Johns"), ZoneInfo("UTC"), timezone(timedelta(hours=-9.5))]
REPEATED_HOUR = datetime(2030, 10, 27, tzinfo=timezone.utc)


class Size(enum.Enum):
    SMALL = "s"
    LARGE = 2.0


class Span(NamedTuple):
    start: datetime
    length: timedelta


class Patch(pydantic.BaseModel):
    id: UUID = pydantic.Field(default_factory=uuid4)
    full_name: str | None = pydantic.Field(default=None, alias="fullName")
    at: datetime | None = None
    anything: Any = None
    parts: dict[int, Patch] = {}


@dataclasses.dataclass
class Parcel:
    size: Size
    weight: float
    price: Decimal
    span: Span
    labels: frozenset[str]
    patches: list[Patch]
    anything: Any


class Generator:
    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)

    def common(self, depth: int = 3) -> Any:
        """A value that TypeScript returns unchanged."""
        return self._nest(depth, self.common, self._common_scalar, ["a", "b", "", "$reeve", "value", "__proto__"])

    def native(self, depth: int = 3) -> Any:
        """A value that needs no annotation."""
        if depth > 0 and self.random.random() < 0.2:
            return tuple(self._several(lambda: self.native(depth - 1)))
        return self._nest(depth, self.native, self._native_scalar, KEYS)

    def parcel(self) -> Parcel:
        return Parcel(
            self.random.choice(list(Size)),
            self.random.choice([2.0, 2.5, -0.0, math.inf]),
            self._decimal(),
            Span(self._datetime(), self._duration()),
            frozenset(self._several(lambda: self.random.choice(KEYS))),
            self._several(self.patch),
            self.native(1),
        )

    def patch(self, depth: int = 1) -> Patch:
        fields: dict[str, Any] = {
            "id": UUID(int=self.random.getrandbits(128)),
            "fullName": self.random.choice([None, *KEYS]),
            "at": self._datetime(),
            "anything": self.native(1),
            "parts": dict(self._several(lambda: (self.random.randrange(99), self.patch(0))) if depth else ()),
        }
        return Patch(**{name: value for name, value in fields.items() if self.random.random() < 0.5})

    def _nest(self, depth: int, member: Callable[[int], Any], scalar: Callable[[], Any], keys: list[str]) -> Any:
        def key() -> Any:
            value = scalar()
            # NaN is not a usable key, and JavaScript turns a key of -0 into 0.
            return value if value and value == value else 1

        makers: list[Callable[[], Any]] = [
            scalar,
            lambda: self._several(lambda: member(depth - 1)),
            lambda: dict(self._several(lambda: (self.random.choice(keys), member(depth - 1)))),
            lambda: dict(self._several(lambda: (key(), member(depth - 1)))),
            lambda: set(self._several(key)),
        ]
        return self.random.choice(makers)() if depth > 0 else scalar()

    def _several(self, make: Callable[[], Any]) -> list[Any]:
        return [make() for _ in range(self.random.randrange(5))]

    def _common_scalar(self) -> Any:
        choice = self.random.choice
        makers: list[Callable[[], Any]] = [
            lambda: choice([None, True, False, "", "text", "\ud800", "2030-01-31T08:00:00Z"]),
            lambda: choice([1, -1]) * choice([0, 7, 2**53 - 1, 2**53, 10**30]),
            lambda: choice([self.random.random(), 1e20, 1e300, 5e-324, -0.0, math.nan, math.inf, -math.inf]),
            lambda: self.random.randbytes(self.random.randrange(6)),
            self._datetime,
            self._duration,
            lambda: date.fromordinal(self.random.randint(1, date.max.toordinal())),
            lambda: time(self.random.randrange(24), 30, choice([0, 59]), self._microseconds()),
        ]
        return choice(makers)()

    def _native_scalar(self) -> Any:
        makers: list[Callable[[], Any]] = [
            *[self._common_scalar] * 4,
            self._decimal,
            lambda: float(self.random.randint(-3, 3)),
            lambda: UUID(int=self.random.getrandbits(128)),
            lambda: frozenset(self._several(lambda: (self.random.randrange(9), "a"))),
        ]
        return self.random.choice(makers)()

    def _decimal(self) -> Decimal:
        return Decimal(self.random.randint(-(10**25), 10**25)).scaleb(self.random.randint(-30, 3))

    def _microseconds(self) -> int:
        return self.random.choice([0, 120_000, self.random.randrange(10**6)])

    def _datetime(self) -> datetime:
        seconds = self.random.choice([self.random.randrange(7200), self.random.randint(-5 * 10**9, 10**9)])
        instant = REPEATED_HOUR + timedelta(seconds=seconds, microseconds=self._microseconds())
        zone = self.random.choice([None, timezone.utc, *ZONES])
        return instant.replace(tzinfo=None) if zone is None else instant.astimezone(zone)

    def _duration(self) -> timedelta:
        seconds = self.random.choice([0, 60, -86_400, self.random.randint(-(10**13), 10**13)])
        return timedelta(seconds=seconds, microseconds=self._microseconds())


def describe(value: Any) -> object:
    """Two values are the same if their descriptions are equal. It shares no code with the SDK."""
    name = value.__class__.__name__
    if isinstance(value, pydantic.BaseModel):
        return name, describe(dict(value)), sorted(value.model_fields_set)
    if dataclasses.is_dataclass(value):
        return name, describe(vars(value))
    members: Any = value
    if isinstance(value, dict):
        return name, [(describe(key), describe(one)) for key, one in members.items()]
    if isinstance(value, set | frozenset):
        return name, sorted(map(describe, members), key=repr)
    if isinstance(value, list | tuple):
        return name, list(map(describe, members))
    if isinstance(value, datetime):
        return name, value.isoformat(), getattr(value.tzinfo, "key", None)
    return name, repr(value)
