"""What the worker tells the console about the calls of a handler."""

from __future__ import annotations

import asyncio
import builtins
import contextlib
import functools
import queue
import subprocess
import sys
import threading
from collections.abc import Awaitable, Callable
from decimal import Decimal
from types import SimpleNamespace
from typing import Any

import pytest

from reeve_tasks import RetryAfter
from reeve_tasks._calls.exchange import OPEN_BYTES_MAX, Exchange
from reeve_tasks._durable import tries
from reeve_tasks._durable.ends import describe_handler_error
from reeve_tasks._durable.results import find_result_type
from reeve_tasks._durable.tries import Try, Work
from reeve_tasks._encryption.keyring import Keyring
from reeve_tasks._running.event_loop import HandlerLoop
from reeve_tasks._running.outcome import to_stopped
from reeve_tasks._running.run import Run
from reeve_tasks._running.threads import TrackingExecutor
from reeve_tasks._worker.attempt import Attempt

ROOM = 1_000_000
REQUEST = {"id": "1 pay", "idempotencyKey": "key", "attempt": 1}


def poll(
    exchange: Exchange, answer: dict[str, Any] | None = None, room: int = ROOM
) -> tuple[Any, list[dict[str, Any]]]:
    report = exchange.report(room)
    return report, exchange.answered(report, answer)


def test_exchange_gives_the_next_console_all_calls_and_a_held_result() -> None:
    exchange, calls = Exchange(), [{"id": 1, "do": "step"}, {"id": 2, "do": "step"}]
    request = {"id": "1 pay", "call": 2}
    exchange.post({"type": "start"})
    assert poll(exchange, {"answers": [{"id": 0}]}) == ({"waiting": [0]}, [{"type": "answer", "id": 0}])
    exchange.post({"type": "calls", "calls": calls, "blocks": False})
    assert poll(exchange, {"tries": [request]}) == ({"calls": calls, "waiting": [2]}, [{"type": "run", **request}])
    exchange.post({"type": "try", "id": "1 pay", "writes": [{"log": "a"}], "end": {"result": 7}})
    ended = [{"id": "1 pay", "from": 0, "writes": [{"log": "a"}], "end": {"result": 7}}]
    assert poll(exchange)[0] == {"waiting": [2], "tries": ended}
    assert poll(exchange, {"resend": True})[0] == {"waiting": [2]}
    assert poll(exchange, {"tries": [request]}) == ({"calls": calls, "waiting": [2], "tries": ended}, [])
    assert poll(exchange, {"answers": [{"id": 2}]})[0] == {"waiting": [2], "tries": ended}
    assert poll(exchange, {"answers": [{"id": 2}]}) == ({}, [])


def test_exchange_resends_only_the_open_calls_of_a_plain_handler_within_its_room() -> None:
    exchange = Exchange()
    for number in (1, 2, 3):
        exchange.post({"type": "calls", "calls": [{"id": number}], "blocks": number == 3})
    assert poll(exchange, room=0)[0] == {"more": True}
    assert poll(exchange, {"answers": [{"id": 1}]}, room=1)[0] == {"calls": [{"id": 1}], "waiting": [1], "more": True}
    poll(exchange, {"resend": True})
    assert exchange.is_blocked
    exchange.post({"type": "forget", "id": 3})
    assert (poll(exchange)[0], exchange.is_blocked) == ({"calls": [{"id": 2}], "waiting": [2]}, False)


