"""The Python test worker. Its handlers match those of main.go."""

import asyncio
import logging
import os
import time
from typing import Any

from reeve_worker import Failure, Reeve, ReeveError, RetryAfter, Task, Worker

logging.basicConfig(level=logging.INFO)
reeve = Reeve()
settings = {"leaseMs": int(os.environ.get("LEASE_MS", 4000)), "slots": int(os.environ.get("SLOTS", 4))}
worker = Worker(reeve, queues=[os.environ["QUEUE"]], name=os.environ["NAME"], **settings)


@worker.handler
async def add(payload: Any, task: Task) -> Any:
    await asyncio.sleep(0.02)
    return payload["a"] + payload["b"]


@worker.handler
def note(payload: Any, task: Task) -> None:
    with open(os.environ["LEDGER"], "a") as ledger:
        ledger.write(task.id + "\n")
    time.sleep(0.02)


@worker.handler
def steps(payload: Any, task: Task) -> Any:
    """Saves each step, and fails between them."""
    done = (task.saved or 0) + 1
    task.progress(done / 3, f"step {done}")
    task.save(done)
    for index in range(30):
        task.write("out", f"{done}.{index}".ljust(5_000))
    task.publish(done)
    if done < 3:
        raise Failure(f"after step {done}", try_after_seconds=0.05)
    return {"done": done, "attempt": task.attempt}


@worker.handler
def later(payload: Any, task: Task) -> int:
    """Defers itself with a delay, and then with the header value in its payload."""
    if task.deferrals < 2:
        raise RetryAfter(payload if task.deferrals else 0.01, key="api")
    return task.deferrals


@worker.handler
async def hopeless(payload: Any, task: Task) -> None:
    raise Failure("there is no such file", "never")


@worker.handler
async def patient(payload: Any, task: Task) -> None:
    """Runs until it is cancelled."""
    task.save("begun")
    task.progress(0.5, "waiting")
    await asyncio.Event().wait()


@worker.handler
def hoard(payload: Any, task: Task) -> int:
    """Saves a large checkpoint and runs until its worker dies. The next attempt reports the checkpoint."""
    if task.saved is None:
        task.save("x" * 60_000)
        task.stopped.wait()
    return len(task.saved or "")


@worker.handler
def unfit(payload: Any, task: Task) -> int:
    """Produces a value that the API rejects."""
    if payload == "state":
        task.save(2**60 + 1)
    return 2**60 + 1


@worker.handler
def child(payload: Any, task: Task) -> str:
    return reeve.submit("add", payload, queue=os.environ["QUEUE"])


@worker.handler
def sized(payload: Any, task: Task) -> Any:
    """Produces values of the given lengths. With `resumes`, it fails once, and then returns its checkpoint."""
    if task.saved is not None:
        return task.saved
    if "chunk" in payload:
        task.write("out", "c" * payload["chunk"])
    if "save" in payload:
        task.save("s" * payload["save"])
    if "resumes" in payload:
        raise Failure("again")
    return "r" * payload.get("result", 0)


@worker.handler
def nested(payload: Any, task: Task) -> Any:
    """Produces a lone surrogate in nested lists."""
    value: Any = "a\ud800b"
    for _ in range(payload["levels"]):
        value = [value]
    if payload["as"] == "chunk":
        task.write("out", value)
    if payload["as"] == "state":
        task.save(value)
    return value if payload["as"] == "result" else None


@worker.handler
def submit(payload: Any, task: Task) -> Any:
    """Submits a task, with a short deadline if the payload names another console."""
    client = Reeve(payload["link"], submit_seconds=0.5) if "link" in payload else reeve
    try:
        return {"id": client.submit("none", **payload["options"])}
    except ReeveError as error:
        return {"id": error.task_id, "code": error.code}


worker.run()
