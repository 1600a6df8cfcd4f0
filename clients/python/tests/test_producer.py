"""The producer against a real cluster, whose worker runs JavaScript."""

from __future__ import annotations

import asyncio
import json
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from typing_extensions import assert_type

from reeve_tasks import (
    AsyncReeve,
    AsyncTask,
    Chunk,
    Debounce,
    Finished,
    Reeve,
    ReeveError,
    Signal,
    Task,
    TaskRequest,
    Unique,
    Waits,
    handler,
)

from .support.cluster import Cluster

QUEUE = "producer"


@dataclass
class Order:
    price: Decimal
    at: datetime
    note: str = ""


@handler(queue=QUEUE)
async def echo(order: Order) -> Order:
    """Declares the handler of producer-handlers.mjs."""
    raise NotImplementedError


ORDER = Order(Decimal("9.90"), datetime(2030, 1, 31, tzinfo=timezone.utc))


@pytest.fixture(scope="module")
def reeve(cluster: Cluster) -> Iterator[Reeve]:
    worker = cluster.start_node_worker(Path(__file__).parent / "apps/producer-handlers.mjs", QUEUE)
    with Reeve(cluster.url) as client:
        yield client
    worker.terminate()


def test_a_typed_value_round_trips(reeve: Reeve) -> None:
    task = assert_type(reeve.submit(echo, ORDER, unique="round trip"), Task[Order])
    assert task.result() == ORDER
    found = reeve.find(echo, unique="round trip")
    assert found is not None
    assert (found.id, found.result(), reeve.find("echo", unique="other")) == (task.id, ORDER, None)
    assert assert_type(reeve.submit(echo, ORDER, shards=2), Task[list[Order]]).result() == [ORDER, ORDER]


def test_submit_all_returns_handles_in_order(reeve: Reeve, cluster: Cluster) -> None:
    orders = [Order(Decimal(cents), ORDER.at) for cents in range(20)]

    async def main() -> list[Order]:
        async with AsyncReeve(cluster.url) as client:
            tasks = await client.submit_all((TaskRequest(echo, order) for order in orders), batch_max=8)
            return await asyncio.gather(*(task.result() for task in assert_type(tasks, list[AsyncTask[Order]])))

    assert asyncio.run(main()) == orders
    with pytest.raises(ReeveError) as raised:
        reeve.submit_all([TaskRequest("echo", unique="none"), TaskRequest("echo", priority=10_000)], batch_max=1)
    assert (raised.value.code, raised.value.index, reeve.find("echo", unique="none")) == ("invalid_task", 1, None)


def test_the_console_accepts_every_option(reeve: Reeve) -> None:
    first = reeve.submit(
        "idle",
        queue="idle",
        priority=1,
        fairness_key=42,
        run_at=datetime.now(timezone.utc) + timedelta(hours=1),
        timeout=90,
        start_within="1h",
        deadline=timedelta(days=1),
        retries=2,
        backoff="2s",
        backoff_max="1m",
        keys=["serial:a", "llm:b"],
        keep_order=True,
        cost={"llm": 5},
        on={"zone": "a"},
        memory="1G",
        needs={"gpu": 1},
        tags={"customer": "42"},
        retain={"failed": "3d"},
        trace="child",
        unique=Unique("options", scope="all", while_="waiting", for_="1s"),
    )
    assert first.describe()["spec"]["timeoutMs"] == 90_000
    second = reeve.submit("idle", queue="idle", unique=Unique("options", scope="all"))
    assert (second.id, second.joined) == (first.id, True)
    reeve.submit_all(
        [
            TaskRequest("idle", queue="idle", debounce=Debounce("a", wait=5, max_wait="1m"), once=True),
            TaskRequest("idle", queue="idle", delay="1h", shard={"index": 0, "count": 2}, retry_of=first.id),
            TaskRequest.command(["true"], queue="idle", env={"A": "1"}),
        ]
    )
    first.cancel("obsolete")
    with pytest.raises(ReeveError) as raised:
        first.result()
    assert raised.value.code == "task_cancelled"
    with pytest.raises(ReeveError) as raised:
        first.cancel()
    assert (raised.value.code, raised.value.status) == ("task_finished", first.finished())