def test_exchange_holds_back_calls_beyond_the_bytes_that_a_console_keeps() -> None:
    exchange, task = Exchange(), "x" * (OPEN_BYTES_MAX // 2)
    for number in (1, 2, 3):
        exchange.post({"type": "calls", "calls": [{"id": number, "task": task}], "blocks": False})
    assert poll(exchange, room=2 * OPEN_BYTES_MAX)[0]["waiting"] == [1, 2]
    assert poll(exchange, {"answers": [{"id": 1}]})[0] == {"waiting": [1, 2]}
    assert poll(exchange)[0]["waiting"] == [2, 3]


def test_exchange_times_out_only_a_try_that_is_still_running() -> None:
    now = 10.0
    exchange = Exchange(lambda: now)
    poll(exchange, {"tries": [{"id": id, "call": 1, "timeoutMs": 2000} for id in ("timely", "late")]})
    assert exchange.stop_overdue() == ([], 12)
    now = 20
    assert exchange.stop_overdue() == ([], 22)
    for id in ("timely", "late"):
        exchange.post({"type": "begin", "id": id})
    assert exchange.stop_overdue() == ([], 22)
    exchange.post({"type": "try", "id": "timely", "writes": [], "end": {"result": 1}})
    now = 60
    assert exchange.stop_overdue() == ([{"type": "stop", "id": "late", "stop": "timed_out"}], float("inf"))
    for room in (0, 1000):
        assert [one.get("timedOut") for one in (exchange.report(room) or {})["tries"]] == [None, True]


class Shop:
    async def total(self, count: int) -> Decimal:
        return Decimal(count)


def test_find_result_type_reads_only_annotations() -> None:
    shop = Shop()
    assert find_result_type(shop.total) is Decimal
    assert find_result_type(functools.partial(shop.total, 1)) is Decimal
    assert find_result_type(lambda: shop.total(1)) is Any


@pytest.mark.parametrize("can_kill", [True, False])
def test_a_hung_handler_is_charged_only_for_the_stopped_tries_that_have_run(can_kill: bool) -> None:
    exchange = Exchange(lambda: 10)
    exchange.answered(None, {"tries": [{"id": id} for id in ("hung", "unbegun", "parallel")]})
    for id in ("hung", "parallel"):
        exchange.post({"type": "begin", "id": id})
    assert exchange.find_hang_time(can_kill=can_kill) == float("inf")
    exchange.answered(None, {"tries": [{"id": "hung", "stop": "timed_out"}]})
    exchange.post({"type": "try", "id": "hung", "writes": []})
    assert exchange.find_hang_time(can_kill=can_kill) == (11 if can_kill else float("inf"))
    exchange.answered(None, {"tries": [{"id": "unbegun", "stop": "timed_out"}]})
    if not can_kill:
        assert exchange.find_hang_time(can_kill=False) == float("inf")
        exchange.post({"type": "try", "id": "parallel", "writes": [], "end": {}})
    assert exchange.find_hang_time(can_kill=can_kill) == 11
    exchange.give_up()
    report = exchange.report(10_000) or {}
    assert (report["hung"], [one["id"] for one in report["tries"] if one.get("end")]) == (True, ["hung"])


def test_the_output_of_a_hung_try_is_reported() -> None:
    exchange = Exchange()
    poll(exchange, {"tries": [{"id": "pay"}]})
    exchange.post({"type": "log", "id": "pay", "line": "calling the bank"})
    assert not exchange.has_news
    exchange.give_up()
    assert (exchange.report(ROOM) or {})["tries"][0]["writes"] == [{"log": "calling the bank\n"}]


def test_a_request_to_stop_an_unknown_try_needs_no_event_loop() -> None:
    exchange = Exchange()
    assert exchange.answered(None, {"tries": [{"id": "abandoned", "stop": "timed_out"}]}) == []
    assert exchange.find_hang_time(can_kill=True) == float("inf")
    assert (exchange.report(ROOM) or {})["tries"][0]["end"]["error"]["code"] == "timed_out"


def test_the_timeout_of_a_lambda_pauses_until_its_coroutine_begins() -> None:
    now = 10.0
    exchange = Exchange(lambda: now)
    poll(exchange, {"tries": [{"id": "pay", "timeoutMs": 3000}]})
    for kind, seconds in (("begin", 1), ("pause", 50), ("begin", 1)):
        exchange.post({"type": kind, "id": "pay"})
        now += seconds
        assert exchange.stop_overdue()[0] == []
    assert exchange.stop_overdue() == ([], now + 1)


@pytest.mark.parametrize("kind", ["def", "async def", "lambda"])
def test_a_step_does_not_begin_once_its_attempt_is_stopped(kind: str) -> None:
    posted: list[dict[str, Any]] = []
    link: Any = SimpleNamespace(post=posted.append)
    run, calls = Run({}, link), list[str]()

    async def pay() -> None:
        calls.append(kind)

    def stop_before_coroutine() -> object:
        run.kill()
        return pay()

    functions = {"def": lambda: calls.append(kind), "async def": pay, "lambda": stop_before_coroutine}
    if kind != "lambda":
        run.kill()
    asyncio.run(Try(REQUEST, Work("pay", Any, functions[kind], None), run).run())
    assert (calls, posted[-1]["end"]["error"]["code"]) == ([], "aborted")


def test_a_step_in_a_thread_reports_its_end_while_the_event_loop_is_blocked() -> None:
    posted = queue.Queue[dict[str, Any]]()
    link: Any = SimpleNamespace(post=posted.put)
    is_blocking = threading.Event()
    one = Try(REQUEST, Work("pay", Any, lambda: is_blocking.wait(), None), Run({}, link))

    async def block_beside_step() -> list[dict[str, Any]]:
        running = asyncio.ensure_future(one.run())
        await asyncio.sleep(0)
        is_blocking.set()
        messages = [posted.get(timeout=30) for _ in range(2)]
        await running
        return messages

    assert [one.get("end") for one in asyncio.run(block_beside_step())] == [None, {"result": True}]


@pytest.mark.parametrize("reason", ["cancelled", "timed_out"])
def test_a_stopped_coroutine_ends_only_with_the_thread_that_it_has_awaited(reason: str) -> None:
    posted: list[dict[str, Any]] = []
    link: Any = SimpleNamespace(post=posted.append)
    run, may_charge, has_begun, is_cancelled = Run({}, link), threading.Event(), asyncio.Event(), asyncio.Event()

    def charge(loop: asyncio.AbstractEventLoop) -> None:
        loop.call_soon_threadsafe(has_begun.set)
        may_charge.wait(30)
        posted.append({"type": "charge"})

    async def pay() -> None:
        try:
            await asyncio.to_thread(charge, asyncio.get_running_loop())
        finally:
            is_cancelled.set()

    async def stop_step() -> None:
        one = Try(REQUEST, Work("pay", Any, pay, None), run)
        running = asyncio.ensure_future(one.run())
        await has_begun.wait()
        one.stop(reason)
        await is_cancelled.wait()
        may_charge.set()
        await running

    with contextlib.closing(HandlerLoop()) as loop:
        loop.wait(run, stop_step())
    assert ["end" if "end" in one else one["type"] for one in posted] == ["begin", "try", "charge", "end"]


@pytest.mark.parametrize("has_patience", [True, False])
def test_an_undo_does_not_overtake_the_thread_of_an_earlier_attempt(
    has_patience: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(tries, "UNDO_WAIT_SECONDS", 30 if has_patience else 0)
    posted: list[dict[str, Any]] = []
    link: Any = SimpleNamespace(post=posted.append)
    may_charge, effects = threading.Event(), list[str]()

    async def refund() -> None:
        effects.append("refund")

    work = Work("pay", Any, lambda: may_charge.wait(30) and effects.append("charge"), refund)
    undo = {"id": "1 undo", "idempotencyKey": "other", "attempt": 1, "undo": {"stepKey": "key"}}

    async def undo_beside_step() -> None:
        running = [asyncio.ensure_future(Try(request, work, Run({}, link)).run()) for request in (REQUEST, undo)]
        for _ in range(10):
            await asyncio.sleep(0)
        if not has_patience:
            await running[1]
        may_charge.set()
        await asyncio.wait(running)

    asyncio.run(undo_beside_step())
    assert effects == (["charge", "refund"] if has_patience else ["charge"])
    assert any("error" in one.get("end", ()) for one in posted) is not has_patience


EXIT_DURING_STEP = """
import asyncio, threading
from types import SimpleNamespace
from reeve_tasks._durable.tries import Try, Work
from reeve_tasks._running.event_loop import HandlerLoop
from reeve_tasks._running.run import Run

run, loop, has_begun = Run({}, SimpleNamespace(post=lambda message: None)), HandlerLoop(), threading.Event()

def charge():
    has_begun.set()
    threading.Event().wait()

async def pay():
    await asyncio.to_thread(charge)

one = Try({"id": "1", "idempotencyKey": "key", "attempt": 1}, Work("pay", None, pay, None), run)
loop.start(run, one.run, print)
has_begun.wait()
loop.close()
"""


def test_the_thread_of_a_coroutine_step_ends_with_the_process() -> None:
    ended = subprocess.run([sys.executable, "-c", EXIT_DURING_STEP], capture_output=True, timeout=30)
    assert (ended.returncode, ended.stderr) == (0, b"")


def test_the_default_executor_queues_the_jobs_beyond_its_limit() -> None:
    executor, gate, called = TrackingExecutor(), threading.Event(), list[str]()
    before = set(threading.enumerate())
    jobs = [executor.submit(gate.wait, 30) for _ in range(40)]
    assert executor.submit(called.append, "cancelled").cancel()
    assert len({one for one in threading.enumerate() if one.name == "asyncio"} - before) in range(1, 33)
    gate.set()
    assert all(job.result(30) for job in jobs)
    assert isinstance(executor.submit(sys.exit).exception(30), SystemExit)
    assert called == []


def drain_during_step(outcome: Exception | None) -> list[dict[str, Any]]:
    """Returns the ends that are reported for a step that returns or raises after a drain has stopped it."""
    posted: list[dict[str, Any]] = []
    link: Any = SimpleNamespace(post=posted.append)
    run = Run({}, link)

    def pay() -> None:
        run.stop("draining")
        one.stop("cancelled")
        if outcome is not None:
            raise outcome

    one = Try(REQUEST, Work("pay", Any, pay, None), run)
    asyncio.run(one.run())
    return [message["end"] for message in posted if "end" in message]


@pytest.mark.parametrize("outcome", [None, OSError("interrupted")])
def test_a_step_that_a_drain_has_stopped_has_not_failed(outcome: Exception | None) -> None:
    assert drain_during_step(outcome) == []


@pytest.mark.parametrize("use_retry", [False, True])
def test_a_step_that_a_drain_has_stopped_can_defer_its_task(use_retry: bool) -> None:
    (end,) = drain_during_step(RetryAfter(60, key="bank", use_retry=use_retry))
    assert (end.get("again"), end.get("tryAfterMs"), end.get("holdKey")) == ("later", 60_000, "bank")


def stop_offloading_step(pay: Callable[[Callable[[], None]], Awaitable[None]], reason: str) -> list[dict[str, Any]]:
    """Returns the ends that are reported for a coroutine step, which gets a function that stops it."""
    posted: list[dict[str, Any]] = []
    link: Any = SimpleNamespace(post=posted.append)
    run = Run({}, link)

    def stop() -> None:
        if reason == "draining":
            run.stop(reason)
        one.stop("cancelled" if reason == "draining" else reason)

    one = Try(REQUEST, Work("pay", Any, functools.partial(pay, stop), None), run)
    done = threading.Event()
    with contextlib.closing(HandlerLoop()) as loop:
        # Another run, because only `stop()` may cancel the step.
        loop.start(Run({}, link), one.run, lambda _: done.set())
        assert done.wait(30)
    return [message["end"] for message in posted if "end" in message]


@pytest.mark.parametrize("thread_ends_first", [False, True])
@pytest.mark.parametrize(
    ("reason", "error", "expected"),
    [
        ("draining", RetryAfter(60, key="bank"), [("later", 60_000, "bank")]),
        ("draining", OSError("interrupted"), []),
        ("timed_out", RetryAfter(60, key="bank"), [(None, None, None)]),
    ],
)
def test_the_thread_of_a_stopped_coroutine_defers_its_task_only_in_a_drain(
    reason: str, error: Exception, expected: list[object], thread_ends_first: bool
) -> None:
    async def pay(stop: Callable[[], None]) -> None:
        loop, may_raise = asyncio.get_running_loop(), threading.Event()

        def charge() -> None:
            loop.call_soon_threadsafe(stop)
            may_raise.wait(30)
            raise error

        charging = asyncio.ensure_future(asyncio.to_thread(charge))
        try:
            await (asyncio.shield(charging) if thread_ends_first else charging)
        finally:
            loop.call_soon(may_raise.set)
            if thread_ends_first:
                await asyncio.wait([charging])
                charging.exception()

    ends = stop_offloading_step(pay, reason)
    assert [(end.get("again"), end.get("tryAfterMs"), end.get("holdKey")) for end in ends] == expected


def test_a_retry_after_that_a_coroutine_has_caught_before_a_drain_defers_nothing() -> None:
    def charge() -> None:
        raise RetryAfter(60)

    async def pay(stop: Callable[[], None]) -> None:
        with contextlib.suppress(RetryAfter):
            await asyncio.to_thread(charge)
        stop()
        await asyncio.Event().wait()

    assert stop_offloading_step(pay, "draining") == []


def test_a_drain_reports_a_deferred_try_before_it_hands_the_task_back() -> None:
    attempt = Attempt({"taskId": "task", "fence": 1}, lambda: None, Keyring(None))
    attempt.post({"type": "start"})
    attempt.answer_calls(None, {"tries": [REQUEST]})
    attempt.stop("draining")
    attempt.post({"type": "try", "id": REQUEST["id"], "writes": [], "end": {"again": "later"}})
    attempt.finish(to_stopped())
    assert attempt.list_unsent() == []
    assert (attempt.report_calls(ROOM) or {})["tries"][0]["end"] == {"again": "later"}
    attempt.give_up()
    assert [part.text for part in attempt.list_unsent()] == [b'"returned":true']


@pytest.mark.skipif(not hasattr(builtins, "ExceptionGroup"), reason="requires Python 3.11")
def test_an_exception_group_names_each_failed_call() -> None:
    failures = [KeyError(number) for number in range(300)]
    answered = {id(failure): (failure, number) for number, failure in enumerate(failures)}
    error = describe_handler_error(vars(builtins)["ExceptionGroup"]("failed", failures), answered)["error"]
    assert [one["call"] for one in (error["cause"], *error["errors"])] == list(range(300))
