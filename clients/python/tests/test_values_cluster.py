"""Generated values pass through a real cluster."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator
from pathlib import Path

import pydantic  # noqa: F401  # pyright: ignore[reportUnusedImport]
import pytest

import reeve_tasks
from reeve_tasks import Chunk, Published, Reeve

from .cluster import WAIT_SECONDS, Cluster
from .generated_values import Generator, Parcel, describe
from .values_app import echo, resume, tour

PYTHON = "values-python"
HERE = Path(__file__).parent


@pytest.fixture(scope="module")
def reeve(cluster: Cluster) -> Iterator[Reeve]:
    paths = os.pathsep.join([str(HERE.parent), str(Path(reeve_tasks.__file__).parents[1])])
    env = {"REEVE_CONSOLE": cluster.url, "PYTHONPATH": paths}
    workers = [
        cluster.spawn(sys.executable, "-m", "reeve_tasks", "worker", "tests.values_app", "--queues", PYTHON, env=env),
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
