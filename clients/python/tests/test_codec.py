from __future__ import annotations

import enum
import json
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import date, datetime, time, timedelta, timezone, tzinfo
from decimal import Decimal
from pathlib import Path
from typing import Annotated, Any, Generic, Literal, NamedTuple, NewType, Optional, TypedDict, TypeVar
from uuid import UUID
from zoneinfo import ZoneInfo

import pydantic
import pytest
from typing_extensions import NotRequired

from reeve_tasks import InvalidValueError, ReeveError
from reeve_tasks._definitions import decode_result
from reeve_tasks._durable.tries import Work
from reeve_tasks._json import dumps
from reeve_tasks._running.outcome import serialize_result
from reeve_tasks._values.codec import UNKNOWN_TYPE, decode, decode_recorded, encode
from reeve_tasks._values.decoders import find_decoder

from .support.cluster import ROOT
from .support.generated_values import Generator, Parcel, Patch, describe

VECTORS = json.loads((ROOT / "test/vectors/values.json").read_text("utf-8"))
BERLIN = ZoneInfo("Europe/Berlin")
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


class Charge(pydantic.BaseModel):
    cents: Annotated[int, pydantic.AfterValidator(lambda euros: euros * 100)]


class Purge(pydantic.BaseModel):
    dry_run: bool = pydantic.Field(default=False, serialization_alias="dryRun")
    note: str = pydantic.Field(default="", exclude=True)


class Site(pydantic.BaseModel):
    model_config = pydantic.ConfigDict(strict=True, extra="allow")
    url: pydantic.HttpUrl
    colour: Colour = Colour.RED
    seen: datetime = NOW
    icon: pydantic.Base64Bytes = b""
    lines: tuple[Line, ...] = ()


class Patches(pydantic.RootModel[list[Patch]]):
    pass


@dataclass
class Counted:
    count: int = field(default=0, init=False)


@dataclass
class Quote:
    cents: int
    rebate_cents: int = 0


class QuoteModel(pydantic.BaseModel):
    cents: int
    rebate_cents: int = pydantic.Field(default=0, validation_alias=pydantic.AliasChoices("rebate_cents", "discount"))


class ShiftingZone(tzinfo):
    def utcoffset(self, dt: datetime | None) -> timedelta | None:
        return None if dt is None else timedelta(hours=dt.month % 2)

    def dst(self, dt: datetime | None) -> None: ...
    def tzname(self, dt: datetime | None) -> None: ...


def store(value: object, annotation: object) -> Any:
    """Like the cluster, it loses the difference between 1.0 and 1, and sorts the keys that are integers."""

    def parse_number(text: str) -> float:
        return int(float(text)) if float(text).is_integer() and abs(float(text)) < 1e21 else float(text)

    def parse_object(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
        indexes = {key: int(key) for key, _ in pairs if key.isdigit() and str(int(key)) == key}
        return dict(sorted(pairs, key=lambda pair: min(indexes.get(pair[0], 2**32), 2**32 - 1)))

    text = dumps(encode(value, annotation))
    return json.loads(text, parse_float=parse_number, parse_int=parse_number, object_pairs_hook=parse_object)


def count_once() -> Counted:
    counted = Counted()
    counted.count += 1
    return counted


SITE = Site.model_validate_json('{"url": "https://example.com/", "icon": "/w==", "lines": [{"price": "1.0"}], "x": 1}')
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
        (float | int, 1.0),
        (str | datetime, NOW),
        (Sequence[int], (1, 2)),
        (list[int] | set[int], {1}),
        (dict, {17: 40, "17": (1.0,)}),
        (dict[int, float], {907: 9.5, 12: 7.0}),
        (time, time(8, tzinfo=timezone.utc)),
        (Site, SITE.model_copy(update={"seen": NOW.astimezone(BERLIN)})),
        (Patches, Patches([Patch(fullName=None)])),
        (Counter[str], Counter("abb")),
    ],
)
def test_a_value_round_trips(annotation: object, value: object) -> None:
    assert describe(decode(store(value, annotation), annotation)) == describe(value)


def test_generated_values_round_trip() -> None:
    for seed in range(200):
        generator = Generator(seed)
        value, parcel = generator.native(), generator.parcel()
        assert describe(decode(store(value, Any))) == describe(value), seed
        for annotation in (Parcel, UNKNOWN_TYPE):
            assert describe(decode(store(parcel, annotation), Parcel)) == describe(parcel), seed


def test_a_type_that_only_python_has_is_tagged_only_where_no_annotation_restores_it() -> None:
    value = (2.0, Decimal("1.0"), UUID(int=1))
    assert encode(value, tuple[float, Decimal, UUID]) == [2, "1.0", str(UUID(int=1))]
    assert [one["$reeve"] for one in encode(value, Any)["value"]] == ["float", "Decimal", "UUID"]
    assert encode([Line(Decimal(2))], UNKNOWN_TYPE) == [{"price": "2", "colour": "red"}]


def test_a_dict_is_the_input_of_a_class_and_an_integer_is_widened() -> None:
    assert decode(encode({"cents": 5}, Charge), Charge).cents == 500
    assert describe(decode(encode([1, 2], list[float]), list[float])) == describe([1.0, 2.0])


