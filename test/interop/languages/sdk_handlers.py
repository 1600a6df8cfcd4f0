"""The test worker of the Python SDK. Its handlers match those of main.go."""

import asyncio
import os
import time
from typing import Any

from reeve_tasks import AsyncReeve, Context, DoNotRetry, Reeve, ReeveError, RetryAfter, Worker, handler


@handler
async def add(payload: dict[str, int]) -> int:
    await asyncio.sleep(0.02)
    return payload["a"] + payload["b"]


@handler
def note(_: Any, context: Context) -> None:
    with open(os.environ["LEDGER"], "a") as ledger:
        ledger.write(context.task_id + "\n")
    time.sleep(0.02)


@handler
def steps(_: Any, context: Context) -> Any:
    """Saves each step, and fails between them."""
    done = (context.saved or 0) + 1
    context.progress(done / 3, f"step {done}")
    context.save(done)
    for index in range(30):
        context.stream("out").write(f"{done}.{index}".ljust(5_000))
    context.publish(done)
    if done < 3:
        raise RetryAfter(0.05, use_retry=True, message=f"after step {done}")
    return {"done": done, "attempt": context.attempt}


@handler
def later(header: str, context: Context) -> int:
    """Defers itself with a delay, and then with the header value in its payload."""
    if context.deferrals < 2:
        raise RetryAfter(header if context.deferrals else 0.01, key="api")
    return context.deferrals


@handler
async def hopeless() -> None:
    raise DoNotRetry("there is no such file")


@handler
async def patient(_: Any, context: Context) -> None:
    """Runs until it is cancelled."""
    context.save("begun")
    context.progress(0.5, "waiting")
    await asyncio.Event().wait()


@handler
def hoard(_: Any, context: Context) -> int:
    """Saves a large checkpoint and runs until its worker dies. The next attempt reports the checkpoint."""
    if context.saved is None:
        context.save("x" * 60_000)
        context.stopped.wait()
    return len(context.saved or "")


@handler
def unfit(what: str, context: Context) -> Any:
    """Produces a value that cannot be stored."""
    if what == "state":
        context.save(object())
    return object()


@handler
async def child(payload: Any) -> str:
    async with AsyncReeve() as reeve:
        return (await reeve.submit(add, payload, queue=os.environ["QUEUE"])).id


@handler
async def sized(payload: Any, context: Context) -> Any:
    """Produces values of the given lengths, and waits for none. With `resumes`, it returns its checkpoint later."""
    if context.saved is not None:
        return context.saved
    if "chunk" in payload:
        context.stream("out").write("c" * payload["chunk"])
    if "save" in payload:
        context.save("s" * payload["save"])
    if "resumes" in payload:
        raise RuntimeError("again")
    return "r" * payload.get("result", 0)


@handler
def nested(payload: Any, context: Context) -> Any:
    """Produces a lone surrogate in nested lists."""
    value: Any = "a\ud800b"
    for _ in range(payload["levels"]):
        value = [value]
    if payload["as"] == "chunk":
        context.stream("out").write(value)
    if payload["as"] == "state":
        context.save(value)
    return value if payload["as"] == "result" else None


@handler
def submit(payload: Any) -> Any:
    """Submits a task, with a short deadline if the payload names another console."""
    options = {name: value["key"] if name == "unique" else value for name, value in payload["options"].items()}
    with Reeve(payload["link"], timeout=0.5) if "link" in payload else Reeve() as reeve:
        try:
            return {"id": reeve.submit("none", **options).id}
        except ReeveError as error:
            return {"id": error.task_id, "code": error.code}


if __name__ == "__main__":
    slots, has_processes = int(os.environ.get("SLOTS", 4)), "PROCESSES" in os.environ
    Worker(
        "__main__",
        queues=os.environ["QUEUE"],
        name=os.environ["NAME"],
        lease=f"{os.environ.get('LEASE_MS', 4000)}ms",
        concurrency=slots,
        processes=slots if has_processes else None,
    ).run()
