"""Every replay gets the same payload, and nothing that its validation has built is stored."""

from __future__ import annotations

import uuid
from dataclasses import dataclass, field
from decimal import Decimal
from typing import Any

from reeve_tasks import DurableContext, durable_handler
from reeve_tasks._durable.payload import add_recorded_defaults
from reeve_tasks.testing import run_handler


@dataclass(frozen=True)
class Line:
    price: Decimal
    id: uuid.UUID = field(default_factory=uuid.uuid4)


@durable_handler
async def keeps(line: Line, context: DurableContext) -> bool:
    first = await context.step("first", lambda: line.id)
    await context.sleep("nap", "1d")
    return first == line.id


def test_a_default_that_the_sender_has_generated_is_kept() -> None:
    assert run_handler(keeps, Line(Decimal(1))).result


def test_a_default_that_each_replay_would_generate_is_refused_before_any_step() -> None:
    payload: Any = {"price": 1}
    run = run_handler(keeps, payload)
    assert run.error is not None
    assert (run.error["code"], run.steps) == ("payload_invalid", {})
    assert run.error["message"].startswith("Invalid payload: id:")


def test_a_task_of_release_1_keeps_its_generated_defaults_and_converts_nothing_twice() -> None:
    line = {"members": {"id": {"value": "generated"}, "price": {"value": 200}}}
    changes = {"members": {"lines": {"members": {"1": line}}}}
    restored = add_recorded_defaults({"lines": [{"price": 1}, {"price": 2}]}, changes)
    assert restored == {"lines": [{"price": 1}, {"price": 2, "id": "generated"}]}
