"""Durable handlers on the real engine."""

from __future__ import annotations

import collections
import http.server
import json
import shutil
import subprocess
import sys
import threading
import uuid
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

import reeve_tasks
from reeve_tasks import Chunk, Reeve, ReeveError, Reset, Task

from .apps import durable_app as app
from .apps.durable_scenarios import QUEUE, SCENARIOS, WRITES_LOG, read_effects
from .support.cluster import Cluster, Console, eventually, find_free_port

APPS = Path(__file__).with_name("apps")
WAIT = "60s"


def start_worker(
    cluster: Cluster, queue: str, *flags: str, module: str = "durable_app", url: str | None = None, **env: str
) -> subprocess.Popen[bytes]:
    paths = f"{APPS.parents[1]}:{Path(reeve_tasks.__file__).parents[1]}"
    argv = (sys.executable, "-m", "reeve_tasks", "worker", f"tests.apps.{module}", "--queues", queue, *flags)
    return cluster.spawn(
        *argv, env={"PYTHONPATH": paths, "REEVE_CONSOLE": url or cluster.url, "REEVE_RELEASE": "v0", **env}
    )


def read_steps(cluster: Cluster, task: Task[Any]) -> list[dict[str, Any]]:
    connection = cluster.console.connect()
    connection.request("GET", f"/api/v1/tasks/{task.id}/steps", headers={"Authorization": f"Bearer {cluster.key}"})
    steps = json.load(connection.getresponse())["steps"]
    connection.close()
    return steps


def new_queue() -> str:
    return f"durable-{uuid.uuid4().hex[:8]}"


@pytest.fixture
def reeve(cluster: Cluster) -> Iterator[Reeve]:
    with Reeve(cluster.url) as client:
        yield client


@pytest.fixture(scope="module")
def stable(cluster: Cluster) -> None:
    start_worker(cluster, app.STABLE_QUEUE)


@pytest.mark.parametrize(
    "flags", [("--concurrency", "30"), pytest.param(("--processes", "2"), marks=pytest.mark.long)], ids=" ".join
)
def test_scenarios(cluster: Cluster, reeve: Reeve, tmp_path: Path, flags: tuple[str, ...]) -> None:
    worker = start_worker(cluster, QUEUE, *flags, module="durable_scenarios")
    tasks = [reeve.submit(one.handler, str(tmp_path / one.handler.name), queue=QUEUE) for one in SCENARIOS]
    for scenario, task in zip(SCENARIOS, tasks, strict=True):
        for number, signal in enumerate(scenario.signals):
            task.send_signal(*signal, id=str(number))
        if effect := scenario.cancels_after:
            path = tmp_path / scenario.handler.name
            eventually(lambda task=task: len(read_steps(cluster, task)) == 3, f"{path} sleeps after {effect}")
            task.cancel()
    for scenario, task in zip(SCENARIOS, tasks, strict=True):
        status, name = task.finished(WAIT), scenario.handler.name
        error = status.get("error", {})
        assert (error.get("code"), status.get("result")) == (scenario.error, scenario.result), (name, error)
        assert scenario.message in error.get("message", ""), name
        effects = ("--processes" in flags and scenario.effects_if_killed) or scenario.effects
        assert read_effects(tmp_path / name) == effects, name
        if scenario.steps is not None:
            assert {step["name"]: step["state"] for step in read_steps(cluster, task)} == scenario.steps, name
        if name == "writes":
            assert status["log"].splitlines() == WRITES_LOG
            assert read_text(task) == ["try", "2"]
    worker.terminate()
    assert worker.wait(60) == 0


def test_logs_a_failure_with_an_undo_once(cluster: Cluster, reeve: Reeve) -> None:
    queue = new_queue()
    worker = start_worker(cluster, queue)
    task = reeve.submit(app.sold_out, queue=queue)
    assert task.finished(WAIT)["error"]["code"] == "handler_failed"
    worker.terminate()
    assert worker.wait(60) == 0
    assert cluster.log.read_text().count(f"of task {task.id} (sold_out) failed") == 1


def read_text(task: Task[Any]) -> list[object]:
    events: list[Chunk[Any] | Reset] = list(task.stream("text"))
    return [event.value for event in events if isinstance(event, Chunk)]


