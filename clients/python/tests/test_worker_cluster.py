"""The worker in a real cluster. test/interop/languages adds lost responses, proxies and a silent blob store."""

from __future__ import annotations

import contextlib
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

import reeve_tasks
from reeve_tasks import Reeve, Task, TaskRequest, new_task_id

from .support.cluster import REEVE, WAIT_SECONDS, Cluster, eventually

Start = Callable[..., "subprocess.Popen[bytes]"]


@pytest.fixture
def queue() -> str:
    return f"q{new_task_id()}"


@pytest.fixture
def client(cluster: Cluster) -> Iterator[Reeve]:
    with Reeve(cluster.url) as connected:
        yield connected


@pytest.fixture
def start(cluster: Cluster, queue: str) -> Iterator[Start]:
    started: list[subprocess.Popen[bytes]] = []

    def spawn(*words: str, console: str = cluster.url) -> subprocess.Popen[bytes]:
        path = f"{Path(__file__).with_name('apps')}:{Path(reeve_tasks.__file__).parents[1]}"
        argv = [sys.executable, "-m", "reeve_tasks", "worker", "worker_handlers", "--queues", queue, *words]
        started.append(cluster.spawn(*argv, env={"REEVE_CONSOLE": console, "PYTHONPATH": path}))
        return started[-1]

    yield spawn
    for process in started:
        process.kill()


def wait_until_started(task: Task[Any], *, after: str = "") -> str:
    """Returns the note of its progress, which names the process."""
    return eventually(lambda: (note := task.describe().get("progress", {}).get("note")) != after and note, "it starts")


def test_a_task_submitted_by_name_gets_its_handler_s_defaults_and_a_log(
    cluster: Cluster, client: Reeve, queue: str, start: Start
) -> None:
    start("--processes", "1")
    assert client.submit("double", {"cents": 2}, queue=queue).result() == {"cents": 4, "note": ""}
    invalid = client.submit("double", {}, queue=queue).finished()
    assert (invalid["error"]["code"], invalid["attempts"]) == ("payload_invalid", 1)
    context = client.submit("describe", queue=queue, tags={"a": "b"}).result()
    assert (context["tags"], context["retries_left"]) == ({"a": "b"}, 2)
    crash = client.submit("crash", queue=queue)
    assert crash.finished()["error"]["code"] == "handler_exited"
    assert "INFO shop: last words" in cluster.cli("tasks", "logs", crash.id)


@pytest.mark.parametrize("mode", ["--concurrency", pytest.param("--processes", marks=pytest.mark.long)])
def test_the_log_of_a_handler_that_only_logs_shows_while_it_runs(
    cluster: Cluster, client: Reeve, queue: str, start: Start, tmp_path: Path, mode: str
) -> None:
    source = tmp_path / "source"
    source.write_text("one\n")
    start(mode, "1")
    task = client.submit("diary", str(source), queue=queue)

    def read_log() -> bytes:
        with contextlib.closing(cluster.console.connect()) as connection:
            headers = {"Authorization": f"Bearer {cluster.key}"}
            connection.request("GET", f"/api/v1/tasks/{task.id}/logs", headers=headers)
            return connection.getresponse().read()

    assert eventually(read_log, "the line is shown") == b"one\n"
    assert cluster.cli("tasks", "logs", task.id).strip() == "one"
    source.write_text("one\nend\n")
    task.result()


@pytest.mark.long
@pytest.mark.parametrize("mode", ["--concurrency", "--processes"])
def test_a_log_can_be_followed_through_the_failure_of_a_console(
    cluster: Cluster, client: Reeve, queue: str, start: Start, tmp_path: Path, mode: str
) -> None:
    failing, source, followed = cluster.start_console(), tmp_path / "source", tmp_path / "followed"
    source.write_text("één\n")
    start(mode, "1", console=f"{failing.origin},{cluster.url}")
    task = client.submit("diary", str(source), queue=queue)
    follower = cluster.spawn("sh", "-c", f'exec "$@" >{followed}', "sh", *REEVE, "tasks", "logs", task.id, "--follow")
    eventually(lambda: followed.exists() and followed.read_text() == "één\n", "the first line is shown")
    failing.kill()
    with source.open("a", buffering=1) as file:
        file.write("two\n")
        eventually(lambda: followed.read_text() == "één\ntwo\n", "the second line is shown")
        file.write(f"{'x' * 2_000}\nend\n")
    assert follower.wait(WAIT_SECONDS) == 0
    assert followed.read_text() == source.read_text()
    assert cluster.cli("tasks", "logs", task.id).strip() == source.read_text().strip()


@pytest.mark.long
def test_the_log_of_a_killed_worker_remains(
    cluster: Cluster, client: Reeve, queue: str, start: Start, tmp_path: Path
) -> None:
    killed = start("--lease", "4s")
    task = client.submit("gated", str(tmp_path / "gate"), queue=queue)
    eventually(lambda: "waiting" in cluster.cli("tasks", "logs", task.id), "the line is shown")
    killed.kill()
    (tmp_path / "gate").touch()
    start()
    assert task.result() == 2
    assert "INFO shop: waiting" in cluster.cli("tasks", "logs", task.id, "--attempt", "1")


