"""The handlers of the worker's tests. A child process imports them too."""

from __future__ import annotations

import asyncio
import ctypes
import logging
import os
import signal
import subprocess
import sys
import time
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from reeve_tasks import BatchContext, Context, DoNotRetry, RetryAfter, batch_handler, handler

logger = logging.getLogger("shop")
logger.setLevel(logging.INFO)


@dataclass
class Order:
    cents: int
    note: str = ""


@handler(retries=2, timeout="5m")
def double(order: Order) -> Order:
    return Order(order.cents * 2)


@handler
async def echo(payload: Any) -> Any:
    return payload


@handler(retries=2)
def describe(_: Any, context: Context) -> Any:
    names = "task_id handler queue worker_id attempt retries_left deferrals fence tags submitted_at schedule shard"
    facts = {name: getattr(context, name) for name in [*names.split(), "trace", "saved"]}
    return facts | {name: getattr(facts[name], "__dict__", None) for name in ("schedule", "shard")}


@handler
def fail(how: str) -> int:
    if how == "final":
        raise DoNotRetry("no such file")
    if how == "later":
        raise RetryAfter(1.5, key="api")
    if how == "header":
        raise RetryAfter("30", use_retry=True)
    if how == "exit":
        sys.exit(3)
    if how == "cause":
        raise KeyError("card") from OSError("refused")
    wrong: Any = {"type": "five", "boolean": True}
    return wrong[how]


@handler
async def chat(name: str, context: Context) -> None:
    for line in range(3):
        logger.info("%s %d", name, line)
        await asyncio.sleep(0)
    await asyncio.to_thread(logger.warning, "%s in a thread", name)
    context.log(name, "ends")


@handler
def flood(_: Any, context: Context) -> None:
    for line in range(1_000):
        context.log("line", line, "x" * 100)
    raise ValueError("enough")


@handler
def produce(size: int, context: Context) -> str:
    for index in range(40):
        context.stream("out").write(f"{index}".ljust(5_000))
        context.publish(index)
    context.save("s" * size)
    return "r" * size


@handler
async def produce_async(size: int, context: Context) -> str:
    for index in range(40):
        await context.stream("out").write(f"{index}".ljust(5_000))
        context.publish(index)
    await context.save("s" * size)
    return "r" * size


@handler
async def patient(_: Any, context: Context) -> None:
    logger.info("waiting")
    context.progress(0.5, str(os.getpid()))
    try:
        await asyncio.Event().wait()
    finally:
        logger.info("%s", context.stop_reason)
        await context.save("partial")


@handler
def gated(gate: str, context: Context) -> int:
    """Ignores a stop, and returns once the file exists."""
    logger.info("waiting")
    context.progress(0.5, str(os.getpid()))
    while not Path(gate).exists():
        time.sleep(0.01)
    return context.attempt


@handler
async def offloading(gate: str, context: Context) -> None:
    """Leaves a thread behind when it is cancelled."""
    await asyncio.to_thread(gated, gate, context)


@handler
def diary(gate: str, context: Context) -> None:
    """Logs each line that is appended to the file, until it is "end"."""
    seen = 0
    while "end" not in (lines := Path(gate).read_text().splitlines())[:seen]:
        for line in lines[seen:]:
            context.log(line)
        seen = len(lines)
        time.sleep(0.01)


@handler
def hog(_: Any, context: Context) -> None:
    """Starts a subprocess, and holds the GIL."""
    logger.info("hogging")
    context.progress(0.5, f"{os.getpid()} {subprocess.Popen(['sleep', '120']).pid}")
    ctypes.PyDLL(None).sleep(120)


@handler
def crash() -> None:
    logger.info("last words")
    os.kill(os.getpid(), signal.SIGKILL)


@handler
def record(ledger: str, context: Context) -> None:
    with open(ledger, "a") as file:
        file.write(f"{context.task_id}\n")
    time.sleep(0.02)


@batch_handler(size=4, wait="1h", by="tenant")
def double_all(orders: Sequence[Order], context: BatchContext) -> list[Order | Exception]:
    context.log("called")
    if any(order.note == "poison" for order in orders):
        raise DoNotRetry("poison")
    note = f"{context.key} {len(context.items)}"
    return [Order(order.cents * 2, note) if order.cents else ValueError("free") for order in orders]


@batch_handler(size=2, wait="1h")
def wait_for_file(paths: Sequence[str], context: BatchContext) -> None:
    context.progress(0, "started")
    while not Path(paths[0]).exists() and not context.stopped.wait(0.01):
        pass
