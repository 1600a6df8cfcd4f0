"""Encrypted tasks in a real cluster whose console has no keys."""

from __future__ import annotations

import asyncio
import base64
import json
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

import reeve_tasks
from reeve_tasks import AsyncReeve, Chunk, Encryption, Published, Reeve, ReeveError, Signal, TaskRequest, new_task_id

from .apps.encryption_app import adopt, chatter, echo, fail, order, relay, spread, stray, undone
from .support.cluster import REEVE, WAIT_SECONDS, Cluster, eventually

HERE = Path(__file__).parent
SECRET = "card-4242-of-Ada"
KEYS = {name: base64.b64encode(AESGCM.generate_key(256)).decode() for name in ("old", "new", "late")}
THREADS, PROCESSES = "secret-threads", "secret-processes"


def write_keys(path: Path, *names: str) -> None:
    path.with_suffix(".new").write_text(json.dumps({name: KEYS[name] for name in names}))
    path.with_suffix(".new").replace(path)


@pytest.fixture(scope="module")
def key_file(tmp_path_factory: pytest.TempPathFactory) -> Path:
    write_keys(path := tmp_path_factory.mktemp("keys") / "keys.json", "old", "new")
    return path


@pytest.fixture(scope="module")
def reeve(cluster: Cluster, key_file: Path) -> Iterator[Reeve]:
    paths = os.pathsep.join([str(HERE.parent), str(Path(reeve_tasks.__file__).parents[1])])
    env = {"REEVE_CONSOLE": cluster.url, "PYTHONPATH": paths, "REEVE_ENCRYPTION_KEY_FILE": str(key_file)}
    python = (sys.executable, "-m", "reeve_tasks", "worker", "tests.apps.encryption_app", "--queues")
    node = (*REEVE, "worker", "--handlers", str(HERE / "apps/encryption_handlers.mjs"), "--queues")
    workers = [
        cluster.spawn(*python, THREADS, env=env),
        cluster.spawn(*python, PROCESSES, "--processes", "1", env={**env, "REEVE_ENCRYPTION_KEY_ID": "new"}),
        cluster.spawn(*node, f"{THREADS}-node,{PROCESSES}-node", env=env),
    ]
    cluster.start_history()
    yield Reeve(cluster.url, encryption=Encryption(keys=KEYS, key_id="new"))
    for worker in workers:
        worker.kill()


@pytest.fixture(autouse=True)
def no_file_has_the_plaintext(cluster: Cluster) -> Iterator[None]:
    """The directory has the coordinator's log, history, the blobs, and the output of every process."""
    yield
    files = {path: path.read_bytes() for path in cluster.directory.rglob("*") if path.is_file()}
    assert any(b"encryptionKeyId" in content for content in files.values())
    assert [path for path, content in files.items() if SECRET.encode() in content] == []


def read_reason(task: reeve_tasks.Task[Any]) -> str | None:
    return task.describe().get("reason", {}).get("code")


@pytest.mark.parametrize(("queue", "size"), [(THREADS, 300_000), (PROCESSES, 40)])
def test_a_plain_handler(reeve: Reeve, queue: str, size: int) -> None:
    secret = SECRET.ljust(size, ".")
    task, short = reeve.submit(spread, secret, queue=queue), secret[:40]
    assert task.result(WAIT_SECONDS) == [secret, f"{short}!"]
    assert task.payload() == secret
    assert task.finished()["log"] == f"line of {short}\nWARNING shop: record of {short}\n"
    live = [event.value for event in task.events(streams=["words"]) if isinstance(event, Chunk | Published)]
    assert live == [short, {"card": short}]
    assert short.encode() in b"".join(task.stream_response(SimpleNamespace(headers={}), streams=["words"]).body)


