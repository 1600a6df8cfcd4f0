"""The rows of an outbox."""

from __future__ import annotations

import json

import pytest

from reeve_tasks import ReeveError, handler, new_task_id, outbox_row, signal_row


@handler(queue="mail", retries=2)
def greet(text: str) -> str:
    return text


def test_outbox_row_is_ascii_and_has_the_defaults_of_the_handler() -> None:
    task_id = new_task_id()
    row = outbox_row(greet, "\U0001f600\0", id=task_id, delay="1h")
    assert row.id == task_id
    assert row.request.isascii()
    options = {"queue": "mail", "retries": 2, "delayMs": 3_600_000}
    assert json.loads(row.request) == {"v": 1, "handler": "greet", "payload": "\U0001f600\0", **options}


def test_signal_row_names_its_task() -> None:
    task_id = new_task_id()
    row = signal_row(task_id, "approve", {"ok": True}, by="ann")
    signal = {"name": "approve", "payload": {"ok": True}, "by": "ann"}
    assert json.loads(row.request) == {"v": 1, "task": task_id, "signal": signal}
    assert row.id != task_id


def test_invalid_rows_raise() -> None:
    with pytest.raises(ReeveError, match="at: "):
        outbox_row("greet", {"at": object()})
    with pytest.raises(ReeveError, match="Invalid task id"):
        signal_row("order-1", "approve")
