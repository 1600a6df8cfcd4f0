"""Reeve's side of the benchmark."""

from typing import Any

from reeve_tasks import Reeve, TaskRequest, handler


@handler
def noop(payload: dict[str, Any]) -> None:
    pass


class Producer:
    def __init__(self) -> None:
        self._reeve = Reeve()

    def submit(self, payload: dict[str, Any]) -> Any:
        return self._reeve.submit(noop, payload)

    def submit_all(self, payloads: list[dict[str, Any]]) -> list[Any]:
        return self._reeve.submit_all([TaskRequest(noop, payload) for payload in payloads])

    def wait(self, task: Any) -> float:
        """Returns when the task has succeeded, in epoch seconds."""
        status = task.finished(timeout=120)
        assert status["outcome"] == "succeeded", status
        return status["finishedAt"] / 1000
