"""Celery's side of the benchmark, with Reeve's guarantees: a task survives its worker, and its result is stored."""

import datetime
import os
import time
from typing import Any

from celery import Celery
from celery.backends.redis import RedisBackend

# A submit would also subscribe to its result, which Reeve's does not.
RedisBackend.on_task_call = lambda *_: None

app = Celery("bench", broker=os.environ["REDIS_URL"], backend=os.environ["REDIS_URL"])
app.conf.update(task_acks_late=True, broker_pool_limit=100, worker_prefetch_multiplier=int(os.environ["PREFETCH"]))


@app.task
def noop(payload: dict[str, Any]) -> None:
    pass


class Producer:
    def submit(self, payload: dict[str, Any]) -> str:
        return noop.delay(payload).id

    def submit_all(self, payloads: list[dict[str, Any]]) -> list[str]:
        return [self.submit(payload) for payload in payloads]

    def wait(self, task_id: str) -> float:
        """Returns when the task has succeeded, in epoch seconds."""
        deadline = time.monotonic() + 120
        while (meta := app.backend.get_task_meta(task_id))["status"] == "PENDING" and time.monotonic() < deadline:
            time.sleep(0.05)
        assert meta["status"] == "SUCCESS", meta
        return datetime.datetime.fromisoformat(meta["date_done"]).replace(tzinfo=datetime.timezone.utc).timestamp()
