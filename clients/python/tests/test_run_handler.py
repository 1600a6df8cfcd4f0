from __future__ import annotations

import asyncio
import itertools
from collections.abc import Sequence
from datetime import datetime, timedelta, timezone
from pathlib import Path
from typing import Any, cast

import pytest

from reeve_tasks import Context, DurableContext, ReeveError, batch_handler, durable_handler, handler
from reeve_tasks.testing import ScriptedSignal, run_handler, run_handler_async

from .apps.durable_scenarios import SCENARIOS, WRITES_LOG, Scenario, double, read_effects, writes


@pytest.mark.parametrize("scenario", SCENARIOS, ids=lambda one: one.handler.name)
def test_matches_the_engine(scenario: Scenario, tmp_path: Path) -> None:
    options: dict[str, Any] = {"children": {double: double}}
    if scenario.signals:
        options["signals"] = [ScriptedSignal(*one, id=str(number)) for number, one in enumerate(scenario.signals)]
    if scenario.cancels_after:
        options["cancel_after"] = "1h"
    run = run_handler(scenario.handler, str(tmp_path / "effects"), **options)
    error = run.error or {}
    assert (error.get("code"), run.value) == (scenario.error, scenario.result), error
    assert scenario.message in error.get("message", "")
    assert read_effects(tmp_path / "effects") == scenario.effects
    assert scenario.steps in (None, {name: step.state for name, step in run.steps.items()})


def test_keeps_the_output_once() -> None:
    run = run_handler(writes, "")
    assert (run.log.splitlines(), run.streams, run.published) == (WRITES_LOG, {"text": ["try", "2"]}, {"phase": "done"})


@durable_handler
async def trial(days: int, context: DurableContext) -> str:
    await context.sleep("trial", timedelta(days=days))
    if await context.changed("reminder"):
        await context.sleep_until("past", datetime(2001, 1, 1, tzinfo=timezone.utc))
    signal = await context.wait_for_signal("pay", int, timeout="3d" if days else None)
    return "expired" if signal is None else f"paid {signal.payload}"


@pytest.mark.parametrize(
    ("after", "result", "days"), [("1d", "paid 5", 14), ("16d", "paid 5", 16), ("18d", "expired", 17)]
)
def test_passes_virtual_time(after: str, result: str, days: int) -> None:
    run = run_handler(trial, 14, signals=[ScriptedSignal("pay", 5, after=after)])
    assert (run.result, run.elapsed) == (result, timedelta(days=days))


def test_ends_a_task_that_waits_for_ever() -> None:
    run = run_handler(trial, 0, changes={"reminder": False})
    assert (run.outcome, list(run.steps)) == ("suspended", ["trial", "pay"])
    assert run_handler(trial, 14, stop_after="2d").elapsed == timedelta(days=2)
    with pytest.raises(AssertionError, match="suspended"):
        _ = run.result


def test_refuses_an_invalid_payload_or_signal() -> None:
    assert (run_handler(trial, "x").error or {})["code"] == "payload_invalid"  # pyright: ignore[reportArgumentType]
    assert (
        "Invalid payload of signal"
        in (run_handler(trial, 1, signals=[ScriptedSignal("pay", "x")]).error or {})["message"]
    )


def test_reports_a_replay_that_takes_another_path() -> None:
    numbers = itertools.count()

    @durable_handler
    async def unstable(_: None, context: DurableContext) -> None:
        await context.step(f"send {next(numbers)}", lambda: None)
        await context.sleep("wait", "1s")

    with pytest.raises(AssertionError, match="step 'send 1' in place of step 'send 0'"):
        run_handler(unstable)


def test_fails_a_call_that_asyncio_cancels() -> None:
    @durable_handler
    async def impatient(_: None, context: DurableContext) -> None:
        step = asyncio.ensure_future(context.step("slow", lambda: asyncio.sleep(0)))
        await asyncio.sleep(0)
        step.cancel()
        await step

    assert "cancelled by asyncio" in (run_handler(impatient).error or {})["message"]


@handler
async def parent(number: int, context: Context) -> int:
    context.progress(0.5)
    return await (await context.submit(double, number, priority=3)).result()


