"""The worker's own log, which gets no text of an encrypted task.

A thread does not inherit the context of its task, and a finalizer runs in that of any task. So once a process has seen
plaintext, it reports what it cannot trace to a task only by its type and its place in the code.
"""

from __future__ import annotations

import contextvars
import functools
import logging
import sys
import threading
import traceback
import warnings
from collections.abc import Callable
from typing import TextIO

from .._running.task_log import current_log, log, task_log_handler

_HIDDEN = "[hidden, because this process runs encrypted tasks]"

_is_encrypted = contextvars.ContextVar[bool | None]("reeve_task_is_encrypted", default=None)
"""`None` outside of a task."""
_has_plaintext = False
_lock = threading.Lock()


def enter_task(*, is_encrypted: bool) -> None:
    """Marks the current context as that of an attempt."""
    global _has_plaintext
    _is_encrypted.set(is_encrypted)
    if is_encrypted:
        with _lock:
            if not _has_plaintext:
                _has_plaintext = True
                _replace_hooks()


class _PrivateStreamHandler(logging.StreamHandler):  # pyright: ignore[reportMissingTypeArgument]
    """Writes to standard error. The records of an encrypted task go only to its own log."""

    def emit(self, record: logging.LogRecord) -> None:
        is_own = record.name == log.name and not record.exc_info
        if is_own or not _has_plaintext or _is_encrypted.get() is False or hasattr(record, "reeve_is_hidden"):
            super().emit(record)
        elif _is_encrypted.get() is None:
            # Other handlers share the record.
            copy = logging.makeLogRecord(vars(record))
            _hide_record(copy)
            super().emit(copy)


def _replace_hooks() -> None:
    """An application's own hook for exceptions stays, like its handlers of `logging`."""
    logging.getLogger("asyncio").addFilter(_hide_record)
    if threading.excepthook is threading.__excepthook__:
        threading.excepthook = _report_thread_error
    if sys.unraisablehook is sys.__unraisablehook__:
        sys.unraisablehook = _report_unraisable
    warnings.showwarning = functools.partial(_show_warning, warnings.showwarning)


def _hide_record(record: logging.LogRecord) -> bool:
    error = record.exc_info[1] if record.exc_info else None
    record.msg = f"{record.pathname}:{record.lineno}: {_HIDDEN}" if error is None else _describe(error)
    record.args = record.exc_info = record.exc_text = record.stack_info = None
    record.reeve_is_hidden = True
    return True


def _describe(error: BaseException) -> str:
    return f"{type(error).__name__}: {_HIDDEN}\n{''.join(traceback.format_tb(error.__traceback__))}".rstrip()


def _report_thread_error(report: threading.ExceptHookArgs) -> None:
    if report.exc_value is not None and not isinstance(report.exc_value, SystemExit):
        log.error("a thread has raised %s", _describe(report.exc_value))


def _report_unraisable(report: sys.UnraisableHookArgs) -> None:
    if report.exc_value is not None:
        log.error("Python has ignored %s", _describe(report.exc_value))


def _show_warning(
    show: Callable[..., None],
    message: Warning | str,
    category: type[Warning],
    filename: str,
    lineno: int,
    file: TextIO | None = None,
    line: str | None = None,
) -> None:
    is_encrypted, write = _is_encrypted.get(), current_log.get()
    if is_encrypted and write is not None:
        write(warnings.formatwarning(message, category, filename, lineno, line).rstrip())
    else:
        show(message if is_encrypted is False else _HIDDEN, category, filename, lineno, file, line)


def configure_logging(level: int | None = None) -> None:
    """Logs from the level INFO to standard error, unless the application has configured logging."""
    if all(one is task_log_handler for one in logging.root.handlers):
        logging.root.removeHandler(task_log_handler)
        logging.basicConfig(
            level=logging.INFO if logging.root.level == logging.WARNING else None,
            format="%(asctime)s %(levelname)s %(name)s: %(message)s",
            handlers=[_PrivateStreamHandler()],
        )
    if level is not None:
        logging.root.setLevel(level)
