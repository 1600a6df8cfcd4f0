"""A replay gets the payload with which its task began."""

from __future__ import annotations

import json
import uuid
from dataclasses import dataclass, field
from datetime import date
from decimal import Decimal
from typing import Any

import pydantic
import pytest

from reeve_tasks import DurableContext, durable_handler
from reeve_tasks._codec import decode
from reeve_tasks._durable.payload import find_changes, restore
from reeve_tasks._json import InvalidValueError
from reeve_tasks.testing import run_handler

closed: set[object] = set()


@dataclass(frozen=True)
class Line:
    price: Decimal
    id: uuid.UUID = field(default_factory=uuid.uuid4)

    def __post_init__(self) -> None:
        assert self.price not in closed


class Order(pydantic.BaseModel):
    cents: int = pydantic.Field(alias="euros")
    day: date
    nonce: str
    lines: list[Line]
    gift: Line | None = pydantic.Field(default_factory=lambda: Line(Decimal(1)))
    secret: pydantic.SecretStr | None = None

    @pydantic.field_validator("cents")
    @classmethod
    def to_cents(cls, euros: int) -> int:
        return euros * 100

    @pydantic.field_validator("nonce")
    @classmethod
    def salt(cls, nonce: str) -> str:
        return nonce + uuid.uuid4().hex

    @pydantic.field_validator("day")
    @classmethod
    def require_open(cls, day: date) -> date:
        assert day not in closed
        return day


ORDER = {"euros": 3, "day": "2030-01-31", "nonce": "n", "lines": [{"price": 2}, {"price": "3.5"}]}


def accept(data: object, annotation: object) -> tuple[Any, Any]:
    value = decode(data, annotation)
    return value, json.loads(json.dumps(find_changes(data, value)))


@pytest.mark.parametrize(
    ("data", "annotation"),
    [({**ORDER, "secret": "s"}, Order), ([{"price": 1}], list[Line]), ({"a": {"price": 1}}, dict[str, Line])],
)
def test_restores_generated_and_converted_values(data: object, annotation: object) -> None:
    value, changes = accept(data, annotation)
    assert restore(data, changes, annotation) == value != decode(data, annotation)


@pytest.mark.parametrize("refused", [date(2030, 1, 31), Decimal(2)])
def test_restores_a_payload_that_a_validator_refuses_by_now(refused: object) -> None:
    value, changes = accept(ORDER, Order)
    closed.add(refused)
    try:
        assert restore(ORDER, changes, Order).model_dump() == value.model_dump()
    finally:
        closed.clear()


def test_records_nothing_of_a_complete_payload() -> None:
    assert accept([{"price": "1", "id": str(uuid.uuid4())}], list[Line])[1] is None


def test_refuses_a_payload_without_a_field_that_is_required_by_now() -> None:
    with pytest.raises(InvalidValueError, match="price"):
        restore({"cost": 1}, None, Line)


def test_run_handler_keeps_a_generated_default() -> None:
    @durable_handler
    async def keeps(line: Line, context: DurableContext) -> bool:
        first = await context.step("first", lambda: str(line.id))
        await context.sleep("nap", "1d")
        return first == str(line.id)

    payload: Any = {"price": 1}
    assert run_handler(keeps, payload).result
