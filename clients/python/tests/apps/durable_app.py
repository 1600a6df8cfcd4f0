"""The handlers of the tests that disturb a durable task."""

from __future__ import annotations

import asyncio
import atexit
import ctypes
import os
import threading
import time
import uuid
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from reeve_tasks import Context, DurableContext, ReeveError, Step, durable_handler, handler

from .durable_scenarios import fail, note, read_effects

STABLE_QUEUE, NODE_QUEUE = "durable-stable", "durable-node"
IS_CHANGED = "CHANGED" in os.environ


@handler(queue=STABLE_QUEUE)
def ship(path: str) -> str:
    return note(path, "ship")


@durable_handler(retries=2, backoff="1ms")
async def order(path: str, context: DurableContext) -> None:
    def effect(name: str, step: Step) -> str:
        note(path, f"{name} {step.idempotency_key}")
        return name

    seat = await context.step("seat", lambda step: effect("seat", step), undo=lambda _, step: effect("undo", step))
    bids = [(await context.wait_for_signal(name, signals=["bid"])).payload for name in ("first", "second")]
    shipped = await (await context.submit(ship, path, child_key="ship")).result()
    await context.sleep("nap", "10ms")
    await context.step("pay", lambda step: effect("pay", step), keys=["bank:main"])
    raise ValueError(seat, bids, shipped)


@durable_handler
async def calls_node(queue: str, context: DurableContext) -> list[int]:
    return await context.all(context.submit("triple", n, child_key=f"n {n}", queue=NODE_QUEUE) for n in (1, 2))


@durable_handler
async def twin(_: None, context: DurableContext) -> None:
    await context.step("seat", lambda: {"row": 12}, undo=lambda: None)
    await context.changed("tax")
    await context.sleep("nap", "10ms")
    await context.wait_for_signal("approve", timeout="10ms")
    await context.all([context.step("one", lambda: 1)])
    await context.step("pay", lambda: fail(Exception("declined")))


@durable_handler
async def sold_out(_: None, context: DurableContext) -> None:
    await context.step("seat", lambda: None, undo=lambda: None)
    raise ValueError("sold out")


@durable_handler
async def gated(path: str, context: DurableContext) -> list[str]:
    """Its first step runs until the file `path.go` exists."""

    def hold(step: Step) -> str:
        note(path, "hold")
        context.stream("text").write("a")
        while not os.path.exists(f"{path}.go"):
            if step.stopped.is_set():
                Path(f"{path}.stopped").touch()
            time.sleep(0.01)
        context.stream("text").write("b")
        return "held"

    held = await context.step("hold", hold, keys=["gate:main"], undo=lambda: note(path, "undo"))
    return [held, await context.step("next", lambda: note(path, "next"))]


@durable_handler
async def repairable(path: str, context: DurableContext) -> str:
    await context.step("seat", lambda: note(path, "seat"), undo=lambda: note(path, "release"))
    await context.step("mail", lambda: note(path, "mail"))
    return await context.step("pay", lambda: note(path, "pay") if os.path.exists(f"{path}.go") else str(1 / 0))


@durable_handler
async def evolves(_: None, context: DurableContext) -> str:
    await context.step("first", lambda: None)
    price = "new" if IS_CHANGED and await context.changed("price") else "old"
    await context.wait_for_signal("go")
    return price


@durable_handler(pinned=True)
async def pinned(_: None, context: DurableContext) -> str:
    await context.wait_for_signal("go")
    return os.environ["REEVE_RELEASE"]


@durable_handler
async def crashes(path: str, context: DurableContext) -> None:
    await context.step("seat", lambda: None, undo=lambda: note(path, "release"))
    await context.step("crash", lambda: os._exit(3))


@durable_handler
async def counts(steps: int, context: DurableContext) -> list[float]:
    """Returns the sum, and the seconds that this attempt has taken."""
    started, total = time.perf_counter(), 0

    async def one() -> int:
        return 1

    for number in range(steps):
        total += await context.step(f"step {number}", one)
    first = await context.step("seconds", lambda: time.perf_counter() - started)
    await context.sleep("suspend", "3s")
    return [total, first, time.perf_counter() - started]


@handler
async def submits_to(queue: str, context: Context) -> list[str]:
    children = await asyncio.gather(*(context.submit(ship, os.devnull, queue=queue) for _ in range(3)))
    return [await child.result() for child in children]