@pytest.mark.long
@pytest.mark.usefixtures("stable")
def test_works_with_typescript(cluster: Cluster, reeve: Reeve) -> None:
    cluster.start_node_worker(APPS / "durable_handlers.mjs", app.NODE_QUEUE)
    assert reeve.submit("callsPython", app.STABLE_QUEUE, queue=app.NODE_QUEUE).result(WAIT) == [3, 6]
    twins = [reeve.submit(app.twin, queue=app.STABLE_QUEUE), reeve.submit("nodeTwin", queue=app.NODE_QUEUE)]
    assert [task.finished(WAIT)["error"]["code"] for task in twins] == ["step_failed"] * 2
    fields = ("name", "kind", "state", "value", "order", "undoable", "undoes", "failures", "signals")
    python, node = ([[step.get(name) for name in fields] for step in read_steps(cluster, task)] for task in twins)
    assert python == node
    assert len(python) >= 6


class Trap(http.server.ThreadingHTTPServer):
    """Relays a worker's requests to a console. It springs at the poll that brings the nth call or end of a try."""

    daemon_threads = True

    def __init__(self, console: Console, nth: int, when: str, spring: Callable[[], object]) -> None:
        super().__init__(("127.0.0.1", 0), _Relay)
        self.console, self.nth, self.when, self.spring = console, nth, when, spring
        self.seen: set[str] = set()
        self.lock = threading.Lock()
        self.sprung = threading.Event()
        self.url = console.url.replace(console.origin, f"http://127.0.0.1:{self.server_port}")
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def is_due(self, body: bytes) -> bool:
        with self.lock:
            before = len(self.seen)
            for task in json.loads(body).get("running", ()):
                exchange = task.get("exchange", {})
                self.seen.update(f"{call['do']} {call.get('name')}" for call in exchange.get("calls", ()))
                self.seen.update(one["id"] for one in exchange.get("tries", ()) if "end" in one)
            return before < self.nth <= len(self.seen)

    def handle_error(self, request: object, client_address: object) -> None:
        """Both sides get killed."""


class _Relay(http.server.BaseHTTPRequestHandler):
    disable_nagle_algorithm = True

    def do_POST(self) -> None:
        trap: Any = self.server
        body = self.rfile.read(int(self.headers["Content-Length"]))
        is_due = trap.is_due(body)
        if not (is_due and trap.when == "before"):
            connection = trap.console.connect()
            headers = {name: value for name, value in self.headers.items() if name.lower() != "host"}
            connection.request(self.command, self.path, body, headers)
            response = connection.getresponse()
            answer = response.read()
            connection.close()
            if not is_due:
                self.send_response(response.status)
                self.send_header("Content-Type", response.headers["Content-Type"])
                self.send_header("Content-Length", str(len(answer)))
                self.end_headers()
                self.wfile.write(answer)
                return
        trap.spring()
        trap.sprung.set()

    do_DELETE = do_POST

    def log_message(self, format: str, *args: object) -> None:
        pass


ORDER_EVENTS = 11
"""The eight calls of `order`, the ends of its two steps, and that of its undo."""


def run_order(reeve: Reeve, queue: str, path: Path, trap: Trap, on_submit: Callable[[Task[None]], object]) -> list[str]:
    """Checks what holds after any fault. Returns the effects that were repeated."""
    task = reeve.submit(app.order, str(path), queue=queue)
    on_submit(task)
    for bid in (1, 2, 3):
        task.send_signal("bid", bid, id=str(bid))
    error = task.finished(WAIT)["error"]
    assert (error["message"], error.get("undoFailed")) == ("ValueError: ('seat', [1, 2], 'ship')", None)
    assert trap.sprung.wait(60)
    trap.shutdown()
    counts = collections.Counter(read_effects(path))
    # A repetition has the same idempotency key, and so the same line.
    assert [line.split()[0] for line in counts] == ["seat", "ship", "pay", "undo"]
    return [line.split()[0] for line, count in counts.items() for _ in range(count - 1)]


