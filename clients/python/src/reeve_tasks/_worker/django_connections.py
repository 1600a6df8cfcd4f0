"""What Django expects of a thread that runs application code."""

from __future__ import annotations

import sys
from typing import Any

from .task_log import log


def close_django_connections() -> None:
    """Django does this after each request. Without it, a thread would keep a broken connection for ever."""
    database: Any = sys.modules.get("django.db")
    settings: Any = getattr(sys.modules.get("django.conf"), "settings", None)
    try:
        if database is not None and settings.configured:
            database.close_old_connections()
    except Exception:
        log.exception("cannot close Django's database connections")