@pytest.mark.parametrize("queue", [THREADS, PROCESSES])
def test_a_durable_handler(reeve: Reeve, queue: str) -> None:
    task = reeve.submit(order, {"secret": SECRET, "restarts": True}, queue=queue, encryption_key_id="old")
    eventually(lambda: task.describe().get("waits"), "the task waits")
    reeve.task(task.id).send_signal("approve", SECRET)
    declined = f"ValueError: {SECRET} was declined"
    assert task.result(WAIT_SECONDS) == [SECRET, SECRET, f"{SECRET}!", SECRET, declined, SECRET]
    assert [event.value for event in task.stream("words") if isinstance(event, Chunk)] == [SECRET]


def test_errors_are_readable_only_with_the_key(reeve: Reeve, cluster: Cluster) -> None:
    tasks = [
        reeve.submit(fail, SECRET, queue=THREADS),
        reeve.submit(undone, SECRET, queue=THREADS),
        reeve.submit("refuse", SECRET, queue=f"{THREADS}-node"),
    ]
    for task in tasks:
        error = task.finished(WAIT_SECONDS)["error"]
        assert (error["code"], error.get("undoFailed")) == ("handler_failed", None)
        assert SECRET in error["message"]
        assert SECRET in error["stack"]
        with pytest.raises(ReeveError, match=r"failed: \[encrypted with key new\]$"):
            Reeve(cluster.url).task(task.id).result()
    crashed = reeve.submit(fail, SECRET, queue=PROCESSES, tags={"how": "exit"}).finished(WAIT_SECONDS)
    assert (crashed["error"]["code"], crashed["log"]) == ("handler_exited", f"{SECRET}\n")


@pytest.mark.parametrize("queue", [THREADS, PROCESSES])
def test_stray_reports_reach_the_workers_log_without_their_text(reeve: Reeve, cluster: Cluster, queue: str) -> None:
    def count_reports() -> list[int]:
        output = b"".join(path.read_bytes() for path in cluster.directory.rglob("*") if path.is_file())
        starts = ("raised KeyError", "ignored OSError", "asyncio: ValueError", "UserWarning")
        return [output.count(f"{start}: [hidden".encode()) for start in starts]

    before = count_reports()
    status = reeve.submit(stray, SECRET, queue=queue).finished(WAIT_SECONDS)
    assert status["outcome"] == "succeeded"
    for text in (f"record of {SECRET}", "cannot format the record", f"UserWarning: warning of {SECRET}"):
        assert text in status["log"]
    assert [now - then for now, then in zip(count_reports(), before, strict=True)] == [1, 1, 2, 1]


def test_the_cli_reads_the_log_of_a_running_task(reeve: Reeve, cluster: Cluster, key_file: Path) -> None:
    task, env = reeve.submit(chatter, SECRET, queue=THREADS), {"REEVE_ENCRYPTION_KEY_FILE": str(key_file)}
    follower = cluster.spawn(*REEVE, "tasks", "logs", task.id, "--follow", env=env, stdout=subprocess.PIPE)
    assert follower.stdout is not None
    lines = [follower.stdout.readline().decode() for _ in range(2000)]
    assert lines == [f"{number} {SECRET}\n" for number in range(2000)]
    task.cancel()
    assert task.finished(WAIT_SECONDS)["outcome"] == "cancelled"


def test_typescript_submits_to_python(reeve: Reeve) -> None:
    for handler, start in (("echo", SECRET), ("fail", f"ValueError: {SECRET} was declined")):
        job = {"handler": handler, "secret": SECRET, "queue": THREADS}
        assert reeve.submit("callPython", job, queue=f"{THREADS}-node").result(WAIT_SECONDS).startswith(start)


def test_a_repeated_submit_is_recognised_also_after_a_rotation(reeve: Reeve, cluster: Cluster) -> None:
    id = new_task_id()
    Reeve(cluster.url, encryption=Encryption(keys=KEYS, key_id="old")).submit(echo, SECRET, id=id, queue=THREADS)
    assert reeve.submit(echo, SECRET, id=id, queue=THREADS).result(WAIT_SECONDS) == SECRET
    tasks = reeve.submit_all([TaskRequest(echo, SECRET, id=one, queue=THREADS) for one in (new_task_id(), id)])
    assert [task.result(WAIT_SECONDS) for task in tasks] == [SECRET, SECRET]
    with pytest.raises(ReeveError) as raised:
        reeve.submit(echo, "another", id=id, queue=THREADS)
    assert raised.value.code == "task_exists"
    with pytest.raises(ReeveError) as raised:
        Reeve(cluster.url).task(id).result()
    assert (raised.value.code, raised.value.encryption_key_id) == ("encryption_key_missing", "old")


