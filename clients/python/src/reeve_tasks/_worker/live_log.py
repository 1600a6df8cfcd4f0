"""The output of an attempt on its way to the console, which serves it while the attempt runs."""

from __future__ import annotations

import threading
from collections.abc import Callable

UNSENT_BYTES_MAX = 256 * 1024
"""Beyond it, the oldest unsent output is dropped, and the log says so."""
URGENT_BYTES = 32 * 1024
"""So much output does not wait for the next regular poll."""
KEPT_BYTES = 16 * 1024
"""The end of what a console has, which is sent again to a console that takes the worker over."""
MARK_BYTES = 40


class LiveLog:
    """A byte keeps its offset once it was sent, so that a console can skip what it already has. Thread-safe."""

    def __init__(self, encrypt: Callable[[str], str] | None = None) -> None:
        """`encrypt` returns a line for each token. The log is then cut only between lines."""
        self._encrypt = encrypt or str
        self._align = _align if encrypt is None else _align_to_line
        self.is_started = False
        """Whether a console may have a part of it."""
        self._lock = threading.RLock()
        self._unsent = bytearray()
        self._dropped = 0
        self._sent, self._sent_from = b"", 0
        self._acknowledged = 0

    @property
    def due_bytes(self) -> int:
        return self._sent_from + len(self._sent) - self._acknowledged + len(self._unsent)

    def add(self, text: str) -> bool:
        """Returns whether the backlog has just become urgent."""
        text = self._encrypt(text)
        with self._lock:
            before = len(self._unsent)
            self._unsent += text.encode(errors="replace")
            cut = self._align(self._unsent, max(0, len(self._unsent) - UNSENT_BYTES_MAX))
            del self._unsent[:cut]
            self._dropped += cut
            return before < URGENT_BYTES <= len(self._unsent)

    def take(self, room: int) -> tuple[int, bytes]:
        """Returns up to about `room` of the bytes that no console has acknowledged, and their offset."""
        with self._lock:
            self.is_started = True
            start = self._acknowledged - self._sent_from
            count = self._align(self._unsent, max(0, room - (len(self._sent) - start)))
            if count > 0:
                mark = self._encrypt(f"\n… {self._dropped} bytes dropped\n").encode() if self._dropped else b""
                self._sent, self._dropped = self._sent + mark + self._unsent[:count], 0
                del self._unsent[:count]
            return self._acknowledged, self._sent[start : self._align(self._sent, start + room + MARK_BYTES)]

    def acknowledge(self, offset: int) -> None:
        with self._lock:
            self._acknowledged = offset
            cut = self._align(self._sent, max(0, offset - self._sent_from - KEPT_BYTES))
            self._sent, self._sent_from = self._sent[cut:], self._sent_from + cut

    def rewind(self) -> None:
        with self._lock:
            self._acknowledged = self._sent_from


def _align(text: bytes | bytearray, at: int) -> int:
    """Returns the first boundary between characters from this index on."""
    while at < len(text) and text[at] & 0xC0 == 0x80:
        at += 1
    return min(at, len(text))


def _align_to_line(text: bytes | bytearray, at: int) -> int:
    return at and (text.find(b"\n", at - 1) + 1 or len(text))