@durable_handler
async def large(size: int, context: DurableContext) -> str:
    text = await context.step("text", lambda: "x" * size)
    await context.sleep("suspend", "2500ms")
    return text


@handler
async def joins(queue: str, context: Context) -> str:
    return (await context.submit(ship, os.devnull, queue=queue, unique=queue)).id


@dataclass
class Booking:
    path: str
    token: uuid.UUID = field(default_factory=uuid.uuid4)
    if os.environ.get("BREAKS") == "payload":
        added: int = field(kw_only=True)


def find_type(part: str) -> Any:
    return int if os.environ.get("BREAKS") == part else str


@durable_handler(name="gone" if os.environ.get("BREAKS") == "handler" else "books")
async def books(booking: Booking, context: DurableContext) -> None:
    token = str(booking.token)
    await context.step("seat", lambda: token, returns=find_type("step"), undo=lambda was: note(booking.path, str(was)))
    try:
        await context.wait_for_signal("wrong", str)
    except ReeveError:
        await context.wait_for_signal("right", find_type("signal"))

    def shipped(path: str) -> int:
        raise NotImplementedError

    child: Any = handler(name="ship", queue=STABLE_QUEUE)(shipped) if os.environ.get("BREAKS") == "child" else ship
    await (await context.submit(child, os.devnull, child_key="ship")).result()
    await context.wait_for_signal("go")
    raise ValueError(token)


@durable_handler
async def climbs(steps: int, context: DurableContext) -> int:
    """The list of its calls exceeds one poll after some hundred steps."""

    async def one() -> int:
        return 1

    total = 0
    for number in range(steps):
        context.log("x" * 700)
        total += await context.step(f"step {number}", one)
    return total


@durable_handler
async def hangs(given: tuple[str, str], context: DurableContext) -> None:
    """The first try of a step, and of an undo, never ends."""
    path, how = given

    def hang(name: str, step: Step) -> None:
        note(path, f"{name} {step.attempt}")
        if step.attempt == 1:
            (ctypes.PyDLL(None).sleep if how == "gil" else time.sleep)(1000)

    async def beside(step: Step) -> None:
        if "hang 2" not in read_effects(Path(path)):
            await asyncio.sleep(2.5)
        note(path, f"beside {step.attempt}")

    options: dict[str, Any] = {"timeout": 0.5, "retries": 1, "backoff": 0.01}
    await context.step("first", lambda: None, undo=lambda _, step: hang("undo", step), **options)
    hanging = context.step("hang", lambda step: hang("hang", step), **options)
    await context.all([context.step("beside", beside, retries=0), hanging])
    await context.step("last", lambda: fail(OSError("No route")), retries=0)


@durable_handler
async def blocks_loop(path: str, context: DurableContext) -> None:
    async def block(step: Step) -> None:
        note(path, f"block {step.attempt}")
        time.sleep(7 if step.attempt == 1 else 0)  # noqa: ASYNC251

    await context.step("block", block, timeout=0.5, retries=1, backoff=0.01)


@durable_handler
async def outlasts_drain(path: str, context: DurableContext) -> None:
    def pay(step: Step) -> None:
        note(path, "pay")
        step.stopped.wait()

    await context.step("pay", pay, retries=0, undo=lambda: note(path, "refund"))


@durable_handler
async def outlasts_cancellation(path: str, context: DurableContext) -> None:
    def charge(step: Step) -> str:
        note(path, "begin")
        step.stopped.wait()
        time.sleep(8)  # Longer than any grace period of a step without an undo.
        return note(path, "charge")

    await context.step("charge", charge, undo=lambda paid: note(path, f"refund {paid}"))


@durable_handler
async def offloads_beyond_drain(path: str, context: DurableContext) -> None:
    def pay() -> None:
        # Python calls it only after it has joined its threads.
        atexit.register(note, path, "exit")
        note(path, "pay")
        threading.Event().wait()

    await context.step("pay", lambda: asyncio.to_thread(pay))


@durable_handler
async def hangs_until_cancelled(given: tuple[str, bool], context: DurableContext) -> None:
    path, is_in_step = given

    def hang() -> None:
        note(path, "hang")
        ctypes.PyDLL(None).sleep(1000)

    await context.step("first", lambda: None, undo=lambda: note(path, "undo"))
    if is_in_step:
        await context.step("hang", hang)
    elif not read_effects(Path(path)):
        hang()
    await context.sleep("rest", "1h")
