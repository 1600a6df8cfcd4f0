"""Events, in a real cluster and under test."""

from __future__ import annotations

import asyncio
import base64
import json
import os
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

import reeve_tasks
from reeve_tasks import AsyncReeve, Encryption, Event, Handler, Reeve, ReeveError, event_row
from reeve_tasks.testing import run_handler

from .apps.event_app import QUEUE, User, announce, announce_durably, announce_twice, signed_up, welcome
from .support.cluster import WAIT_SECONDS, Cluster, eventually

KEYS = {"main": base64.b64encode(os.urandom(32)).decode()}
ANNOUNCERS = pytest.mark.parametrize("announcer", [announce, announce_durably], ids=["plain", "durable"])


@pytest.fixture(scope="module")
def reeve(cluster: Cluster, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Reeve]:
    pytest.importorskip("cryptography")
    (key_file := tmp_path_factory.mktemp("keys") / "keys.json").write_text(json.dumps(KEYS))
    paths = os.pathsep.join([str(Path(__file__).parents[1]), str(Path(reeve_tasks.__file__).parents[1])])
    env = {"REEVE_CONSOLE": cluster.url, "PYTHONPATH": paths, "REEVE_ENCRYPTION_KEY_FILE": str(key_file)}
    worker = cluster.spawn(
        sys.executable, "-m", "reeve_tasks", "worker", "tests.apps.event_app", "--queues", QUEUE, env=env
    )
    eventually(lambda: signed_up.name in cluster.cli("events", "list"), "the worker subscribes")
    with Reeve(cluster.url, encryption=Encryption(keys=KEYS)) as client:
        yield client
    worker.terminate()
    worker.wait()


def test_emit_reaches_the_subscriber_once(reeve: Reeve, cluster: Cluster) -> None:
    first = reeve.emit(signed_up, User("ann"), id="ann", id_for="1h", encryption_key_id="main")
    again = asyncio.run(AsyncReeve(cluster.url).emit(signed_up, User("ann"), id="ann"))
    assert (first.duplicate, again.duplicate, again.tasks) == (False, True, first.tasks)
    assert reeve.task(first.tasks["welcome"], welcome).result(WAIT_SECONDS) == "ann"
    with pytest.raises(ReeveError) as refused:
        reeve.emit("python.unknown")
    assert refused.value.code == "event_unknown"


@ANNOUNCERS
def test_a_task_emits_once_with_its_key(reeve: Reeve, cluster: Cluster, announcer: Handler[str, str]) -> None:
    task_id = reeve.submit(announcer, "secret", encryption_key_id="main").result(WAIT_SECONDS)
    assert reeve.task(task_id, welcome).result(WAIT_SECONDS) == "secret 1"
    assert "secret" not in cluster.cli("tasks", "get", task_id)


@ANNOUNCERS
def test_run_handler_lists_each_emit_once(announcer: Handler[str, str]) -> None:
    run = run_handler(announcer, "bo")
    assert (run.result, [(one.event, one.payload) for one in run.emitted]) == (
        "",
        [(signed_up.name, {"email": "bo 1"})],
    )


def test_a_second_emit_without_a_key_is_refused() -> None:
    run = run_handler(announce_twice, None)
    assert run.error is not None
    assert "already" in run.error["message"]


def test_event_row_has_the_request_and_checks_the_payload() -> None:
    request = json.loads(event_row(Event("paid", User, sensitive=["email"]), User("cy"), id="cy").request)
    assert request == {"v": 1, "event": "paid", "payload": {"email": "cy"}, "sensitive": ["email"], "id": "cy"}
    with pytest.raises(ReeveError, match="Invalid payload"):
        event_row(signed_up, 5)  # pyright: ignore[reportCallIssue, reportArgumentType]