@pytest.mark.parametrize("vector", VECTORS["valid"] + VECTORS["accepted"], ids=lambda vector: vector["name"])
def test_reads_and_writes_the_shared_vectors(vector: dict[str, Any]) -> None:
    """`python` is the form in which Python returns a value whose type it lacks, or null if it refuses it."""
    if (expected := vector.get("python", vector["stored"])) is None:
        with pytest.raises(InvalidValueError):
            decode(vector["stored"])
    else:
        assert dumps(encode(decode(vector["stored"]), Any)) == dumps(expected)


@pytest.mark.parametrize("vector", VECTORS["malformed"], ids=lambda vector: vector["name"])
def test_refuses_the_malformed_vectors(vector: dict[str, Any]) -> None:
    with pytest.raises(InvalidValueError) as raised:
        decode(vector["stored"])
    assert raised.value.path == vector["path"].removeprefix("value").removeprefix(".")


@pytest.mark.parametrize(
    ("annotation", "stored", "value"),
    [
        (datetime | str, "2030-01-31T08:00:00.123456+00:00", NOW),
        (str | datetime, "2030-01-31T08:00:00Z", "2030-01-31T08:00:00Z"),
        (tuple[date, time, timedelta], ["2030-01-31", "08:00:00", 1.5], (NOW.date(), time(8), timedelta(seconds=1.5))),
        (dict[int, set[float]], {"12": [7]}, {12: {7.0}}),
        (dict, {"12": "2030-01-31"}, {"12": "2030-01-31"}),
        (Customer, {"userId": str(UUID(int=7)), "joined": "2030-01-31T08:00:00.123456Z"}, None),
    ],
)
def test_decode_reads_what_release_1_has_stored(annotation: object, stored: object, value: object) -> None:
    assert describe(decode(stored, annotation)) == describe(value or Customer(userId=UUID(int=7), joined=NOW))


@pytest.mark.parametrize("cls", [Quote, QuoteModel])
def test_a_recorded_value_may_gain_or_lose_a_field_but_not_both(cls: Any) -> None:
    assert decode_recorded({"cents": 1}, cls).rebate_cents == 0
    assert decode_recorded({"cents": 1, "rebate_cents": 3, "gone": 2}, cls).rebate_cents == 3
    with pytest.raises(InvalidValueError) as raised:
        decode_recorded({"a": [{"cents": 1, "rebate": 3}]}, dict[str, list[cls]])
    assert raised.value.path == "a[0].rebate_cents"


@pytest.mark.parametrize("cls", [Quote, QuoteModel])
def test_a_result_with_a_renamed_field_is_neither_stored_nor_read(cls: Any) -> None:
    renamed = {"cents": 1, "rebate": 3}
    with pytest.raises(ReeveError, match="rebate_cents: it would get its default") as raised:
        decode_result("id", renamed, cls)
    assert raised.value.code == "result_invalid"
    with pytest.raises(InvalidValueError, match="rebate_cents"):
        Work("child", cls, None, None).decode(renamed)
    with pytest.raises(ReeveError, match="rebate_cents"):
        serialize_result(renamed, cls)


def test_an_alias_reads_a_renamed_field() -> None:
    assert decode_recorded({"cents": 1, "discount": 3}, QuoteModel).rebate_cents == 3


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
        (list[str], [{"$reeve": "Date", "value": "2030-01-31T08:00:00Z"}], "[0]"),
        (Any, {"at": {"$reeve": "Instant", "value": "2030-01-31T08:00:00.123456789Z"}}, "at"),
        (Any, [{"$reeve": "Duration", "value": "P1M"}], "[0]"),
        (Any, [{"$reeve": "Set", "value": [1, True]}], "[0]"),
        (Any, [{"$reeve": "Set", "value": [{"a": 1}]}], "[0]"),
        (Any, [{"$reeve": "ZonedDateTime", "value": "2030-01-31T08:00:00+01:00[Nowhere/Town]"}], "[0]"),
        (Customer, {"userId": str(UUID(int=7)), "joined": encode(NOW, Any), "scores": ["1"]}, "scores[0]"),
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
        (Any, [Decimal("Infinity")], "[0]"),
        (Any, {"a": object()}, "a"),
        (Any, {"a": [Cat("Tom")]}, "a[0]"),
        (Any, {"a": Colour.RED}, "a"),
        (dict, {"a": Counter("abb")}, "a"),
        (Any, [datetime(2030, 3, 31, 2, 30, tzinfo=BERLIN)], "[0]"),
        (Any, [NOW.replace(tzinfo=ShiftingZone())], "[0]"),
        (list[datetime | str], [NOW.isoformat()], "[0]"),
        (list[float], [2**53 + 1], "[0]"),
        (list[list[int]], [(1,)], "[0]"),
        (Charge, Charge(cents=5), "cents"),
        (UNKNOWN_TYPE, {"a": Charge(cents=5)}, "a.cents"),
        (Purge, Purge(dry_run=True), "dry_run"),
        (Purge, Purge(dry_run=False), "dry_run"),
        (Purge, Purge(note="x"), "note"),
        (list[Counted], [count_once()], "[0].count"),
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
        encode(cycle, Any)


@pytest.mark.parametrize("annotation", [json.JSONDecoder, list[json.JSONEncoder]])
def test_a_type_that_cannot_be_stored_is_refused(annotation: object) -> None:
    with pytest.raises(TypeError):
        find_decoder(annotation)
