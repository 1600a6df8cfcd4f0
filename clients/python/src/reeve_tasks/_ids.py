"""Task ids."""

from __future__ import annotations

import os
import re
import threading
import time
import uuid

from ._errors import ReeveError, quote

_TASK_ID = re.compile(r"[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}")


class _Sequence:
    """The time and counter of the last id."""

    def __init__(self) -> None:
        self.reset()

    def reset(self) -> None:
        self._lock = threading.Lock()
        self._ms = self._count = 0

    def advance(self) -> tuple[int, int]:
        now = time.time_ns() // 1_000_000
        with self._lock:
            if now > self._ms:
                # Starting in the lower half of the 32-bit counter leaves room for two billion ids.
                self._ms, self._count = now, _random_bits(31)
            else:
                self._count += 1
            return self._ms, self._count


_sequence = _Sequence()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_sequence.reset)


def new_task_id() -> str:
    """Returns a new task id: a UUIDv7, so ids sort by creation time, also within one millisecond."""
    ms, count = _sequence.advance()
    number = ms << 80 | 7 << 76 | (count >> 20) << 64 | 2 << 62 | (count & 0xFFFFF) << 42 | _random_bits(42)
    text = f"{number:032x}"
    return f"{text[:8]}-{text[8:12]}-{text[12:16]}-{text[16:20]}-{text[20:]}"


def parse_task_id(value: object) -> str:
    text = str(value).strip().lower() if isinstance(value, str | uuid.UUID) else ""
    if _TASK_ID.fullmatch(text):
        return text
    advice = "Use a UUIDv7 from new_task_id(). To deduplicate by your own key, use `unique`."
    raise ReeveError("invalid_task", f"Invalid task id {quote(value)}.", advice=advice)


def _random_bits(count: int) -> int:
    return int.from_bytes(os.urandom(8), "big") >> (64 - count)
