"""Handlers that put their payload wherever a task can store something."""

from __future__ import annotations

import asyncio
import gc
import logging
import os
import threading
import warnings
from typing import Any

from reeve_tasks import Context, DurableContext, ReeveError, StepFailedError, durable_handler, handler


@handler
def echo(value: Any) -> Any:
    return value


@handler(retries=1, backoff=0.01)
def spread(secret: str, context: Context) -> list[str]:
    context.log("line of", secret[:40])
    logging.getLogger("shop").warning("record of %s", secret[:40])
    context.progress(0.5, secret)
    if context.attempt == 1:
        context.save(secret)
        raise OSError(secret[:40]) from KeyError(secret[:40])
    context.stream("words").write(secret[:40])
    context.publish({"card": secret[:40]})
    return [context.saved, context.submit_blocking("shout", secret[:40], queue=f"{context.queue}-node").result()]


@handler
def fail(secret: str, context: Context) -> None:
    context.log(secret)
    if context.tags.get("how") == "exit":
        os._exit(3)
    raise ValueError(f"{secret} was declined{'!' * 200}")


@handler
async def stray(secret: str) -> None:
    """Causes the reports that Python writes to standard error by itself."""

    def complain() -> None:
        logging.getLogger("shop").warning("record of %s", secret)
        logging.getLogger("shop").warning("%d", secret)
        warnings.warn_explicit(f"warning of {secret}", UserWarning, "shop.py", 1)

    def crash() -> None:
        complain()
        raise KeyError(secret)

    async def notify() -> None:
        raise ValueError(secret)

    class Receipt:
        def __del__(self) -> None:
            raise OSError(secret)

    thread = threading.Thread(target=crash, name=secret)
    thread.start()
    thread.join()
    Receipt()
    await asyncio.wait([asyncio.create_task(notify())])
    asyncio.get_running_loop().call_soon(int, secret)
    await asyncio.sleep(0)
    gc.collect()
    complain()


@handler
def chatter(secret: str, context: Context) -> None:
    for number in range(2000):
        context.log(number, secret)
    context.stopped.wait()


@handler
async def adopt(job: dict[str, str], context: Context) -> str:
    try:
        child = await context.submit(echo, job["secret"], queue=context.queue, encryption_key_id=job["key"])
        return await child.result()
    except ReeveError as error:
        return error.code


@durable_handler(retries=1, backoff=0.01)
async def order(job: dict[str, Any], context: DurableContext) -> list[Any]:
    secret: str = job["secret"]
    if job.get("restarts"):
        return context.restart({"secret": secret})

    def reserve() -> str:
        context.log("reserving", secret)
        context.stream("words").write(secret)
        return secret

    def decline() -> None:
        raise ValueError(secret)

    context.log("ordering", secret)
    context.publish(secret)
    found: list[Any] = [await context.step("reserve", reserve)]
    try:
        await context.step("pay", decline, retries=1, undo=lambda: None)
    except StepFailedError as error:
        found.append(error.error_message)
    shout = context.submit("shout", secret, child_key="shout", queue=f"{context.queue}-node")
    found += await context.all([shout, context.step("copy", lambda: secret)])
    failing = await context.submit(fail, secret, child_key="fail", queue=context.queue)
    found.append((await failing.finished())["error"]["message"].rstrip("!"))
    signal = await context.race([context.wait_for_signal("approve"), context.sleep("late", "1h")])
    found.append(signal and signal.payload)
    if context.retries_left:
        raise OSError(f"{secret} is replayed")
    return found


@durable_handler
async def undone(secret: str, context: DurableContext) -> None:
    def release(seat: str | None) -> None:
        assert seat == secret

    await context.step("seat", lambda: secret, undo=release)
    raise ValueError(secret)


@durable_handler
async def relay(_: None, context: DurableContext) -> Any:
    return (await context.wait_for_signal("go")).payload
