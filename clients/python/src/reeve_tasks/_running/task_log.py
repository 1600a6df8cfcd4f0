"""Copies the records of `logging` into the log of the task that has caused them."""

from __future__ import annotations

import contextlib
import contextvars
import logging
import os
from collections.abc import Callable

log = logging.getLogger("reeve")

current_log = contextvars.ContextVar[Callable[[str], None] | None]("reeve_task_log", default=None)
"""Takes a line. Asyncio tasks and `asyncio.to_thread` inherit it."""


class _TaskLogHandler(logging.Handler):
    def handle(self, record: logging.LogRecord) -> bool:
        """Takes no lock, because each task has a log of its own."""
        write = current_log.get()
        if write is None:
            return False
        try:
            line = self.format(record)
        except Exception as error:  # `handleError` would print the record's arguments to standard error.
            line = f"ERROR {record.name}: cannot format the record of {record.pathname}:{record.lineno}: {error!r}"
        with contextlib.suppress(Exception):  # Logging never fails a handler.
            write(line)
        return True


task_log_handler = _TaskLogHandler()
task_log_handler.setFormatter(logging.Formatter("%(levelname)s %(name)s: %(message)s"))

if hasattr(os, "register_at_fork"):
    # A process that a handler forks must not use the locks or the pipe of its parent.
    os.register_at_fork(after_in_child=lambda: current_log.set(None))


def capture_logging() -> None:
    """Cheap enough to call for each attempt, because `dictConfig` and others replace the root logger's handlers."""
    if task_log_handler not in logging.root.handlers:
        logging.root.addHandler(task_log_handler)
