"""Generated values pass through a real cluster, and between both languages."""

from __future__ import annotations

import math
import os
import struct
import sys
from collections.abc import Iterator
from datetime import date, datetime, time, timedelta, timezone
from decimal import Decimal
from pathlib import Path
from typing import Any
from uuid import UUID

import pydantic
import pytest

import reeve_tasks
from reeve_tasks import Chunk, Published, Reeve

from .apps.values_app import echo, resume, tour
from .support.cluster import WAIT_SECONDS, Cluster
from .support.generated_values import Generator, Parcel, describe

PYTHON, NODE = "values-python", "values-node"
EPOCH = datetime(1970, 1, 1, tzinfo=timezone.utc)
HERE = Path(__file__).parent


@pytest.fixture(scope="module")
def reeve(cluster: Cluster) -> Iterator[Reeve]:
    paths = os.pathsep.join([str(HERE.parent), str(Path(reeve_tasks.__file__).parents[1])])
    env = {"REEVE_CONSOLE": cluster.url, "PYTHONPATH": paths}
    workers = [
        cluster.spawn(
            sys.executable, "-m", "reeve_tasks", "worker", "tests.apps.values_app", "--queues", PYTHON, env=env
        ),
        cluster.start_node_worker(HERE / "apps/values_handlers.mjs", NODE),
    ]
    yield Reeve(cluster.url)
    for worker in workers:
        worker.kill()


def test_values_without_a_type_pass_payload_checkpoint_stream_state_and_result(reeve: Reeve) -> None:
    values = [Generator(seed).native() for seed in range(60)]
    task = reeve.submit(resume, values, queue=PYTHON)
    result = task.result(WAIT_SECONDS)
    live = [event.value for event in task.events(streams=["values"]) if isinstance(event, Chunk | Published)]
    assert describe([task.payload(), result, *live]) == describe([values] * 4)


def test_classes_pass_steps_children_signals_and_a_replay(reeve: Reeve) -> None:
    parcels = [Generator(seed).parcel() for seed in range(12)]
    task = reeve.submit(tour, parcels, queue=PYTHON)
    task.send_signal("more", parcels)
    results = task.result(WAIT_SECONDS)
    chunks = [event.value for event in task.stream("parcels", list[Parcel]) if isinstance(event, Chunk)]
    states = [event.value for event in task.events(published_type=list[Parcel]) if isinstance(event, Published)]
    assert describe([*results, *chunks, *states]) == describe([parcels] * 5)


def test_a_schedule_keeps_its_payload(reeve: Reeve) -> None:
    values = [Generator(seed).native() for seed in range(20)]
    reeve.schedules.put("values", echo, values, cron="0 0 1 1 *", queue=PYTHON)
    try:
        assert describe(reeve.schedules.run("values").result(WAIT_SECONDS)) == describe(values)
    finally:
        reeve.schedules.delete("values")


def test_typescript_gets_and_returns_the_values_of_python(reeve: Reeve) -> None:
    values = [Generator(seed).common() for seed in range(200)]
    result = reeve.submit("inspect", values, queue=NODE).result(WAIT_SECONDS)
    assert result["seen"] == [as_seen_by_javascript(value) for value in values]
    assert describe(result["values"]) == describe(values)


class Contact(pydantic.BaseModel):
    phone: str | None = None


def test_typescript_gets_plain_data_for_the_types_that_only_python_has(reeve: Reeve) -> None:
    id = UUID(int=7)
    result = reeve.submit("inspect", [2.0, (1,), Decimal("19.90"), id, Contact()], queue=NODE).result(WAIT_SECONDS)
    assert describe(result["values"]) == describe([2, [1], "19.90", str(id), {"phone": None}])


def test_python_returns_the_values_of_typescript(reeve: Reeve) -> None:
    task = reeve.submit("send", {"seed": 1, "count": 200, "queue": PYTHON}, queue=NODE)
    assert task.result(WAIT_SECONDS) == 200


def as_seen_by_javascript(value: Any) -> object:
    """The counterpart of `describe` in values_handlers.mjs."""
    see, members = as_seen_by_javascript, value
    if value is None or isinstance(value, str | bool):
        return value
    if isinstance(value, int) and abs(value) >= 2**53:
        return ["bigint", str(value)]
    if isinstance(value, int | float):
        return ["number", "NaN" if math.isnan(value) else struct.pack("d", value).hex()]
    if isinstance(value, list):
        return ["Array", list(map(see, members))]
    if isinstance(value, dict):
        name = "Object" if all(isinstance(key, str) for key in members) else "Map"
        return [name, [[key if name == "Object" else see(key), see(one)] for key, one in members.items()]]
    if isinstance(value, set):
        return ["Set", len(members)]
    return ["Uint8Array", list(value)] if isinstance(value, bytes) else as_seen_by_temporal(value)


def as_seen_by_temporal(value: date | time | timedelta) -> object:
    def since_epoch(at: datetime) -> str:
        return str((at.replace(tzinfo=at.tzinfo or timezone.utc) - EPOCH) // timedelta(microseconds=1) * 1000)

    if isinstance(value, timedelta):
        size, sign = abs(value), -1 if value.days < 0 else 1
        parts = size.days, size.seconds // 3600, *divmod(size.seconds % 3600, 60), *divmod(size.microseconds, 1000)
        return ["Duration", [sign * part for part in parts]]
    if isinstance(value, time):
        return ["PlainTime", since_epoch(datetime.combine(EPOCH, value))]
    if not isinstance(value, datetime):
        return ["PlainDate", since_epoch(datetime.combine(value, time()))]
    if value.tzinfo is None:
        return ["PlainDateTime", since_epoch(value)]
    if value.tzinfo is timezone.utc:
        return ["Instant" if value.microsecond % 1000 else "Date", since_epoch(value)]
    return ["ZonedDateTime", f"{since_epoch(value)} {str(value.tzinfo).replace('UTC-', '-')}"]
