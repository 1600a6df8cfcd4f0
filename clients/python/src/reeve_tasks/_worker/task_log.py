"""Copies the records of `logging` into the log of the task that has caused them."""

from __future__ import annotations

import contextvars
import logging
import os
from collections.abc import Callable

log = logging.getLogger("reeve")

current_log = contextvars.ContextVar[Callable[[str], None] | None]("reeve_task_log", default=None)
"""Takes a line. Asyncio tasks and `asyncio.to_thread` inherit it."""
is_log_encrypted = contextvars.ContextVar[bool]("reeve_task_log_is_encrypted", default=False)


class _TaskLogHandler(logging.Handler):
    def handle(self, record: logging.LogRecord) -> bool:
        """Takes no lock, because each task has a log of its own."""
        write = current_log.get()
        if write is None:
            return False
        try:
            write(self.format(record))
        except Exception:
            self.handleError(record)
        return True


_handler = _TaskLogHandler()
_handler.setFormatter(logging.Formatter("%(levelname)s %(name)s: %(message)s"))

if hasattr(os, "register_at_fork"):
    # A process that a handler forks must not use the locks or the pipe of its parent.
    os.register_at_fork(after_in_child=lambda: current_log.set(None))


def capture_logging() -> None:
    """Cheap enough to call for each attempt, because `dictConfig` and others replace the root logger's handlers."""
    if _handler not in logging.root.handlers:
        logging.root.addHandler(_handler)


def configure_logging(level: int | None = None) -> None:
    """Logs from the level INFO to standard error, unless the application has configured logging."""
    if all(one is _handler for one in logging.root.handlers):
        logging.root.removeHandler(_handler)
        is_untouched = logging.root.level == logging.WARNING
        logging.basicConfig(
            level=logging.INFO if is_untouched else None, format="%(asctime)s %(levelname)s %(name)s: %(message)s"
        )
        # The records of an encrypted task go to its own log only.
        logging.root.handlers[0].addFilter(lambda record: record.name == log.name or not is_log_encrypted.get())
    if level is not None:
        logging.root.setLevel(level)
