"""Keeps connections alive between requests."""

from __future__ import annotations

import collections
import os
import time

from .connection import Connection
from .target import Console

IDLE_MAX = 64
IDLE_SECONDS_MAX = 30.0
"""A firewall may drop an idle connection without telling either side."""


class Pool:
    """The idle connections. It has no lock that a fork could copy while it is held: a deque is thread-safe."""

    def __init__(self, consoles: tuple[Console, ...]) -> None:
        self._idle = {console: collections.deque[tuple[Connection, float]]() for console in consoles}
        self._pid = os.getpid()

    def take(self, console: Console) -> Connection | None:
        # After a fork, the parent still uses these connections.
        if self._pid != os.getpid():
            self.clear()
        while True:
            try:
                connection, since = self._idle[console].pop()
            except IndexError:
                return None
            if time.monotonic() - since < IDLE_SECONDS_MAX and not connection.is_stale():
                return connection
            connection.close()

    def release(self, console: Console, connection: Connection) -> None:
        idle = self._idle[console]
        if connection.is_reusable and len(idle) < IDLE_MAX:
            idle.append((connection, time.monotonic()))
        else:
            connection.close()

    def clear(self) -> None:
        """Drops the idle connections, which close themselves."""
        for idle in self._idle.values():
            idle.clear()
        self._pid = os.getpid()
