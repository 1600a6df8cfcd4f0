"""The messages between a worker and one of its child processes."""

from __future__ import annotations

import marshal
import threading
from collections.abc import Callable
from multiprocessing.connection import Connection
from typing import Any


class Pipe:
    """Carries `(attempt number, method, arguments)` as plain data. Unlike pickle, marshal takes deep values."""

    def __init__(self, descriptor: int) -> None:
        self._connection: Any = Connection(descriptor)
        self._lock = threading.RLock()

    def send(self, number: int, method: str, *arguments: Any) -> None:
        """Blocks while the other side does not read. Raises `OSError` if it is gone."""
        data = marshal.dumps((number, method, arguments))
        with self._lock:
            self._connection.send_bytes(data)

    def receive(self) -> tuple[int, str, tuple[Any, ...]] | None:
        """Returns None if the other side is gone."""
        try:
            return marshal.loads(self._connection.recv_bytes())
        except (EOFError, OSError, ValueError):
            return None

    def close(self) -> None:
        self._connection.close()


class Remote:
    """Stands for the other side's `Link` or `Control`, and turns each call into a message."""

    def __init__(self, send: Callable[..., None], number: int) -> None:
        self._send, self._number = send, number

    def __getattr__(self, method: str) -> Callable[..., None]:
        return lambda *arguments: self._send(self._number, method, *arguments)
