"""`reeve tasks replay` on Python handlers."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import reeve_tasks
from reeve_tasks import Reeve

from .apps import replay_app as app
from .support.cluster import REEVE, WAIT_SECONDS, Cluster, eventually
from .test_durable_cluster import APPS, WAIT, read_steps, start_worker


def test_replays_a_task_from_its_records(cluster: Cluster, tmp_path: Path) -> None:
    def replay(task_id: str, *flags: str, change: str = "", typed: str = "") -> dict[str, Any]:
        env = {
            "PATH": f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}",
            "PYTHONPATH": str(Path(reeve_tasks.__file__).parents[1]),
            "PYTHONDONTWRITEBYTECODE": "1",
            "CHANGE": change,
        }
        argv = [*REEVE, "tasks", "replay", task_id, "replay_app.py", "--connect", cluster.connect, "--json", *flags]
        done = subprocess.run(
            argv, cwd=APPS, env=env, input=typed, capture_output=True, text=True, timeout=WAIT_SECONDS
        )
        assert done.stdout, done.stderr
        return {"code": done.returncode, "stderr": done.stderr, **json.loads(done.stdout)}

    ledger, worker = tmp_path / "ledger", start_worker(cluster, app.QUEUE, module="replay_app")
    with Reeve(cluster.url) as reeve:
        task = reeve.submit(app.order, str(ledger))
        eventually(lambda: len(read_steps(cluster, task)) == 3, "the order waits")
        waiting = replay(task.id, "--run")
        task.send_signal("approve", "Ada")
        assert task.finished(WAIT)["error"]["code"] == "step_failed"
    worker.terminate()
    child = json.loads(cluster.cli("tasks", "list", "--handler", "pack", "--json").splitlines()[0])
    steps, effects = read_steps(cluster, task), ["charge", "pack", "ship", "refund"]
    assert (waiting["code"], waiting["end"], waiting["replayed"], waiting["ran"]) == (0, "waiting", 2, [])

    with ThreadPoolExecutor() as pool:
        started = [
            pool.submit(replay, task.id, "--run"),
            pool.submit(replay, task.id, "--from", "ship"),
            pool.submit(replay, task.id, change="renamed"),
            pool.submit(replay, child["taskId"]),
        ]
    failed, stopped, renamed, plain = (one.result() for one in started)
    assert (failed["code"], failed["error"]["code"], failed["ran"]) == (1, "step_failed", [])
    assert "middleware 1" in failed["stderr"]
    assert "paid Decimal('5.10')" in failed["stderr"]
    assert "error hook" not in failed["stderr"]
    assert (stopped["code"], stopped["before"]) == (0, 'step "ship"')
    assert (renamed["code"], '"charge"' in renamed["difference"]) == (1, True)
    assert (plain["code"], plain["before"]) == (0, "handler")
    assert ledger.read_text().split() == effects

    fixed = replay(task.id, "--from", "ship", "--run", change="fixed", typed="p box.upper()\ncontinue\n")
    assert (fixed["code"], fixed["result"], fixed["ran"]) == (0, "shipped a box for Ada", [{"name": "ship"}])
    assert "'A BOX'" in fixed["stderr"]
    assert replay(child["taskId"], "--run")["result"] == "a box"
    assert replay(child["taskId"], "--run", change="child")["before"] == 'child "another"'
    assert ledger.read_text().split() == [*effects, "ship", "pack", "pack"]
    assert read_steps(cluster, task) == steps