@pytest.mark.long
@pytest.mark.timeout(600)
@pytest.mark.usefixtures("stable")
@pytest.mark.parametrize("when", ["before", "after"])
def test_killing_the_console_repeats_nothing(cluster: Cluster, reeve: Reeve, tmp_path: Path, when: str) -> None:
    consoles = [cluster.start_console()]

    def fail_over() -> None:
        consoles.pop(0).kill()
        trap.console = consoles[0]

    for nth in range(1, ORDER_EVENTS + 1):
        consoles.append(cluster.start_console())
        queue, trap = new_queue(), Trap(consoles[0], nth, when, fail_over)
        worker = start_worker(cluster, queue, url=trap.url)
        assert run_order(reeve, queue, tmp_path / str(nth), trap, lambda _: None) == [], nth
        worker.kill()
    consoles[0].kill()


@pytest.mark.long
@pytest.mark.timeout(600)
@pytest.mark.usefixtures("stable")
@pytest.mark.parametrize("when", ["before", "after"])
def test_killing_the_worker_repeats_only_an_unrecorded_step(
    cluster: Cluster, reeve: Reeve, tmp_path: Path, when: str
) -> None:
    def run(nth: int) -> list[str]:
        queue, tasks, recorded = new_queue(), list[Task[None]](), set[str]()

        def replace() -> None:
            workers[0].kill()
            steps = read_steps(cluster, eventually(lambda: tasks, "the task is submitted")[0])
            recorded.update("undo" if "undoes" in one else one["name"] for one in steps if one["state"] == "succeeded")
            workers.append(start_worker(cluster, queue))

        trap = Trap(cluster.console, nth, when, replace)
        workers = [start_worker(cluster, queue, "--lease", "6s", url=trap.url)]
        repeated = run_order(reeve, queue, tmp_path / str(nth), trap, tasks.append)
        workers[-1].kill()
        assert len(repeated) <= 1 and not {*recorded, "ship"} & set(repeated), (nth, repeated)
        return repeated

    with ThreadPoolExecutor(4) as pool:
        repeated = [name for names in pool.map(run, range(1, ORDER_EVENTS + 1)) for name in names]
    if when == "before":
        assert repeated == ["seat", "pay", "undo"]


@pytest.mark.long
@pytest.mark.parametrize("then", ["continue", "drain", "cancel"])
def test_hands_over_in_the_middle_of_a_step(cluster: Cluster, reeve: Reeve, tmp_path: Path, then: str) -> None:
    cluster.cli("keys", "set", "gate:main", "--limit", "1")
    console, queue, path = cluster.start_console(), new_queue(), tmp_path / "effects"
    worker = start_worker(cluster, queue, url=console.url)
    task = reeve.submit(app.gated, str(path), queue=queue)
    eventually(lambda: read_effects(path), "the step runs")
    console.kill()
    if then == "cancel":
        task.cancel()
    if then == "drain":
        worker.terminate()
        start_worker(cluster, queue)
    console.restart()
    if then == "cancel":
        eventually(Path(f"{path}.stopped").exists, "the step is asked to stop")
    Path(f"{path}.go").touch()
    if then == "cancel":
        assert task.finished(WAIT)["outcome"] == "cancelled"
    else:
        assert (task.result(WAIT), read_text(task)) == (["held", "next"], ["a", "b"])
    assert read_effects(path) == ["hold", "undo" if then == "cancel" else "next"]
    assert cluster.cli("tasks", "logs", task.id).count("has moved to another console") == 1
    worker.kill()
    console.kill()


@pytest.mark.long
@pytest.mark.usefixtures("stable")
def test_a_manual_retry_resumes(cluster: Cluster, reeve: Reeve, tmp_path: Path) -> None:
    task = reeve.submit(app.repairable, str(tmp_path / "effects"), queue=app.STABLE_QUEUE)
    assert task.finished(WAIT)["error"]["cause"]["name"] == "ZeroDivisionError"
    (tmp_path / "effects.go").touch()
    with pytest.raises(ReeveError) as refused:
        task.retry()
    error = refused.value
    assert (error.code, error.reason) == ("retry_refused", "work_in_place")
    assert [call["name"] for call in error.in_place or ()] == ["mail"]
    assert [call["name"] for call in task.retry(keep=True, dry_run=True)["kept"]][:1] == ["mail"]
    task.retry(keep=True)
    assert task.result(WAIT) == "pay"
    assert read_effects(tmp_path / "effects") == ["seat", "mail", "release", "seat", "pay"]


