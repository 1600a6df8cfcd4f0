"""The worker against a fake console."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import os
import random
import re
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Generator, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest

import reeve_tasks
from reeve_tasks import Context, ReeveError, RetryAfter, Worker, handler
from reeve_tasks._encryption.keyring import Keyring
from reeve_tasks._running import event_loop
from reeve_tasks._worker import attempt, attempts, command, live_log, processes

from .apps import worker_handlers
from .support.cluster import eventually
from .support.memory_console import INLINE_BYTES_MAX, WAIT_SECONDS, Json, MemoryConsole, Refusal


@contextlib.contextmanager
def working(console: MemoryConsole, /, *more: Any, **options: Any) -> Generator[tuple[Worker, Future[None]]]:
    options.setdefault("console", console.url)
    worker = Worker([worker_handlers, *more], **options)
    with ThreadPoolExecutor(1) as thread:
        ended = thread.submit(worker.run)
        try:
            yield worker, ended
        finally:
            worker.drain(0)
    ended.result()


@pytest.fixture
def console() -> Iterator[MemoryConsole]:
    with contextlib.closing(MemoryConsole()) as started:
        yield started


@pytest.fixture(scope="module", params=[{"concurrency": 3}, {"processes": 3}], ids=["threads", "processes"])
def served(request: pytest.FixtureRequest) -> Iterator[MemoryConsole]:
    """A console with a worker, in each of its modes."""
    with contextlib.closing(MemoryConsole()) as started, working(started, **request.param):
        yield started


@pytest.fixture
def short_grace(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(attempt, "STOP_SECONDS", 0.0)


def is_alive(pid: int) -> bool:
    state = subprocess.run(["ps", "-o", "stat=", "-p", str(pid)], capture_output=True, text=True).stdout.strip()
    return state != "" and not state.startswith("Z")


def test_a_payload_and_a_result_follow_their_annotations(served: MemoryConsole) -> None:
    assert served.run("double", {"cents": 2})["result"] == {"cents": 4, "note": ""}
    invalid = served.run("double", {"cents": "two"})
    assert (invalid["error"]["code"], invalid["again"]) == ("payload_invalid", "never")
    assert "cents" in invalid["error"]["message"]


def test_the_context_describes_the_attempt(served: MemoryConsole) -> None:
    tick = {"name": "nightly", "at": 86_400_000, "lateMs": 1, "missed": 2, "reason": "tick"}
    fields = {"attempt": 2, "retriesLeft": 1, "tags": {"a": "b"}, "schedule": tick, "saved": [1]}
    trace, shard = {"traceparent": "00-1", "as": "child"}, {"index": 1, "count": 4}
    outcome = served.run("describe", trace=trace, shard=shard, **fields)
    assert outcome["result"] == {
        "task_id": outcome["taskId"],
        "fence": outcome["fence"],
        "handler": "describe",
        "queue": "default",
        "worker_id": "w1",
        "attempt": 2,
        "retries_left": 1,
        "deferrals": 0,
        "tags": {"a": "b"},
        "saved": [1],
        "submitted_at": {"$reeve": "Date", "value": "1970-01-01T00:00:00.000Z"},
        "shard": shard,
        "trace": {"traceparent": "00-1"},
        "schedule": {
            "name": "nightly",
            "at": {"$reeve": "Date", "value": "1970-01-02T00:00:00.000Z"},
            "previous_at": None,
            "missed": 2,
            "reason": "tick",
        },
    }


@pytest.mark.parametrize(
    ("how", "code", "retry"),
    [
        ("final", None, {"again": "never"}),
        ("later", None, {"again": "later", "tryAfterMs": 1500, "holdKey": "api"}),
        ("header", None, {"retryAfter": "30"}),
        ("exit", None, {}),
        ("type", "result_invalid", {"again": "never"}),
        ("boolean", "result_invalid", {"again": "never"}),
    ],
)
def test_an_exception_decides_about_the_retry(served: MemoryConsole, how: str, code: str | None, retry: Json) -> None:
    outcome = served.run("fail", how)
    assert outcome["error"].get("code") == code
    assert {key: value for key, value in outcome.items() if key not in ("taskId", "fence", "error")} == retry


def test_a_failure_has_its_cause_and_a_traceback_from_the_handler_on(served: MemoryConsole) -> None:
    error = served.run("fail", "cause")["error"]
    assert (error["message"], error["cause"]) == ("KeyError: 'card'", {"name": "OSError", "message": "refused"})
    assert 'raise KeyError("card")' in error["stack"]
    assert "execute.py" not in error["stack"]


def test_logging_reaches_the_log_of_its_own_task(served: MemoryConsole) -> None:
    with served.changing():
        tasks = {name: served.add("chat", name) for name in "abc"}
    for name, task in tasks.items():
        lines = [*(f"INFO shop: {name} {line}" for line in range(3)), f"WARNING shop: {name} in a thread"]
        assert served.outcome(task)["log"].splitlines() == [*lines, f"{name} ends"]


def test_a_long_log_arrives_whole(served: MemoryConsole) -> None:
    task = served.add("flood")
    served.outcome(task)
    assert served.output[task].decode() == "".join(f"line {line} {'x' * 100}\n" for line in range(1_000))


def test_a_running_task_s_log_arrives_and_follows_a_change_of_console(console: MemoryConsole, tmp_path: Path) -> None:
    with working(console):
        task = console.add("gated", str(tmp_path / "gate"))
        console.until(lambda: console.output.get(task) == b"INFO shop: waiting\n")
        with console.changing():
            console.output, console.output_id = {}, "second"
        console.until(lambda: console.output.get(task) == b"INFO shop: waiting\n")
        (tmp_path / "gate").touch()
        assert "output" in console.outcome(task)
        assert console.output[task] == b"INFO shop: waiting\n"


def test_a_log_that_a_proxy_refuses_does_not_fail_its_task(console: MemoryConsole) -> None:
    @handler
    def wordy(_: None, context: Context) -> int:
        for _line in range(100):
            context.log("x" * 1_000)
        return 1

    def refuse(_: str, body: Json) -> None:
        if len(str(body)) > 20_000:
            raise Refusal(413)

    console.intercept = refuse
    with working(console, wordy):
        assert console.run("wordy")["result"] == 1


@pytest.mark.parametrize("seed", range(20))
def test_a_live_log_gives_each_byte_one_offset(seed: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(live_log, "UNSENT_BYTES_MAX", 300 if seed % 2 else 100_000)
    monkeypatch.setattr(live_log, "KEPT_BYTES", 50)
    chance, log, written, received = random.Random(seed), live_log.LiveLog(), "", b""
    for turn in itertools.count():
        if turn < 100:
            written += (text := "".join(chance.choices("aé😀", k=chance.randrange(60))))
            log.add(text)
        elif log.due_bytes == 0:
            break
        offset, piece = log.take(chance.randrange(200))
        assert offset <= len(received)
        assert piece.startswith(received[offset : offset + len(piece)])
        received += piece.decode().encode()[len(received) - offset :]
        if chance.random() < 0.7:
            log.acknowledge(offset + len(piece))
        if turn < 100 and chance.random() < 0.1:
            log.rewind()
    rest = written.encode()
    for kept, dropped in re.findall(rb"([^\n]*)(?:\n\S+ (\d+) bytes dropped\n)?", received):
        assert rest.startswith(kept)
        rest = rest[len(kept) + int(dropped or 0) :]
    assert rest == b""


def test_a_long_log_keeps_its_end(served: MemoryConsole) -> None:
    log = served.run("flood")["log"]
    assert len(log) == attempt.LOG_LENGTH_MAX
    assert log.splitlines()[-1].startswith("line 999 ")


@pytest.mark.parametrize("name", ["produce", "produce_async"])
@pytest.mark.parametrize("size", [5, INLINE_BYTES_MAX * 2])
def test_chunks_state_and_values_arrive_in_order(served: MemoryConsole, name: str, size: int) -> None:
    outcome = served.run(name, size)
    result = outcome["result"] if size == 5 else served.blobs[outcome["resultReference"]]
    assert (result, served.saves[outcome["taskId"]]) == ("r" * size, "s" * size)
    writes = served.writes[outcome["taskId"]]
    assert list(writes) == list(range(len(writes)))
    assert [int(write["value"]) for write in writes.values() if "stream" in write] == list(range(40))
    assert [write["value"] for write in writes.values() if "stream" not in write][-1] == 39


def test_large_inputs_are_downloaded(served: MemoryConsole) -> None:
    served.blobs.update(order={"cents": 4}, state="page 7")
    assert served.run("double", payloadReference="order")["result"]["cents"] == 8
    assert served.run("describe", savedReference="state")["result"]["saved"] == "page 7"


def test_a_coroutine_is_cancelled_and_cannot_save(served: MemoryConsole) -> None:
    task = served.add("patient")
    served.progress(task)
    served.stop(task, "timed_out")
    assert served.outcome(task)["log"] == "INFO shop: waiting\nINFO shop: timed_out\n"
    assert task not in served.saves


def test_the_registration_has_the_options_and_the_defaults(console: MemoryConsole) -> None:
    with working(console, queues="a, b", labels={"zone": "eu"}, release="v2", concurrency=7):
        console.until(lambda: console.bodies("turn"))
    (registration,) = console.bodies("workers")
    assert registration["defaults"] == {"double": {"retries": 2, "timeoutMs": 300_000}, "describe": {"retries": 2}}
    assert (registration["queues"], registration["slots"]) == (["a", "b"], 7)
    assert registration["labels"] == {"zone": "eu", "release": "v2"}


@pytest.mark.usefixtures("short_grace")
def test_a_thread_that_ignores_its_stop_is_reported_and_keeps_its_slot(console: MemoryConsole, tmp_path: Path) -> None:
    with working(console, concurrency=1):
        stuck = console.add("gated", str(tmp_path / "gate"))
        console.progress(stuck)
        console.stop(stuck, "timed_out")
        following = console.add("echo", 1)
        assert console.outcome(stuck)["log"] == "INFO shop: waiting\n"
        polls = len(console.bodies("turn"))
        console.until(lambda: len(console.bodies("turn")) > polls + 1)
        assert (list(console.running), following in console.finished) == ([stuck], False)
        (tmp_path / "gate").touch()
        assert console.outcome(following)["result"] == 1
        assert "result" not in console.finished[stuck]


@pytest.mark.usefixtures("short_grace")
@pytest.mark.parametrize("name", ["in_thread", "in_coroutine", "wrapped"])
def test_a_thread_that_ignores_its_stop_keeps_the_limits_of_its_task(console: MemoryConsole, name: str) -> None:
    started, released = threading.Event(), threading.Event()

    def block() -> None:
        started.set()
        released.wait(WAIT_SECONDS)

    @handler
    async def in_coroutine() -> None:
        await asyncio.to_thread(block)

    wrapped = handler(name="wrapped")(lambda: in_coroutine())

    with working(console, handler(name="in_thread")(block), in_coroutine, wrapped, concurrency=2):
        stuck = console.add(name, None, holdsLimits=True)
        assert started.wait(WAIT_SECONDS)
        console.stop(stuck, "timed_out")
        for value in range(3):
            assert console.run("echo", value)["result"] == value
        assert stuck not in console.finished
        released.set()
        assert "result" not in console.outcome(stuck)


def test_a_parent_whose_wait_is_over_resumes_in_the_next_free_slot() -> None:
    held = attempts.Attempts(slots=1, blocked_max=1, upload=Mock())
    parent, other = (
        attempt.Attempt({"taskId": name, "fence": 1}, lambda: None, Keyring(None)) for name in ("parent", "other")
    )
    control = Mock()
    held.add(parent)
    parent.start(lambda: control)
    parent.post({"type": "calls", "calls": [{"id": 1, "do": "result"}], "blocks": True})
    poll = held.build_poll(is_bare=False, inline_bytes_max=1_000)
    assert poll.free == 1
    held.add(other)
    other.start(Mock)
    parent.answer_calls(poll.calls[parent], {"answers": [{"id": 1}]})
    held.build_poll(is_bare=False, inline_bytes_max=1_000)
    control.deliver.assert_not_called()
    other.finish(b"null")
    assert held.build_poll(is_bare=False, inline_bytes_max=1_000).free == 0
    control.deliver.assert_called_once_with({"type": "answer", "id": 1})


def test_a_blocked_event_loop_is_reported_with_its_stack(
    console: MemoryConsole, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(event_loop, "STALL_SECONDS", 0.05)
    monkeypatch.setattr(event_loop, "STALL_REPORT_SECONDS", 0)
    reported = threading.Event()

    def see(_: object, text: str) -> None:
        if "reported.wait" in text:
            reported.set()

    monkeypatch.setattr(attempt.Attempt, "log", see)

    @handler
    async def block() -> bool:
        polls = len(console.bodies("turn"))
        console.until(lambda: len(console.bodies("turn")) > polls + 1)
        return reported.wait(WAIT_SECONDS)

    with working(console, block):
        assert console.run("block")["result"] is True


def test_a_def_handler_may_return_a_coroutine(console: MemoryConsole) -> None:
    @handler
    def wrapped(payload: int, context: Context) -> Any:
        return worker_handlers.chat(str(payload), context)

    with working(console, wrapped):
        assert console.run("wrapped", 1)["log"].startswith("INFO shop: 1 0\n")


def test_a_save_returns_only_when_it_is_stored(console: MemoryConsole, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(attempts, "RESEND_SECONDS", 0)
    with working(console):
        with console.changing():
            task = console.add("produce", 5)
            console.unstored.add(task)
        console.until(lambda: sum("save" in one for poll in console.bodies("turn") for one in poll["running"]) > 2)
        assert not any(poll["finished"] for poll in console.bodies("turn"))
        console.unstored.clear()
        assert console.outcome(task)["result"] == "rrrrr"


def test_a_value_that_a_proxy_refuses_fails_only_its_task(console: MemoryConsole) -> None:
    def limit(_: str, body: Json) -> None:
        if len(str(body)) > 20_000:
            raise Refusal(413)

    console.intercept = limit
    with console.changing():
        tasks = [console.add("echo", "x" * size) for size in (9_000, 30_000, 9_000, 9_000, 200_000)]
    with working(console):
        errors = [console.outcome(task).get("error", {}).get("code") for task in tasks]
    assert errors == [None, "result_invalid", None, None, "result_invalid"]
    assert len(console.bodies("workers")) == 1


@pytest.mark.parametrize("refusal", [Refusal(0), Refusal(502), Refusal(302), Refusal(503, "unreachable")])
def test_it_fails_over_without_stopping_its_tasks(console: MemoryConsole, refusal: Refusal, tmp_path: Path) -> None:
    def refuse(_route: str, _body: Json) -> None:
        raise refusal

    with contextlib.closing(MemoryConsole()) as other, working(console, console=[console.origin, other.url]):
        task = console.add("gated", str(tmp_path / "gate"))
        console.progress(task)
        console.intercept = refuse
        other.progress(task)
        (tmp_path / "gate").touch()
        assert other.outcome(task)["result"] == 1
        assert other.bodies("workers") == []


@pytest.mark.parametrize("refusal", [Refusal(410, "worker_gone"), Refusal(503, "unreachable")])
def test_a_lost_lease_stops_the_tasks_and_reports_nothing(console: MemoryConsole, refusal: Refusal) -> None:
    def refuse(route: str, _: Json) -> None:
        if route == "turn" and len(console.bodies("workers")) == 1:
            raise refusal

    began, ended = threading.Event(), Future[object]()

    @handler
    def waiting(_: None, context: Context) -> None:
        began.set()
        context.stopped.wait()
        with pytest.raises(ReeveError) as caught:
            context.save(1)
        ended.set_result((context.stop_reason, caught.value.code))

    with working(console, waiting):
        task = console.add("waiting")
        began.wait(WAIT_SECONDS)
        with console.changing():
            console.lease_ms, polls = 300, len(console.bodies("turn"))
        console.until(lambda: len(console.bodies("turn")) > polls + 1 or len(console.bodies("workers")) > 1)
        console.intercept, console.lease_ms = refuse, 30_000
        assert ended.result(WAIT_SECONDS) == ("taken", "attempt_over")
        assert console.run("describe")["result"]["worker_id"] != "w1"
        assert task not in console.finished


def test_a_drain_finishes_running_tasks_and_takes_no_others(console: MemoryConsole, tmp_path: Path) -> None:
    with working(console) as (worker, ended):
        task = console.add("gated", str(tmp_path / "gate"))
        console.progress(task)
        worker.drain()
        console.until(lambda: console.bodies("turn")[-1].get("phase") == "draining")
        console.add("echo")
        (tmp_path / "gate").touch()
        ended.result(WAIT_SECONDS)
    assert {task: one["result"] for task, one in console.finished.items()} == {task: 1}
    assert console.requests[-1][0] == "leave"


def test_a_drain_finishes_at_most_once_tasks_after_its_timeout(console: MemoryConsole, tmp_path: Path) -> None:
    with working(console, drain_timeout=0) as (worker, ended):
        once, repeatable = console.add("gated", str(tmp_path / "gate"), once=True), console.add("patient")
        for task in (once, repeatable):
            console.progress(task)
        worker.drain()
        console.until(lambda: repeatable in console.finished)
        (tmp_path / "gate").touch()
        ended.result(WAIT_SECONDS)
    assert (console.finished[once].get("result"), console.finished[repeatable].get("returned")) == (1, True)


def test_a_drain_stops_an_at_most_once_task_that_waits_for_another_task(
    console: MemoryConsole, monkeypatch: pytest.MonkeyPatch
) -> None:
    with working(console, drain_timeout=0) as (worker, ended):
        task = console.add("patient", once=True)
        console.progress(task)
        monkeypatch.setattr("reeve_tasks._worker.attempt.Attempt.is_blocked", True)
        worker.drain()
        ended.result(WAIT_SECONDS)
    assert task not in console.finished


def test_the_end_of_a_drain_hands_back_all_but_at_most_once_tasks(console: MemoryConsole) -> None:
    with working(console):
        tasks = [console.add("patient"), console.add("patient", once=True)]
        for task in tasks:
            console.progress(task)
    assert {task: one.get("returned") for task, one in console.finished.items()} == {tasks[0]: True}
    assert console.saves == {}


def test_a_retry_after_at_the_end_of_a_drain_defers_its_task(console: MemoryConsole) -> None:
    @handler
    def limited(use_retry: bool, context: Context) -> None:
        context.progress(0.5)
        context.stopped.wait()
        raise RetryAfter(60, key="bank", use_retry=use_retry)

    with working(console, limited):
        tasks = [console.add("limited", False), console.add("limited", True), console.add("limited", False, once=True)]
        for task in tasks:
            console.progress(task)
    fields = ("returned", "again", "tryAfterMs", "holdKey")
    reported = {task: [one.get(field) for field in fields] for task, one in console.finished.items()}
    assert reported == {task: [None, "later", 60_000, "bank"] for task in tasks[:2]}


def test_run_async_uses_the_current_loop_and_drains_when_cancelled(console: MemoryConsole) -> None:
    async def main() -> None:
        began, gate = asyncio.Event(), asyncio.Event()

        @handler
        async def wait() -> str:
            began.set()
            await gate.wait()
            return "done"

        running = asyncio.create_task(Worker(wait, console=console.url).run_async())
        task = console.add("wait")
        await began.wait()
        running.cancel()
        await asyncio.to_thread(console.until, lambda: "phase" in console.bodies("turn")[-1])
        gate.set()
        with pytest.raises(asyncio.CancelledError):
            await running
        assert console.finished[task]["result"] == "done"

    asyncio.run(main())


def test_a_process_is_killed_or_crashes_alone(
    console: MemoryConsole, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(processes, "KILL_SECONDS", 0)
    with working(console, processes=2):
        innocent, hog = console.add("gated", str(tmp_path / "gate")), console.add("hog")
        pids = [int(pid) for pid in console.progress(hog).split()]
        console.stop(hog, "timed_out")
        assert console.outcome(hog)["log"] == "INFO shop: hogging\n"
        eventually(lambda: not any(map(is_alive, pids)), "the handler and its subprocess are gone")
        crashed = console.run("crash")
        assert (crashed["error"]["code"], crashed["log"]) == ("handler_exited", "INFO shop: last words\n")
        assert "again" not in crashed
        (tmp_path / "gate").touch()
        assert console.outcome(innocent)["result"] == 1


@contextlib.contextmanager
def command_running(console: MemoryConsole, *words: str) -> Generator[subprocess.Popen[bytes]]:
    env = {**os.environ, "REEVE_CONSOLE": console.url, "PYTHONPATH": str(Path(reeve_tasks.__file__).parents[1])}
    argv = [sys.executable, "-m", "reeve_tasks", "worker", "worker_handlers.py", *words]
    with subprocess.Popen(argv, cwd=Path(worker_handlers.__file__).parent, env=env) as process:
        try:
            yield process
        finally:
            process.kill()


@pytest.mark.skipif(sys.platform != "linux", reason="elsewhere, a process ends when it releases the GIL")
def test_processes_do_not_outlive_a_killed_worker(console: MemoryConsole) -> None:
    with command_running(console, "--processes", "1") as process:
        pids = [int(pid) for pid in console.progress(console.add("hog")).split()]
        process.kill()
        eventually(lambda: not any(map(is_alive, pids)), "the handler and its subprocess are gone")


def test_a_process_with_a_leftover_thread_is_replaced(console: MemoryConsole, tmp_path: Path) -> None:
    with working(console, processes=1):
        task = console.add("offloading", str(tmp_path / "gate"))
        pid = int(console.progress(task))
        console.stop(task, "taken")
        eventually(lambda: not is_alive(pid), "the process is gone")
        assert console.run("echo", 1)["result"] == 1


@pytest.mark.long
def test_processes_end_with_the_lease_of_a_frozen_worker(console: MemoryConsole) -> None:
    console.lease_ms = 3_000
    with command_running(console, "--processes", "1") as process:
        pids = [int(pid) for pid in console.progress(console.add("hog")).split()]
        renewed = time.monotonic() + 5
        console.until(lambda: time.monotonic() > renewed)
        assert all(map(is_alive, pids))
        process.send_signal(signal.SIGSTOP)
        eventually(lambda: not any(map(is_alive, pids)), "the handler and its subprocess are gone")
        process.send_signal(signal.SIGCONT)
        assert console.run("echo", 1)["result"] == 1


def test_a_signal_drains_and_a_second_hands_back(console: MemoryConsole) -> None:
    with command_running(console, "--processes", "1", "--drain", "1h") as process:
        task = console.add("patient")
        # As a service manager does.
        for pid in (int(console.progress(task)), process.pid):
            os.kill(pid, signal.SIGTERM)
        console.until(lambda: "phase" in console.bodies("turn")[-1])
        assert list(console.running) == [task]
        process.send_signal(signal.SIGINT)
        assert process.wait(WAIT_SECONDS) == 0
    assert console.finished[task]["returned"] is True
    assert "draining" in console.finished[task]["log"]


@pytest.mark.parametrize(
    ("words", "exit_code", "message"),
    [
        (["no.such"], 2, "Cannot find the module 'no.such'"),
        (["json"], 2, "exports no handlers"),
        ([f"{worker_handlers.__name__}:doubel"], 2, "Did you mean 'double'?"),
        ([worker_handlers.__name__, "--concurrency", "0"], 2, "Invalid concurrency 0"),
        ([worker_handlers.__name__, "--concurrency", "9", "--processes", "2"], 2, "cannot be combined"),
        ([worker_handlers.__name__, "--lease", "1h"], 2, "4 to 40 seconds"),
        ([worker_handlers.__name__], 1, "Cannot register the worker"),
    ],
)
def test_the_command_explains_why_it_cannot_start(
    console: MemoryConsole, capsys: pytest.CaptureFixture[str], words: list[str], exit_code: int, message: str
) -> None:
    def refuse(_route: str, _body: Json) -> None:
        raise Refusal(403, "not_allowed")

    console.intercept = refuse
    assert command.main(["worker", *words, "--console", console.url]) == exit_code
    assert message in capsys.readouterr().err


@pytest.mark.parametrize(
    ("path", "message"),
    [
        ("release/shop/jobs.py", "The module 'shop.jobs' exports no handlers"),
        ("current/shop/jobs.py", "The module 'shop.jobs' exports no handlers"),
        ("current/shop/linked.py", "The module 'shop.linked' exports no handlers"),
        ("current/shop/jobs.py:resize", "The module 'shop.jobs' has no handler 'resize'"),
        ("shortcut/jobs.py", "The module 'shop.jobs' exports no handlers"),
        ("outside.py", "is outside the working directory"),
    ],
)
def test_the_command_imports_an_absolute_path_below_the_working_directory(
    console: MemoryConsole, tmp_path: Path, path: str, message: str
) -> None:
    package = tmp_path / "release" / "shop"
    package.mkdir(parents=True)
    (package / "jobs.py").touch()
    (tmp_path / "outside.py").touch()
    (package / "linked.py").symlink_to(tmp_path / "outside.py")
    (tmp_path / "current").symlink_to(package.parent)
    (tmp_path / "shortcut").symlink_to(package)
    words = [sys.executable, "-m", "reeve_tasks", "worker", str(tmp_path / path), "--console", console.url]
    ended = subprocess.run(words, cwd=tmp_path / "current", capture_output=True, text=True, timeout=WAIT_SECONDS)
    assert ended.returncode == 2
    assert message in ended.stderr


def test_handlers_that_cannot_run_are_refused(console: MemoryConsole) -> None:
    @handler(name="echo")
    def twin() -> None: ...

    @handler
    def lines() -> Any:
        yield 1

    cases: list[tuple[Any, Json, str]] = [
        ([worker_handlers, twin], {}, "Two handlers are named 'echo'"),
        ([lines], {}, "is a generator"),
        ([twin], {"processes": 1}, "top level of a module"),
    ]
    for handlers, options, message in cases:
        with pytest.raises(ReeveError, match=message):
            Worker(handlers, console=console.url, **options)


@pytest.mark.parametrize("relation", ["child", "link"])
def test_an_attempt_has_a_span(console: MemoryConsole, relation: str, monkeypatch: pytest.MonkeyPatch) -> None:
    trace: Any = pytest.importorskip("opentelemetry.trace")
    sdk: Any = pytest.importorskip("opentelemetry.sdk.trace")
    monkeypatch.setattr(trace, "get_tracer", sdk.TracerProvider().get_tracer)
    spans: list[Any] = []

    @handler
    async def traced() -> None:
        spans.append(trace.get_current_span())
        raise ValueError("no")

    context = {"traceparent": f"00-{7:032x}-{9:016x}-01", **({"as": "child"} if relation == "child" else {})}
    with working(console, traced):
        task = console.run("traced", trace=context)["taskId"]
    (span,) = spans
    related = span.links[0].context
    assert (span.parent == related, span.attributes["messaging.system.name"]) == (relation == "child", "reeve")
    assert (related.trace_id, related.span_id, span.context.trace_id == 7) == (7, 9, relation == "child")
    assert (span.name, span.attributes["messaging.message.id"], span.status.is_ok) == ("run default", task, False)
    assert span.end_time is not None