def test_a_durable_task_streams_and_takes_a_signal(reeve: Reeve) -> None:
    task = reeve.submit("review", ["a", "b"], queue=QUEUE)
    assert task.create_token(streams=["answer"], signals=["approve"], expires=60)
    last = None
    for last in task.events(waits=True):
        if isinstance(last, Waits) and last.waits:
            with pytest.raises(ReeveError) as raised:
                task.send_signal("approve", wait={**last.waits[0], "startedAt": 1})
            assert raised.value.code == "wait_closed"
            assert task.send_signal("approve", {"by": "ann"}, wait=last.waits[0])
    assert isinstance(last, Finished)
    assert last.result == {"by": "ann"}
    first, second = (event for event in task.stream("answer", str) if isinstance(event, Chunk))
    assert (assert_type(first.value, str), list(task.stream("answer", after=first.id))) == ("a", [second])
    body = b"".join(task.stream_response(SimpleNamespace(headers={}, GET={"pollMs": "10"})).body)
    events = [json.loads(line[5:]) for line in body.splitlines() if line.startswith(b"data:")]
    assert [event["type"] for event in events] == ["chunk", "chunk", "finished"]
    assert reeve.submit("review", [], queue=QUEUE, unique="a", signal=Signal("approve", 7)).result() == 7


def test_a_retry_runs_a_finished_task_again(reeve: Reeve) -> None:
    task = reeve.submit("review", [], queue=QUEUE)
    with pytest.raises(ReeveError) as raised:
        task.retry()
    assert raised.value.code == "task_not_finished"
    task.cancel()
    task.finished()
    with pytest.raises(ReeveError, match="cannot be combined"):
        task.retry(fresh=True, repeat_caught=True)
    retried = task.retry(fresh=True)
    assert (retried["taskId"], retried["kept"]) == (task.id, [])
    task.send_signal("approve", 3, id="again")
    assert task.result() == 3


def test_the_life_of_a_schedule(reeve: Reeve) -> None:
    schedules = reeve.schedules
    schedules.put("new-year", echo, ORDER, cron="0 0 1 1 *", time_zone="Europe/Berlin", overlap="allow", retries=1)
    assert [(at.month, at.day, at.hour) for at in schedules.next("new-year", 2)] == [(12, 31, 23)] * 2
    assert schedules.run("new-year").result()["price"] == "9.90"
    assert schedules.backfill("new-year", "2020-06-01", "2022-06-01", dry_run=True)["tasks"] == 2
    assert schedules.pause("new-year", "audit")["paused"]["reason"] == "audit"
    assert "paused" not in schedules.resume("new-year")
    assert "new-year" in [schedule["name"] for schedule in schedules.list()]
    schedules.delete("new-year")
    with pytest.raises(ReeveError) as raised:
        schedules.get("new-year")
    assert raised.value.code == "schedule_unknown"


TRACED = """
import json, sys
from opentelemetry import trace
from opentelemetry.sdk.trace import TracerProvider
from reeve_tasks import Reeve, Signal, TaskRequest

trace.set_tracer_provider(TracerProvider())
reeve = Reeve(sys.argv[1])
with trace.get_tracer("test").start_as_current_span("request") as span:
    tasks = [
        reeve.submit("idle", queue="idle", trace="child"),
        reeve.submit("idle", queue="idle", unique="traced", signal=Signal("go")),
        *reeve.submit_all([TaskRequest("idle", queue="idle")]),
    ]
print(json.dumps([f"{span.get_span_context().trace_id:032x}", *(task.describe()["spec"]["trace"] for task in tasks)]))
"""


def test_a_task_keeps_the_trace_of_its_submit(cluster: Cluster) -> None:
    # In its own process, because a tracer provider cannot be removed.
    trace_id, *traces = json.loads(subprocess.check_output([sys.executable, "-c", TRACED, cluster.url]))
    stored = [(trace["traceparent"].split("-")[1], trace.get("as")) for trace in traces]
    assert stored == [(trace_id, "child"), (trace_id, None), (trace_id, None)]


@pytest.mark.long
def test_no_task_is_lost_or_doubled_when_a_console_is_killed(reeve: Reeve, cluster: Cluster) -> None:
    doomed = cluster.start_console()
    client = AsyncReeve([doomed.origin, cluster.url], timeout="2m")

    async def run(number: int) -> Any:
        task = await client.submit("echo", number, queue=QUEUE, tags={"run": "failover"})
        if number == 700:
            doomed.kill()
        return await task.result()

    async def main() -> None:
        review = await client.submit("review", ["a", "b"], queue=QUEUE)
        stream = review.stream("answer")
        chunks = [await anext(stream)]
        assert await asyncio.gather(*map(run, range(2000))) == list(range(2000))
        await review.send_signal("approve")
        chunks += [chunk async for chunk in stream]
        assert [chunk.value for chunk in chunks if isinstance(chunk, Chunk)] == ["a", "b"]

    asyncio.run(main())
    listed = cluster.cli("tasks", "list", "--tag", "run=failover", "--limit", "5000", "--json")
    assert len(listed.splitlines()) == 2000


@pytest.mark.long
def test_a_large_value_round_trips(reeve: Reeve, cluster: Cluster) -> None:
    cluster.start_history()
    order = Order(ORDER.price, ORDER.at, "é" * 10_000_000)
    task = reeve.submit(echo, order)
    assert task.result() == order
    assert "é" * 10_000_000 in task.payload().values()
