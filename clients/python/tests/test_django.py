"""Runs where Django is installed."""

from __future__ import annotations

import threading
from pathlib import Path
from typing import Any

import pytest

from reeve_tasks import DurableContext, durable_handler, handler
from reeve_tasks.testing import run_handler


def test_closes_the_connections_of_sync_to_async(tmp_path: Path) -> None:
    settings: Any = pytest.importorskip("django.conf").settings
    settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": str(tmp_path / "db")}})
    database: Any = pytest.importorskip("django.db")
    used: list[tuple[Any, threading.Thread]] = []

    def connect() -> None:
        database.connection.ensure_connection()
        used.append((database.connections["default"], threading.current_thread()))

    query: Any = pytest.importorskip("asgiref.sync").sync_to_async(connect)

    @handler
    async def plain(_: None) -> None:
        await query()

    @durable_handler
    async def durable(_: None, context: DurableContext) -> None:
        await context.step("query", lambda: query())

    assert [run_handler(one).outcome for one in (plain, durable)] == ["succeeded"] * 2
    for _, thread in used:
        thread.join(10)
    assert [connection.connection for connection, _ in used] == [None, None]