@pytest.mark.long
def test_a_deployment_keeps_branches_and_pins(cluster: Cluster, reeve: Reeve) -> None:
    queue = new_queue()
    old = start_worker(cluster, queue, REEVE_RELEASE="v1")
    begun, held = reeve.submit(app.evolves, queue=queue), reeve.submit(app.pinned, queue=queue)
    for task in (begun, held):
        eventually(lambda task=task: any(one["name"] == "go" for one in read_steps(cluster, task)), "it waits")
    old.terminate()
    assert old.wait(60) == 0
    new = start_worker(cluster, queue, REEVE_RELEASE="v2", CHANGED="1")
    later = reeve.submit(app.evolves, queue=queue)
    for task in (begun, later, held):
        task.send_signal("go")
    assert (begun.result(WAIT), later.result(WAIT)) == ("old", "new")
    old = start_worker(cluster, queue, REEVE_RELEASE="v1")
    assert held.result(WAIT) == "v1"
    old.kill()
    new.kill()


@pytest.mark.long
def test_a_crashed_process_is_undone(cluster: Cluster, reeve: Reeve, tmp_path: Path) -> None:
    queue = new_queue()
    worker = start_worker(cluster, queue, "--processes", "1")
    task = reeve.submit(app.crashes, str(tmp_path / "effects"), queue=queue)
    assert (task.finished(WAIT)["error"]["code"], read_effects(tmp_path / "effects")) == ("handler_exited", ["release"])
    worker.terminate()


@pytest.mark.long
@pytest.mark.parametrize(("rights", "child_queue"), [("work,submit", None), ("work", None), ("work,submit", "other")])
def test_a_child_needs_the_rights_of_the_key(
    cluster: Cluster, reeve: Reeve, rights: str, child_queue: str | None
) -> None:
    queue = new_queue()
    key = cluster.cli("token", "create", queue, "--may", rights, "--queue", queue).strip()
    # With one slot, which the parent has to lend to its children.
    worker = start_worker(cluster, queue, "--concurrency", "1", url=f"{cluster.console.origin}/#key={key}")
    status = reeve.submit(app.submits_to, child_queue or queue, queue=queue).finished(WAIT)
    if (rights, child_queue) == ("work,submit", None):
        assert status["result"] == ["ship"] * 3
    else:
        assert ('cannot access queue "other"' if child_queue else 'lacks the "submit" right') in status["error"][
            "message"
        ]
    worker.kill()


@pytest.mark.long
def test_a_replay_needs_no_poll_for_each_step(cluster: Cluster, reeve: Reeve) -> None:
    polls: list[bytes] = []

    class Counter(Trap):
        def is_due(self, body: bytes) -> bool:
            polls.append(body)
            return False

    queue, trap = new_queue(), Counter(cluster.console, 0, "never", lambda: None)
    worker = start_worker(cluster, queue, url=trap.url)
    assert reeve.submit(app.counts, 500, queue=queue).result(WAIT)[0] == 500
    replay_starts = max(at for at, body in enumerate(polls) if b'"waiting":[0]' in body)
    assert 500 < replay_starts > len(polls) - 10
    worker.kill()
    trap.shutdown()


@pytest.mark.long
def test_a_child_cannot_join_a_task_of_another_queue(cluster: Cluster, reeve: Reeve) -> None:
    queue = new_queue()
    key = cluster.cli("token", "create", queue, "--may", "work,submit", "--queue", queue).strip()
    worker = start_worker(cluster, queue, url=f"{cluster.console.origin}/#key={key}")
    reeve.submit(app.ship, "private", queue=new_queue(), unique=queue)
    error = reeve.submit(app.joins, queue, queue=queue).finished(WAIT)["error"]
    assert "cannot access the queue of that task" in error["message"]
    worker.kill()


@pytest.mark.long
@pytest.mark.usefixtures("stable")
def test_stores_large_results(cluster: Cluster, reeve: Reeve) -> None:
    cluster.start_history()
    assert reeve.submit(app.large, 5_000_000, queue=app.STABLE_QUEUE).result(WAIT) == "x" * 5_000_000


