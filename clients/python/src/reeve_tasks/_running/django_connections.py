"""What Django expects of a thread that runs application code."""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Generator
from typing import Any

from .task_log import log


def close_django_connections(*, is_thread_ending: bool = False) -> None:
    """Django does this after each request. Without it, a thread would keep a broken connection for ever."""
    database: Any = sys.modules.get("django.db")
    settings: Any = getattr(sys.modules.get("django.conf"), "settings", None)
    try:
        if database is not None and settings.configured:
            (database.connections.close_all if is_thread_ending else database.close_old_connections)()
    except Exception:
        log.exception("cannot close Django's database connections")


class _Scope:
    """What asgiref keeps a thread for."""


@contextlib.contextmanager
def own_django_connections() -> Generator[None, None, None]:
    """Gives `sync_to_async` a thread for this block, as Django does for a request, and then closes its connections.

    On the shared thread, that would close a connection under another task. asgiref's `ThreadSensitiveContext` is not
    used, because its exit blocks the event loop until the thread is idle.
    """
    adapter: Any = getattr(sys.modules.get("asgiref.sync"), "SyncToAsync", None)
    if "django" not in sys.modules or not hasattr(adapter, "context_to_thread_executor"):
        yield
        return
    scope = _Scope()
    token = adapter.thread_sensitive_context.set(scope)
    try:
        yield
    finally:
        with contextlib.suppress(ValueError):  # The garbage collector closes a coroutine in another context.
            adapter.thread_sensitive_context.reset(token)
        if (executor := adapter.context_to_thread_executor.pop(scope, None)) is not None:
            with contextlib.suppress(RuntimeError):  # The interpreter is exiting.
                executor.submit(close_django_connections, is_thread_ending=True)
            executor.shutdown(wait=False)
