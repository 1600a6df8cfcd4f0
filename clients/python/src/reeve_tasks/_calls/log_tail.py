"""The output of a durable handler or of a step."""

from __future__ import annotations

from .._running.link import Json

LOG_LENGTH_MAX = 16 * 1024


class LogTail:
    """The latest output, until it travels with the next message."""

    def __init__(self) -> None:
        self._text = ""

    def add(self, line: str) -> None:
        self._text = f"{self._text}{line}\n"[-LOG_LENGTH_MAX:]

    def take(self) -> list[Json]:
        text, self._text = self._text, ""
        return [{"log": text}] if text else []
