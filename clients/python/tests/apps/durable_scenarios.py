"""Durable handlers, and what must become of them, both in `run_handler` and in a cluster.

The payload of each is the path of a file to which it appends its effects.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
import time
from dataclasses import dataclass, field
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from pathlib import Path
from typing import Any

from reeve_tasks import (
    Context,
    DoNotRetry,
    DurableContext,
    Handler,
    ReeveError,
    RetryAfter,
    Step,
    StepFailedError,
    UndoStep,
    durable_handler,
    handler,
)

QUEUE = "durable-scenarios"
LONG = "2500ms"
"""Long enough for a cluster to suspend the task."""


@dataclass
class Scenario:
    handler: Handler[str, Any]
    effects: list[str]
    result: object = None
    error: str | None = None
    message: str = ""
    steps: dict[str, str] | None = None
    signals: list[tuple[str, object]] = field(default_factory=list[tuple[str, object]])
    cancels_after: str | None = None
    """The effect after which the test cancels the task."""
    effects_if_killed: list[str] | None = None
    """With `--processes`, a step that does not stop is killed."""


def note(path: str, effect: str) -> str:
    with open(path, "a") as file:
        file.write(f"{effect}\n")
    return effect


def read_effects(path: Path) -> list[str]:
    return path.read_text().splitlines() if path.exists() else []


def fail(error: Exception) -> None:
    raise error


@dataclass
class Quote:
    amount: Decimal
    until: datetime


def price(path: str) -> Quote:
    note(path, "price")
    return Quote(Decimal("9.90"), datetime(2030, 1, 31, tzinfo=timezone.utc))


@handler(queue=QUEUE)
async def double(number: int) -> int:
    if number < 0:
        raise ValueError("negative")
    return 2 * number


@durable_handler
async def typed(path: str, context: DurableContext) -> list[str]:
    quote = await context.step("quote", lambda: price(path), returns=Quote)
    pair = await context.step("pair", lambda: (1, "a"), returns=tuple[int, str])
    await context.step("see", lambda: note(path, f"{quote.amount!r} {quote.until.year} {pair}"))
    try:
        await context.sleep("wait", LONG)
    finally:
        await context.step("after", lambda: note(path, "after"))
    return [repr(quote.amount), str(pair)]


@durable_handler
async def swallows_suspension(path: str, context: DurableContext) -> str:
    try:
        await context.sleep("wait", LONG)
    except BaseException:
        with contextlib.suppress(BaseException):
            await context.step("wrong", lambda: note(path, "wrong"))
        return "swallowed"
    return "slept"


@durable_handler
async def retries(path: str, context: DurableContext) -> list[object]:
    keys: list[str] = []

    def flaky(step: Step) -> int:
        keys.append(step.idempotency_key)
        note(path, f"try {step.attempt}")
        if step.attempt < 3:
            raise ConnectionError("refused")
        return step.attempt

    async def slow() -> None:
        await asyncio.Event().wait()

    found: list[object] = [await context.step("flaky", flaky, retries=2, backoff="1ms")]
    for name, function in (("slow", slow), ("final", lambda: fail(DoNotRetry("declined")))):
        try:
            await context.step(name, function, retries=int(name == "final"), timeout="50ms" if name == "slow" else None)
        except StepFailedError as error:
            found.append([error.step, error.error_type, error.error_code])
    assert len(set(keys)) <= 1
    return found


@durable_handler(retries=1, backoff="1ms")
async def undoes(path: str, context: DurableContext) -> None:
    await context.step(
        "quote", lambda: price(path), returns=Quote, undo=lambda quote: note(path, f"void {quote and quote.amount!r}")
    )
    child = await context.submit(double, 4, child_key="child", undo=lambda number: note(path, f"halve {number}"))
    await child.result()
    await context.step("seat", lambda: note(path, "seat"), undo=lambda: note(path, "release"))
    await context.step("pay", lambda: fail(ValueError(note(path, "pay"))), undo=lambda: note(path, "refund"))


@durable_handler
async def signals(path: str, context: DurableContext) -> list[object]:
    first = await context.wait_for_signal("first", Decimal, signals=["bid"])
    second = await context.wait_for_signal("second", signals=["stop", "bid"], timeout="1d")
    third = await context.wait_for_signal("third", signals=["bid"], timeout="50ms")
    return [repr(first.payload), second and [second.name, second.payload], third]


@durable_handler
async def fans_out(path: str, context: DurableContext) -> list[object]:
    early = await context.submit(double, 10, child_key="early")
    doubled = await context.all([early, *(context.submit(double, n, child_key=f"n {n}") for n in range(3))])
    squares = await context.all(context.step(f"square {n}", lambda n=n: n * n) for n in range(3))
    try:
        await context.all(
            [context.submit(double, -1, child_key="bad"), context.step("also", lambda: note(path, "also"))]
        )
    except ReeveError as error:
        return [doubled, squares, error.code, await context.changed("new")]
    return []


@durable_handler
async def loops(path: str, context: DurableContext) -> int:
    def count() -> int:
        note(path, "round")
        return len(read_effects(Path(path)))

    rounds = await context.step("count", count)
    return context.restart(path) if rounds < 3 else rounds


@durable_handler
async def defers(path: str, context: DurableContext) -> int:
    def call() -> int:
        note(path, "call")
        if context.deferrals == 0:
            raise RetryAfter(0.01)
        return context.deferrals

    await context.step("before", lambda: note(path, "before"))
    return await context.step("call", call, keys=["api:main"], cost=2)


@durable_handler
async def cancelled(path: str, context: DurableContext) -> None:
    await context.step("seat", lambda: "12A", undo=lambda seat: note(path, f"release {seat}"))
    await context.step("ready", lambda: note(path, "ready"))
    try:
        await context.sleep("wait", "30d")
    except ReeveError as error:
        code = error.code
        await context.step("notify", lambda: note(path, code), cancellable=False)
        raise


@durable_handler
async def cleans_up_in_vain(path: str, context: DurableContext) -> None:
    await context.step("paid", lambda: None, undo=lambda: note(path, "refund"))
    await context.commit()
    await context.step("ready", lambda: note(path, "ready"))
    try:
        await context.sleep("wait", "30d")
    finally:
        await context.step("notify", lambda: note(path, "notify"))


@durable_handler
async def commits(path: str, context: DurableContext) -> None:
    for month in ("may", "june"):
        await context.step(month, lambda month=month: month, undo=lambda month: note(path, f"refund {month}"))
        if month == "may":
            await context.commit()
    raise ValueError("closed")


@durable_handler
async def falls_back(path: str, context: DurableContext) -> None:
    def charge(step: Step) -> None:
        Path(f"{path}.{step.idempotency_key}").touch()
        raise ConnectionResetError

    def refund(result: None, undo: UndoStep) -> None:
        note(path, f"refund {result} {Path(f'{path}.{undo.step_key}').exists()}")

    with contextlib.suppress(StepFailedError):
        await context.step("card", charge, undo=refund)
    with contextlib.suppress(ReeveError):
        child = await context.submit(
            double, -1, child_key="bad", undo=lambda _, undo: note(path, f"void {undo.step_key == child.id}")
        )
        await child.result()
    await context.sleep("wait", LONG)
    await context.step("invoice", lambda: note(path, "invoice"))


@durable_handler
async def cannot_undo(path: str, context: DurableContext) -> None:
    with contextlib.suppress(StepFailedError):
        await context.step("card", lambda: fail(OSError("reset")), undo=lambda: fail(OSError(note(path, "refund"))))
    await context.step("invoice", lambda: note(path, "invoice"))


@durable_handler
async def outlasts_timeout(path: str, context: DurableContext) -> None:
    def charge(step: Step) -> str:
        step.stopped.wait()
        time.sleep(2.5)  # Longer than the grace period of a step without an undo.
        return note(path, "charge")

    with contextlib.suppress(StepFailedError):
        await context.step("card", charge, timeout="50ms", undo=lambda paid: note(path, f"refund {paid}"))


@durable_handler
async def races(path: str, context: DurableContext) -> list[object]:
    began = await context.now()
    late = context.wait_for_signal("late", until=began + timedelta(seconds=6))
    found: list[object] = [await context.race([context.step("work", lambda: 7), late])]
    found.append(await context.race([late, context.sleep("short", "10ms"), context.sleep("lost", "1s")]))
    # A replay must not deliver the end of the lost sleep before this call.
    note(f"{path}.times", str(await context.now()))
    found += [await late, await context.now() >= began + timedelta(seconds=6)]
    child = await context.submit(double, 2, child_key="child", repeatable=True)
    found.append(await context.race([child, context.sleep("patience", "1d")]))
    paid = await context.race([context.sleep("month", "30d"), context.wait_for_signal("paid", Decimal)])
    return [*found, paid and repr(paid.payload), len(set(read_effects(Path(f"{path}.times"))))]


@durable_handler(retries=1, backoff="1ms")
async def skips_refund(path: str, context: DurableContext) -> None:
    if context.retries_left > 0:
        await context.step("refund", lambda: note(path, "refund"))
        raise RuntimeError("passing")
    await context.step("ship", lambda: note(path, "ship"))


@durable_handler(retries=1, backoff="1ms")
async def throws_once(path: str, context: DurableContext) -> int:
    await context.step("once", lambda: note(path, "once"))
    if context.retries_left > 0:
        raise RuntimeError("passing")
    return context.retries_left


@durable_handler
async def gathers(path: str, context: DurableContext) -> None:
    await context.step("seat", lambda: None, undo=lambda: note(path, "release"))
    with contextlib.suppress(Exception):
        await asyncio.gather(context.sleep("a", "1d"), context.sleep("b", "1d"))


@durable_handler
async def nests(path: str, context: DurableContext) -> None:
    async def outer() -> None:
        await context.step("inner", lambda: note(path, "inner"))

    with contextlib.suppress(Exception):
        await context.step("outer", outer, retries=3)


@durable_handler
async def repeats_name(path: str, context: DurableContext) -> None:
    for _ in range(2):
        await context.step("same", lambda: note(path, "same"))


@durable_handler
async def forgets_await(path: str, context: DurableContext) -> None:
    context.step("lost", lambda: note(path, "lost"))


@durable_handler
async def loses_type(path: str, context: DurableContext) -> None:
    await context.step("quotes", lambda: [price(path)])


@durable_handler
async def writes(path: str, context: DurableContext) -> None:
    async def answer(step: Step) -> None:
        logging.getLogger("shop").warning("try %d", step.attempt)
        for word in ("try", str(step.attempt)):
            await context.stream("text").write(word)
        if step.attempt == 1:
            raise TimeoutError

    context.log("before")
    await context.step("answer", answer, retries=1, backoff=LONG)
    context.publish({"phase": "done"})
    context.log("after")


@handler
async def async_parent(path: str, context: Context) -> list[object]:
    children = await asyncio.gather(*(context.submit(double, n) for n in (1, 2, -1)))
    results = await asyncio.gather(*(child.result() for child in children), return_exceptions=True)
    return [one.code if isinstance(one, ReeveError) else one for one in results]


@handler(retries=1, backoff="1ms")
def blocking_parent(path: str, context: Context) -> int:
    child = context.submit_blocking(double, 21)
    if context.attempt == 1:
        context.save(child.id)
        raise RuntimeError("passing")
    assert context.saved == child.id
    return child.result()


SCENARIOS = [
    Scenario(
        typed,
        ["price", "Decimal('9.90') 2030 (1, 'a')", "after"],
        ["Decimal('9.90')", "(1, 'a')"],
        steps=dict.fromkeys(["quote", "pair", "see", "wait", "after"], "succeeded"),
    ),
    Scenario(swallows_suspension, [], "slept", steps={"wait": "succeeded"}),
    Scenario(
        retries,
        ["try 1", "try 2", "try 3"],
        [3, ["slow", "TimeoutError", "timed_out"], ["final", "DoNotRetry", "do_not_retry"]],
        steps={"flaky": "succeeded", "slow": "failed", "final": "failed"},
    ),
    Scenario(
        undoes,
        ["price", "seat", "pay", "pay", "refund", "release", "halve 8", "void Decimal('9.90')"],
        error="step_failed",
        message='Step "pay" failed: pay',
    ),
    Scenario(signals, [], ["Decimal('1.5')", ["bid", 2], None], signals=[("bid", "1.5"), ("bid", 2)]),
    Scenario(fans_out, ["also"], [[20, 0, 2, 4], [0, 1, 4], "task_failed", True]),
    Scenario(loops, ["round"] * 3, 3, steps={"count": "succeeded"}),
    Scenario(defers, ["before", "call", "call"], 1),
    Scenario(cancelled, ["ready", "aborted", "release 12A"], error="cancelled", cancels_after="ready"),
    Scenario(cleans_up_in_vain, ["ready"], error="cancelled", message="did not run afterwards", cancels_after="ready"),
    Scenario(commits, ["refund june"], error="handler_failed"),
    Scenario(falls_back, ["refund None True", "void True", "invoice"]),
    Scenario(cannot_undo, ["refund"], error="step_failed"),
    Scenario(outlasts_timeout, ["charge", "refund charge"], effects_if_killed=["refund None"]),
    Scenario(races, [], [7, None, None, True, 4, "Decimal('9')", 1], signals=[("paid", "9")]),
    Scenario(skips_refund, ["refund"], error="step_changed", message="refund"),
    Scenario(throws_once, ["once"], 0),
    Scenario(gathers, ["release"], error="step_invalid", message="context.all("),
    Scenario(nests, [], error="step_nested", message="'outer'"),
    Scenario(repeats_name, ["same"], error="step_duplicate"),
    Scenario(forgets_await, [], error="step_invalid", message="never awaited"),
    Scenario(loses_type, ["price"], error="step_result_invalid", message="`returns`"),
    Scenario(writes, []),
    Scenario(async_parent, [], [2, 4, "task_failed"]),
    Scenario(blocking_parent, [], 42),
]
WRITES_LOG = ["before", "WARNING shop: try 1", "WARNING shop: try 2", "after"]