@pytest.mark.long
@pytest.mark.parametrize("mode", ["--concurrency", "--processes"])
def test_a_handler_that_ignores_its_timeout_keeps_its_log(
    cluster: Cluster, client: Reeve, queue: str, start: Start, tmp_path: Path, mode: str
) -> None:
    start(mode, "1")
    task = client.submit("gated", str(tmp_path / "gate"), queue=queue, timeout="1s")
    assert task.finished()["error"]["code"] == "timed_out"
    assert "INFO shop: waiting" in cluster.cli("tasks", "logs", task.id)
    (tmp_path / "gate").touch()
    assert client.submit("echo", 1, queue=queue).result() == 1


@pytest.mark.long
@pytest.mark.parametrize("mode", ["--concurrency", "--processes"])
def test_a_second_signal_hands_back_without_using_a_retry(client: Reeve, queue: str, start: Start, mode: str) -> None:
    first = start(mode, "2")
    task, once = client.submit("patient", queue=queue), client.submit("patient", queue=queue, once=True)
    note = wait_until_started(task)
    wait_until_started(once)
    first.send_signal(signal.SIGTERM)
    first.send_signal(signal.SIGINT)
    assert first.wait(WAIT_SECONDS) == 0
    start(mode, "1")
    wait_until_started(task, after=note)
    assert once.finished()["outcome"] == "lost"
    task.cancel()
    assert task.finished()["outcome"] == "cancelled"


@pytest.mark.long
def test_a_frozen_worker_loses_its_task_and_registers_again(
    client: Reeve, queue: str, start: Start, tmp_path: Path
) -> None:
    frozen = start("--lease", "4s")
    task = client.submit("gated", str(tmp_path / "gate"), queue=queue)
    note = wait_until_started(task)
    frozen.send_signal(signal.SIGSTOP)
    other = start()
    wait_until_started(task, after=note)
    frozen.send_signal(signal.SIGCONT)
    (tmp_path / "gate").touch()
    assert task.result() == 2
    other.terminate()
    assert other.wait(WAIT_SECONDS) == 0
    assert client.submit("echo", 1, queue=queue).result() == 1


@pytest.mark.long
@pytest.mark.parametrize("fault", [signal.SIGKILL, signal.SIGSTOP])
def test_at_most_once_tasks_run_once_while_a_console_fails_and_a_worker_drains(
    cluster: Cluster, client: Reeve, queue: str, start: Start, tmp_path: Path, fault: signal.Signals
) -> None:
    failing, ledger = cluster.start_console(), tmp_path / "ledger"
    ledger.touch()
    consoles = f"{failing.origin},{cluster.url}"
    leaving = start("--processes", "2", "--lease", "20s", console=consoles)
    start("--concurrency", "2", "--lease", "20s", console=consoles)
    tasks = client.submit_all([TaskRequest("record", str(ledger), queue=queue, once=True) for _ in range(400)])
    eventually(lambda: len(ledger.read_text().split()) > 100, "some tasks have run")
    failing.process.send_signal(fault)
    eventually(lambda: len(ledger.read_text().split()) > 200, "more tasks have run")
    leaving.terminate()
    outcomes = [task.finished()["outcome"] for task in tasks]
    failing.kill()
    assert leaving.wait(WAIT_SECONDS) == 0
    ran = ledger.read_text().split()
    assert len(set(ran)) == len(ran)
    # A start that the failed console has recorded, but not delivered, counts as lost.
    assert outcomes.count("succeeded") == len(ran) >= len(tasks) - 4


@pytest.mark.parametrize("mode", ["--concurrency", pytest.param("--processes", marks=pytest.mark.long)])
def test_a_batch_handler_gets_full_batches_in_one_slot_and_a_bad_item_fails_alone(
    client: Reeve, queue: str, start: Start, mode: str
) -> None:
    start(mode, "1")
    payloads = {
        "a": [{"cents": 1}, {"cents": 0}, {}, {"cents": 2}],
        "b": [{"cents": 1, "note": "poison"}, {"cents": 1}, {"cents": 2}, {"cents": 3}],
    }
    tasks = client.submit_all(
        [TaskRequest("double_all", one, queue=queue, tags={"tenant": key}) for key in "ab" for one in payloads[key]]
    )
    statuses = [task.finished() for task in tasks]
    assert [one["error"]["code"] if "error" in one else tuple(one["result"].values()) for one in statuses] == [
        *[(2, "a 3"), "handler_failed", "payload_invalid", (4, "a 3")],
        *["handler_failed", (2, "b 1"), (4, "b 2"), (6, "b 2")],
    ]
    assert statuses[3]["log"] == "called\n"


def test_a_batch_is_stopped_only_when_all_its_tasks_are_cancelled(
    client: Reeve, queue: str, start: Start, tmp_path: Path
) -> None:
    start("--concurrency", "1")
    for name, outcomes in (("never", ["cancelled", "cancelled"]), ("later", ["cancelled", "succeeded"])):
        tasks = client.submit_all([TaskRequest("wait_for_file", str(tmp_path / name), queue=queue)] * 2)
        wait_until_started(tasks[1])
        for task in tasks[: outcomes.count("cancelled")]:
            task.cancel()
        if name == "later":
            (tmp_path / name).touch()
        # The cancellation of a single task may come too late for it.
        assert tasks[1].finished()["outcome"] == outcomes[1]