def test_mocks_children() -> None:
    def triple(number: int) -> int:
        return 3 * number

    assert run_handler(parent, 2, children={"double": 7}).result == 7
    run = asyncio.run(run_handler_async(parent, 2, children={double: triple}))
    assert (run.result, run.progress, run.children[0].payload, run.children[0].options["priority"]) == (6, 0.5, 2, 3)
    assert "OSError: down" in (run_handler(parent, 2, children={double: OSError("down")}).error or {})["message"]
    with pytest.raises(AssertionError, match="No mock for the child task 'double'"):
        run_handler(parent, 2)


def test_times_out_a_plain_handler() -> None:
    @handler(timeout="10ms", retries=1)
    def waits(_: None, context: Context) -> None:
        context.stopped.wait()

    run = run_handler(waits)
    assert ((run.error or {})["code"], run.attempts, run.elapsed) == ("timed_out", 2, timedelta(seconds=1))


def test_refuses_an_option_without_effect() -> None:
    with pytest.raises(ReeveError, match="requires a durable handler"):
        run_handler(parent, 1, cancel_after="1s")


def test_continues_a_task_on_new_code() -> None:
    ran: list[str] = []

    @durable_handler
    async def before(_: None, context: DurableContext) -> None:
        await context.step("charge", lambda: ran.append("charge"))
        await context.sleep("delivery", "3d")

    @durable_handler
    async def after(_: None, context: DurableContext) -> bool:
        name = "taxed" if await context.changed("tax") else "charge"
        await context.step(name, lambda: ran.append(name))
        await context.sleep("delivery", "9d")
        return await context.changed("later")

    @durable_handler
    async def unsafe(_: None, context: DurableContext) -> None:
        await context.step("delivery", lambda: None)

    steps = run_handler(before, stop_after="1d").steps
    run = run_handler(after, steps=steps)
    assert (run.result, run.elapsed, ran) == (True, timedelta(days=2), ["charge"])
    assert steps["delivery"].state == "pending"
    assert (run_handler(unsafe, steps=steps).error or {})["code"] == "step_changed"
    with pytest.raises(AssertionError, match=r"new branch of changed\('tax'\)"):
        run_handler(before, steps=run_handler(after, stop_after="1d").steps)
    assert ran == ["charge", "taxed"]


def test_holds_a_task_whose_step_was_renamed() -> None:
    def define(name: str, **options: Any) -> Any:
        @durable_handler
        async def order(_: None, context: DurableContext) -> None:
            await context.step(name, lambda: None, **options)
            await context.sleep("delivery", "3d")

        return order

    with pytest.raises(AssertionError, match="without the recorded 'charge'"):
        run_handler(define("pay"), steps=run_handler(define("charge"), stop_after="1d").steps)
    steps = run_handler(define("read", repeatable=True), stop_after="1d").steps
    assert run_handler(define("look"), steps=steps).outcome == "succeeded"


@durable_handler
async def crawl(pages: int, context: DurableContext) -> int:
    stop, began = context.wait_for_signal("stop", keep_open=True), await context.now()
    for page in range(pages):
        if await context.race([stop, context.step(f"fetch {page}", lambda: None)]):
            break
        await context.sleep(f"pause {page}", "1m")
    return (await context.now() - began).seconds


def test_races_one_wait_in_a_loop_on_the_virtual_clock() -> None:
    assert run_handler(crawl, 5, signals=[ScriptedSignal("stop", after="90s")]).result == 120
    assert [run_handler(crawl, pages).result for pages in (0, 5)] == [0, 300]
    assert run_handler(crawl, 5, steps=run_handler(crawl, 5, stop_after="150s").steps).result == 300
    assert run_handler(crawl, 5, cancel_after="90s").outcome == "cancelled"


