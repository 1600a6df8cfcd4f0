"""Reeve's side of the benchmark."""

import itertools
import time
from typing import Any

from reeve_tasks import DurableContext, Reeve, TaskRequest, durable_handler, handler


@handler
def noop(payload: dict[str, Any]) -> None:
    pass


@durable_handler
async def steps(count: int, context: DurableContext) -> list[float]:
    """Returns the seconds from the start of each step to the start of the next, which includes its record."""
    starts = [await context.step(f"step {index}", time.monotonic) for index in range(count + 1)]
    return [after - before for before, after in itertools.pairwise(starts)]


class Producer:
    def __init__(self) -> None:
        self._reeve = Reeve()

    def submit(self, payload: dict[str, Any]) -> Any:
        return self._reeve.submit(noop, payload)

    def submit_all(self, payloads: list[dict[str, Any]]) -> list[Any]:
        return self._reeve.submit_all([TaskRequest(noop, payload) for payload in payloads])

    def time_steps(self, count: int) -> list[float]:
        return self._reeve.submit(steps, count).result(timeout=120)

    def wait(self, task: Any) -> float:
        """Returns when the task has succeeded, in epoch seconds."""
        status = task.finished(timeout=120)
        assert status["outcome"] == "succeeded", status
        return status["finishedAt"] / 1000