def test_an_async_client_without_a_default_key_finds_that_of_each_task(reeve: Reeve, cluster: Cluster) -> None:
    async def signal(key_id: str | None, payload: str) -> str:
        client = AsyncReeve(cluster.url, encryption=Encryption(keys=KEYS.get))
        task = client.task((await client.submit(relay, queue=THREADS, encryption_key_id=key_id)).id)
        await task.send_signal("go", payload)
        return await task.result(WAIT_SECONDS)

    assert asyncio.run(signal("old", SECRET)) == SECRET
    assert asyncio.run(signal(None, "plain")) == "plain"


def test_a_signal_under_a_wrong_key_is_refused(reeve: Reeve, cluster: Cluster) -> None:
    task = reeve.submit(relay, queue=THREADS)
    mistaken = Reeve(cluster.url, encryption=Encryption(keys={"new": KEYS["old"]}))
    with pytest.raises(ReeveError) as raised:
        mistaken.task(task.id).send_signal("go", "wrong")
    assert raised.value.code == "decryption_failed"
    task.send_signal("go", SECRET)
    assert task.result(WAIT_SECONDS) == SECRET


def test_a_schedule_and_the_signal_of_a_submit(reeve: Reeve) -> None:
    reeve.schedules.put("secret", echo, SECRET, cron="0 0 1 1 *", queue=THREADS, encryption_key_id="old")
    assert SECRET in json.dumps(reeve.schedules.get("secret"))
    assert reeve.schedules.run("secret").result(WAIT_SECONDS) == SECRET
    reeve.schedules.delete("secret")
    assert reeve.submit(relay, queue=THREADS, unique="a", signal=Signal("go", SECRET)).result(WAIT_SECONDS) == SECRET


def test_a_relayed_result_keeps_its_sensitive_paths_from_the_browser(reeve: Reeve) -> None:
    task = reeve.submit(echo, {"card": SECRET}, queue=THREADS, sensitive=["card"])
    body = b"".join(task.stream_response(SimpleNamespace(headers={})).body)
    assert b'"finished"' in body
    assert SECRET.encode() not in body


def test_a_worker_with_a_default_key_runs_no_plain_task(reeve: Reeve, cluster: Cluster) -> None:
    task = Reeve(cluster.url).submit(echo, "plain", queue=PROCESSES)
    eventually(lambda: read_reason(task) == "encryption_required", "the task waits")
    task.cancel()


def test_tasks_wait_for_a_missing_key_and_use_no_retry(reeve: Reeve, key_file: Path) -> None:
    assert reeve.submit(adopt, {"secret": SECRET, "key": "old"}, queue=THREADS).result(WAIT_SECONDS) == SECRET
    refused = reeve.submit(adopt, {"secret": SECRET, "key": "late"}, queue=THREADS)
    assert refused.result(WAIT_SECONDS) == "encryption_key_missing"
    holder = reeve.submit(relay, queue=THREADS, unique="b")
    reeve.submit(relay, queue=THREADS, unique="b", encryption_key_id="late", signal=Signal("go", SECRET))
    tasks = [reeve.submit(echo, SECRET, queue=THREADS, once=True, encryption_key_id="late"), holder]
    for task in tasks:
        eventually(lambda task=task: read_reason(task) == "encryption_key_missing", "the task waits")
        assert "late" in task.describe()["reason"]["message"]
    write_keys(key_file, *KEYS)
    assert [task.result(WAIT_SECONDS) for task in tasks] == [SECRET, SECRET]
