"""Middleware, error hooks and --watch."""

from __future__ import annotations

import contextlib
import os
import subprocess
import sys
from collections.abc import AsyncGenerator, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

import reeve_tasks
from reeve_tasks import Reeve, ReeveError, Worker, handler, middleware, new_task_id

from .apps import hooked_handlers
from .support.cluster import Cluster, eventually
from .support.memory_console import WAIT_SECONDS, MemoryConsole
from .test_worker import is_alive, working


@pytest.fixture(scope="module", params=[{"concurrency": 1}, {"processes": 1}], ids=["threads", "processes"])
def served(request: pytest.FixtureRequest) -> Iterator[MemoryConsole]:
    with contextlib.closing(MemoryConsole()) as started, working(started, hooked_handlers, **request.param):
        yield started


@pytest.mark.parametrize("name", ["blocking", "awaiting"])
@pytest.mark.parametrize(
    ("payload", "result", "notes"),
    [
        ("plain", "acme", ["inner", "outer"]),
        ("upper", "ACME", ["inner", "outer"]),
        ("cached", "from the cache", []),
        ("key", "recovered", ["outer"]),
        ("io", None, ["seen", "outer", "OSError handler_failed True"]),
        ("final", None, ["outer", "DoNotRetry handler_failed False"]),
        (5, None, ["outer", "RefusedValueError payload_invalid False"]),
        ("later", None, ["outer"]),
        ("twice", None, ["inner", "outer", "ReeveError handler_failed True"]),
    ],
)
def test_middleware_wraps_an_attempt_and_a_hook_sees_its_failure(
    served: MemoryConsole, tmp_path: Path, name: str, payload: object, result: object, notes: list[str]
) -> None:
    (file := tmp_path / "notes").touch()
    outcome = served.run(name, payload, tags={"file": str(file)}, retriesLeft=1)
    assert (outcome.get("result"), file.read_text().splitlines()) == (result, notes)


def test_a_hook_sees_a_timeout_and_no_cancellation(served: MemoryConsole, tmp_path: Path) -> None:
    for why in ("cancelled", "timed_out"):
        task = served.add("awaiting", "hang", tags={"file": str(tmp_path / "notes")})
        served.progress(task)
        served.stop(task, why)
        served.outcome(task)
    assert (tmp_path / "notes").read_text().splitlines() == ["outer", "outer", "TimeoutError timed_out False"]


def test_no_hook_sees_the_timeout_of_a_shared_call(served: MemoryConsole, tmp_path: Path) -> None:
    (file := tmp_path / "notes").touch()
    task = served.add("hanging", tags={"file": str(file)}, bundle="one")
    served.progress(task)
    served.stop(task, "timed_out")
    served.outcome(task)
    assert file.read_text() == ""


def test_hooks_apply_to_durable_and_batch_handlers(cluster: Cluster, tmp_path: Path) -> None:
    file, queue = tmp_path / "notes", f"q{new_task_id()}"
    with Reeve(cluster.url) as client, working(cluster, hooked_handlers, queues=queue):  # type: ignore[arg-type]
        assert client.submit("resuming", "upper", queue=queue, tags={"file": str(file)}).result() == "ACME"
        client.submit("resuming", "final", queue=queue, tags={"file": str(file)}).finished()
        eventually(lambda: "DoNotRetry handler_failed False" in file.read_text(), "the hook is called")
        file.write_text("")
        good, bad = (client.submit("bundled", one, queue=queue, tags={"file": str(file)}) for one in ("", "final"))
        assert (good.result(), bad.finished()["outcome"]) == ("acme", "failed")
        assert file.read_text().splitlines()[-1:] == ["DoNotRetry handler_failed False"]


def test_a_breaker_holds_the_tasks_of_a_python_handler(cluster: Cluster, tmp_path: Path) -> None:
    queue, key = f"q{new_task_id()}", f"down:{new_task_id()}"
    with Reeve(cluster.url) as client, working(cluster, hooked_handlers, queues=queue):  # type: ignore[arg-type]
        assert client.breakers.set(key=key, failures=1, backoff="1h")["backoffMs"] == 3_600_000
        tags = {"file": str(tmp_path / "notes")}
        task = client.submit("blocking", "io", queue=queue, keys=[key], retries=0, tags=tags)
        eventually(lambda: task.describe().get("reason", {}).get("code") == "breaker_open", "it is held")
        assert [one["name"] for one in client.breakers.list() if one["open"]] == [key]
        assert (client.breakers.close(key=key), client.breakers.remove(key=key)) == (1, True)
        assert task.finished()["outcome"] == "failed"
        with pytest.raises(ReeveError, match="requires one name"):
            client.breakers.close()


def test_async_middleware_wraps_only_async_handlers() -> None:
    seen: list[object] = []

    @middleware
    async def trace(_context: Any, _payload: Any) -> AsyncGenerator[None, Any]:
        seen.append((yield))

    @handler
    async def one() -> int:
        return 1

    with pytest.raises(ReeveError, match="cannot wrap the `def` handler 'blocking'"):
        Worker([hooked_handlers.blocking, trace])
    with pytest.raises(ReeveError, match="has no `yield`"):
        middleware(lambda _context, _payload: None)  # type: ignore[arg-type]
    with contextlib.closing(MemoryConsole()) as console, ThreadPoolExecutor(1) as thread:
        worker = Worker([one, trace], console=console.url)
        thread.submit(worker.run)
        try:
            assert (console.run("one")["result"], seen) == (1, [1])
        finally:
            worker.drain(0)


def test_watch_reloads_an_imported_file_and_survives_a_broken_one(cluster: Cluster, tmp_path: Path) -> None:
    source = (
        "import os, words\nfrom reeve_tasks import handler\n@handler\ndef say(): return [words.WORD, os.getpid()]\n"
    )
    (tmp_path / "app.py").write_text(source)
    (words := tmp_path / "words.py").write_text("WORD = 'one'")
    queue, log = f"q{new_task_id()}", tmp_path / "log"
    argv = [sys.executable, "-m", "reeve_tasks", "worker", "app", "--watch", "--queues", queue]
    path = {**os.environ, "PYTHONPATH": str(Path(reeve_tasks.__file__).parents[1]), "REEVE_CONSOLE": cluster.url}
    with Reeve(cluster.url) as client, log.open("wb") as output:
        watcher = subprocess.Popen(argv, cwd=tmp_path, env=path, stderr=output, stdout=output)
        try:
            word, first = client.submit("say", queue=queue).result()
            words.write_text("WORD = (")
            eventually(lambda: "the old code keeps running" in log.read_text(), "the reload fails")
            assert (word, client.submit("say", queue=queue).result()) == ("one", ["one", first])
            words.write_text("WORD = 'two'")
            eventually(lambda: not is_alive(first), "the old worker ends")
            word, second = client.submit("say", queue=queue).result()
            watcher.terminate()
            assert (word, watcher.wait(WAIT_SECONDS), is_alive(second)) == ("two", 0, False)
        finally:
            watcher.kill()