@pytest.mark.long
@pytest.mark.usefixtures("stable")
@pytest.mark.parametrize(
    ("breaks", "then", "reason"),
    [
        ("payload", "go", "could not read the payload"),
        ("payload", "cancel", "could not read the payload"),
        ("step", "go", "could not read the result of step 'seat'"),
        ("step", "cancel", "could not read the result of step 'seat'"),
        ("signal", "go", "could not read the signal of wait 'right'"),
        ("child", "go", "could not read the result of child 'ship'"),
        ("handler", "go", "handler"),
    ],
)
def test_a_task_waits_for_code_that_can_read_it(
    cluster: Cluster, reeve: Reeve, tmp_path: Path, breaks: str, then: str, reason: str
) -> None:
    queue, path = new_queue(), tmp_path / "effects"
    worker = start_worker(cluster, queue)
    task = reeve.submit("books", app.Booking(str(path)), queue=queue)  # pyright: ignore[reportCallIssue]
    task.send_signal("wrong", 1)
    task.send_signal("right", "yes")
    eventually(lambda: any(one["name"] == "go" for one in read_steps(cluster, task)), "it waits")
    token = read_steps(cluster, task)[0]["value"]
    worker.terminate()
    assert worker.wait(60) == 0
    worker = start_worker(cluster, queue, BREAKS=breaks)
    task.cancel() if then == "cancel" else task.send_signal("go")
    eventually(lambda: reason in task.describe().get("reason", {}).get("message", ""), f"the reason has {reason!r}")
    worker.terminate()
    assert (worker.wait(60), read_effects(path)) == (0, [])
    worker = start_worker(cluster, queue)
    error = task.finished(WAIT)["error"]
    assert error["code"] == "cancelled" if then == "cancel" else error["message"] == f"ValueError: {token}"
    assert read_effects(path) == [token]
    worker.kill()


@pytest.mark.long
def test_the_release_check_leaves_python_tasks_unchecked(cluster: Cluster, reeve: Reeve) -> None:
    queue = new_queue()
    worker = start_worker(cluster, queue)
    task = reeve.submit(app.evolves, queue=queue)
    eventually(lambda: any(one["name"] == "go" for one in read_steps(cluster, task)), "it waits")
    worker.terminate()
    assert worker.wait(60) == 0
    report = cluster.cli("check-release", str(APPS / "durable_handlers.mjs"), "--queues", queue, "--json")
    ((group,),) = (one["groups"] for one in json.loads(report)["handlers"])
    assert (group["severity"], "not checked" in group["message"]) == ("note", True)


NGINX = """
daemon off; master_process off; pid nginx.pid; error_log stderr; events {{}}
http {{
  access_log off; client_body_temp_path body; proxy_temp_path proxy;
  upstream reeve {{ server 127.0.0.1:{}; server 127.0.0.1:{}; }}
  server {{ listen 127.0.0.1:{}; location / {{ proxy_pass http://reeve; proxy_set_header Host $http_host; }} }}
}}
"""


@pytest.mark.long
@pytest.mark.timeout(300)
@pytest.mark.skipif(shutil.which("nginx") is None, reason="requires nginx")
def test_works_behind_a_round_robin_proxy(cluster: Cluster, reeve: Reeve, tmp_path: Path) -> None:
    consoles, port, queue = [cluster.start_console(), cluster.start_console()], find_free_port(), new_queue()
    (tmp_path / "nginx.conf").write_text(NGINX.format(*(one.port for one in consoles), port))
    proxy = cluster.spawn("nginx", "-p", str(tmp_path), "-c", "nginx.conf", "-e", "stderr")
    worker = start_worker(cluster, queue, "--concurrency", "201", url=f"http://127.0.0.1:{port}/#key={cluster.key}")
    long = reeve.submit(app.climbs, 900, queue=queue)
    tasks = [reeve.submit(app.climbs, 20, queue=queue) for _ in range(200)]
    assert [task.result(WAIT) for task in tasks] == [20] * 200
    eventually(lambda: len(read_steps(cluster, long)) > 700, "its calls exceed one poll")
    consoles[0].restart()
    consoles[1].kill()
    assert long.result("120s") == 900
    for process in (worker, proxy, consoles[0]):
        process.kill()


