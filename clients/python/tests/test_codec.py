from __future__ import annotations

import enum
import json
import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import date, datetime, time, timedelta, timezone
from decimal import Decimal
from pathlib import Path
from typing import Annotated, Any, Generic, Literal, NamedTuple, NewType, Optional, TypedDict, TypeVar
from uuid import UUID

import pydantic
import pytest
from typing_extensions import NotRequired

from reeve_tasks import InvalidValueError
from reeve_tasks._codec import decode, encode, find_decoder
from reeve_tasks._json import dumps

T = TypeVar("T")
UserId = NewType("UserId", int)
NOW = datetime(2030, 1, 31, 8, 0, 0, 123456, timezone.utc)


class Colour(enum.Enum):
    RED = "red"
    BLUE = "blue"


@dataclass(frozen=True)
class Line:
    price: Decimal
    colour: Colour = Colour.RED

    def __post_init__(self) -> None:
        if self.price < 0:
            raise ValueError("a price cannot be negative")


@dataclass(frozen=True)
class GiftLine(Line):
    note: str = ""


class Address(TypedDict):
    city: str
    since: NotRequired[date]


class Customer(pydantic.BaseModel):
    model_config = pydantic.ConfigDict(strict=True)
    user_id: UUID = pydantic.Field(alias="userId")
    joined: datetime = NOW
    scores: list[float] = []


class Login(pydantic.BaseModel):
    password: pydantic.SecretStr


@dataclass
class Order:
    lines: list[Line]
    address: Address | None = None
    customer: Customer | None = None
    parts: list[Order] = field(default_factory=list["Order"])


@dataclass
class Page(Generic[T]):
    items: list[T]


class Point(NamedTuple):
    x: int
    at: date


@dataclass
class Cat:
    name: str


@dataclass
class Dog:
    name: str


NO_LINES: list[object] = []
CUSTOMER = Customer(userId=UUID(int=7))
ORDER = Order([Line(Decimal("9.90"), Colour.BLUE)], {"city": "Köln", "since": NOW.date()}, CUSTOMER, [Order([])])


@pytest.mark.parametrize(
    ("annotation", "value"),
    [
        (Order, ORDER),
        (Address, {"city": "\ud800"}),
        (Page[Line], Page(ORDER.lines)),
        (list[Customer], [CUSTOMER]),
        (Point, Point(1, NOW.date())),
        (Line | GiftLine, GiftLine(Decimal(1), note="x")),
        (Optional[UserId], None),  # noqa: UP045
        (float | int, 1),
        (int | datetime, NOW),
        (datetime, NOW.replace(tzinfo=None)),
        (tuple[time, timedelta, Path], (NOW.time(), timedelta(days=1, microseconds=5), Path("/a"))),
        (Mapping[int, Sequence[Colour]], {-1: [Colour.RED]}),
        (dict[UUID, frozenset[Literal["a", 2]]], {UUID(int=1): frozenset(["a", 2])}),
        (Annotated[int, "note"], 2**53 - 1),
        (None, None),
    ],
)
def test_a_value_round_trips(annotation: object, value: object) -> None:
    received = decode(json.loads(dumps(encode(value, annotation))), annotation)
    assert (received, type(received)) == (value, type(value))


def test_decode_reads_what_javascript_writes() -> None:
    assert decode("2030-01-31T08:00:00.1Z", datetime) == NOW.replace(microsecond=100_000)
    assert type(decode(1, float)) is float
    assert decode({"price": 9.9, "addedLater": 1}, Line) == Line(Decimal("9.9"))


@pytest.mark.parametrize(
    ("annotation", "data", "path"),
    [
        (Order, {"address": None}, "lines"),
        (Order, {"lines": [{"price": "1"}, {"price": "abc"}]}, "lines[1].price"),
        (Order, {"lines": [{"price": "1", "colour": "green"}]}, "lines[0].colour"),
        (Order, {"lines": [{"price": "-1"}]}, "lines[0]"),
        (Order, {"lines": NO_LINES, "parts": [{"lines": NO_LINES, "address": {"city": 5}}]}, "parts[0].address.city"),
        (Order, {"lines": NO_LINES, "customer": {"userId": "x"}}, "customer.userId"),
        (dict[str, int], {"a b": True}, "['a b']"),
        (list[int], [2**53], "[0]"),
        (list[Annotated[int, pydantic.Field(gt=0)]], [0], "[0]"),
        (list[Literal[1]], [True], "[0]"),
        (list[str], "abc", ""),
        (tuple[int, int], [1], ""),
        (Cat | int, {"name": 1}, ""),
    ],
)
def test_decode_names_the_invalid_field(annotation: object, data: object, path: str) -> None:
    with pytest.raises(InvalidValueError) as raised:
        decode(data, annotation)
    assert raised.value.path == path


@pytest.mark.parametrize(
    ("annotation", "value", "path"),
    [
        (Any, {"a": [1, math.nan]}, "a[1]"),
        (Any, {"a": -(2**53)}, "a"),
        (Any, [Decimal("Infinity")], "[0]"),
        (Any, {"a": b"x"}, "a"),
        (Any, {1: 1, "1": 2}, ""),
        (Any, {(1, 2): 1}, ""),
        (Any, replace(ORDER, customer=Customer(userId=UUID(int=7), scores=[math.inf])), "customer.scores[0]"),
        (Login, Login(password=pydantic.SecretStr("x")), "password"),
        (list[Cat | Dog], [Dog("Rex")], "[0]"),
        (Order, Order([GiftLine(Decimal(1), note="would be lost")]), "lines[0]"),
    ],
)
def test_encode_refuses_a_value_that_would_change(annotation: object, value: object, path: str) -> None:
    with pytest.raises(InvalidValueError) as raised:
        encode(value, annotation)
    assert raised.value.path == path


def test_encode_refuses_a_cycle() -> None:
    cycle: list[object] = []
    cycle.append(cycle)
    with pytest.raises(InvalidValueError):
        encode(cycle)


@pytest.mark.parametrize("annotation", [bytes, list[json.JSONEncoder]])
def test_a_type_without_a_json_form_is_refused(annotation: object) -> None:
    with pytest.raises(TypeError):
        find_decoder(annotation)