@pytest.mark.parametrize(
    ("signals", "paid", "rejected"),
    [
        ([ScriptedSignal("yes"), ScriptedSignal("yes", after="2h")], [10], 1),
        ([ScriptedSignal("no", after="1m"), ScriptedSignal("yes", after="1m")], [], 1),
        ([ScriptedSignal("yes", after="1441m")], [], 1),
        ([ScriptedSignal("yes", id="a"), ScriptedSignal("yes", id="b")], [10, 5000], 0),
        ([ScriptedSignal("yes", id="a"), ScriptedSignal("yes", id="a")], [10], 0),
    ],
)
def test_a_signal_answers_one_request(signals: list[ScriptedSignal], paid: list[int], rejected: int) -> None:
    @durable_handler
    async def pay_out(_: None, context: DurableContext) -> list[int]:
        approved: list[int] = []
        for amount in (10, 5000):
            decision = await context.wait_for_signal(f"review {amount}", signals=["yes", "no"], timeout="1d")
            approved += [amount] if decision and decision.name == "yes" else []
            await context.sleep(f"pause {amount}", "1h")
        return approved

    run = run_handler(pay_out, signals=signals)
    assert (run.result, len(run.rejected_signals)) == (paid, rejected)


def test_logs_a_resumption_as_the_same_attempt(caplog: pytest.LogCaptureFixture) -> None:
    @durable_handler
    async def fails_late(_: None, context: DurableContext) -> None:
        await context.sleep("nap", "1h")
        raise OSError("down")

    assert run_handler(fails_late, retries=1).attempts == 3
    assert [record.getMessage().split()[1] for record in caplog.records] == ["1", "2"]


@pytest.mark.parametrize(
    ("is_clean", "level", "text"),
    [(True, "INFO", "was stopped: The task was cancelled"), (False, "WARNING", "raised an error after it was stopped")],
)
def test_logs_a_cancellation_as_no_failure(
    caplog: pytest.LogCaptureFixture, is_clean: bool, level: str, text: str
) -> None:
    @durable_handler
    async def naps(_: None, context: DurableContext) -> None:
        try:
            await context.sleep("nap", "1d")
        finally:
            if not is_clean:
                raise OSError("down")

    caplog.set_level("INFO")
    assert run_handler(naps, cancel_after="1h").outcome == "cancelled"
    assert [(record.levelname, text in record.getMessage()) for record in caplog.records] == [(level, True)]


def test_logs_a_wait_for_other_code_as_no_failure(caplog: pytest.LogCaptureFixture) -> None:
    def define(returns: type[object]) -> Any:
        @durable_handler
        async def reserves(_: None, context: DurableContext) -> None:
            await context.step("reserve", lambda: "A1", returns=returns)
            await context.sleep("delivery", "9d")

        return reserves

    steps = run_handler(define(str), stop_after="1d").steps
    with pytest.raises(AssertionError, match="Cannot read"):
        run_handler(define(int), steps=steps)
    assert "(reserves) cannot continue: Cannot read the result of step 'reserve'" in caplog.text


def test_durable_calls_take_their_lists_when_they_are_made() -> None:
    @durable_handler
    async def reuse(_: None, context: DurableContext) -> list[Any]:
        names, steps = ["pay"], [context.step("one", lambda: 1)]
        wait, results = context.wait_for_signal("wait", signals=names), context.all(steps)
        names[0] = "other"
        steps.clear()
        return [await results, (await wait).name]

    assert run_handler(reuse, signals=[ScriptedSignal("pay", 5)]).result == [[1], "pay"]


def test_run_handler_runs_a_batch_handler_with_a_batch_of_one() -> None:
    @batch_handler(size=10)
    async def halve(numbers: Sequence[int]) -> list[float | Exception]:
        return [one / 2 for one in numbers if one]

    result: float | None = run_handler(halve, 3).result
    assert result == 1.5
    assert (run_handler(halve, 0).error or {})["code"] == "result_invalid"


def test_a_batch_handler_cannot_reorder_its_payloads_in_place() -> None:
    @batch_handler(size=10)
    def sort(texts: Sequence[str]) -> list[str | Exception]:
        cast("list[str]", texts).sort()
        return list(texts)

    def mutable(texts: list[str]) -> None: ...

    assert "'tuple' object" in (run_handler(sort, "a").error or {})["message"]
    declare: Any = batch_handler(size=10)
    with pytest.raises(ReeveError, match="takes"):
        run_handler(declare(mutable), "a")