@pytest.mark.long
@pytest.mark.parametrize("how", ["gil", "thread"])
def test_kills_a_hung_step_and_undo(cluster: Cluster, reeve: Reeve, tmp_path: Path, how: str) -> None:
    queue, path = new_queue(), tmp_path / "effects"
    worker = start_worker(cluster, queue, "--processes", "1")
    task = reeve.submit(app.hangs, (str(path), how), queue=queue)
    assert "No route" in task.finished(WAIT)["error"]["message"]
    assert sorted(read_effects(path)) == ["beside 1", "hang 1", "hang 2", "undo 1", "undo 2"]
    failures = {step["name"]: step.get("failures", 0) for step in read_steps(cluster, task)}
    assert (failures["hang"], failures["beside"]) == (1, 0)
    worker.kill()


@pytest.mark.long
def test_a_blocked_loop_uses_up_no_further_try(cluster: Cluster, reeve: Reeve, tmp_path: Path) -> None:
    queue, path = new_queue(), tmp_path / "effects"
    worker = start_worker(cluster, queue)
    reeve.submit(app.blocks_loop, str(path), queue=queue).result(WAIT)
    assert read_effects(path) == ["block 1", "block 2"]
    worker.kill()


@pytest.mark.long
@pytest.mark.parametrize("is_in_step", [True, False])
def test_cancels_a_hung_handler(cluster: Cluster, reeve: Reeve, tmp_path: Path, is_in_step: bool) -> None:
    queue, path = new_queue(), tmp_path / "effects"
    worker = start_worker(cluster, queue, "--processes", "1")
    task = reeve.submit(app.hangs_until_cancelled, (str(path), is_in_step), queue=queue)
    eventually(path.exists, "the handler hangs")
    task.cancel()
    assert task.finished("30s")["error"]["code"] == "cancelled"
    assert read_effects(path) == ["hang", "undo"]
    worker.kill()


@pytest.mark.long
def test_a_cancellation_waits_for_the_thread_of_a_step(cluster: Cluster, reeve: Reeve, tmp_path: Path) -> None:
    queue, path = new_queue(), tmp_path / "effects"
    worker = start_worker(cluster, queue)
    task = reeve.submit(app.outlasts_cancellation, str(path), queue=queue)
    eventually(path.exists, "the step runs")
    task.cancel()
    assert task.finished(WAIT)["outcome"] == "cancelled"
    assert read_effects(path) == ["begin", "charge", "refund charge"]
    worker.kill()


@pytest.mark.long
def test_a_drain_hands_back_a_hung_step(cluster: Cluster, reeve: Reeve, tmp_path: Path) -> None:
    queue, path = new_queue(), tmp_path / "effects"
    worker = start_worker(cluster, queue, "--processes", "1")
    task = reeve.submit(app.hangs, (str(path), "gil"), queue=queue)
    eventually(path.exists, "the step hangs")
    worker.terminate()
    assert worker.wait(60) == 0
    worker = start_worker(cluster, queue, "--processes", "1")
    task.finished(WAIT)
    assert sorted(read_effects(path)) == ["beside 1", "hang 1", "hang 2", "undo 1", "undo 2"]
    worker.kill()


@pytest.mark.long
def test_a_step_that_a_drain_has_stopped_is_undone(cluster: Cluster, reeve: Reeve, tmp_path: Path) -> None:
    queue, path = new_queue(), tmp_path / "effects"
    worker = start_worker(cluster, queue, "--drain", "1ms")
    task = reeve.submit(app.outlasts_drain, str(path), queue=queue)
    eventually(path.exists, "the step runs")
    worker.terminate()
    assert worker.wait(60) == 0
    assert [step["state"] for step in read_steps(cluster, task)] == ["pending"]
    task.cancel()
    worker = start_worker(cluster, queue)
    task.finished(WAIT)
    assert read_effects(path) == ["pay", "refund"]
    worker.kill()


@pytest.mark.long
def test_a_drain_abandons_the_thread_of_a_coroutine_step(cluster: Cluster, reeve: Reeve, tmp_path: Path) -> None:
    queue, path = new_queue(), tmp_path / "effects"
    worker = start_worker(cluster, queue, "--drain", "1ms")
    reeve.submit(app.offloads_beyond_drain, str(path), queue=queue)
    eventually(path.exists, "the step runs")
    start = cluster.log.stat().st_size
    worker.terminate()
    assert worker.wait(60) == 0
    assert read_effects(path) == ["pay", "exit"]
    assert b"Task was destroyed" not in cluster.log.read_bytes()[start:]
