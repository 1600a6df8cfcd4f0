"""A process that kills the handlers' processes when the lease has ended and their parent is frozen.

They cannot watch the lease themselves, because one that holds the GIL would miss its renewals.
This file is also that process's script, so it imports nothing from the package.
"""

from __future__ import annotations

import contextlib
import math
import os
import select
import signal
import subprocess
import sys
import threading
import time

STEP_SECONDS = 0.1
"""A deadline is not moved by less, so that a busy worker seldom wakes the watchdog."""


class Watchdog:
    """The parent's side. No call blocks."""

    def __init__(self) -> None:
        self._deadline = math.inf
        self._lock = threading.Lock()
        command = [sys.executable, "-I", "-S", __file__]
        self._process = subprocess.Popen(command, stdin=subprocess.PIPE, bufsize=0, start_new_session=True)
        assert self._process.stdin is not None
        self._input = self._process.stdin
        os.set_blocking(self._input.fileno(), False)

    def add(self, group: int) -> None:
        self._send(f"+{group}")

    def remove(self, group: int) -> None:
        self._send(f"-{group}")

    def set_deadline(self, deadline: float) -> None:
        """Takes a time of `time.monotonic`, which all processes of a machine share."""
        if not self._deadline <= deadline < self._deadline + STEP_SECONDS:
            self._deadline = deadline
            self._send(f"={deadline}")

    def close(self) -> None:
        with self._lock:
            self._input.close()
        self._process.kill()
        self._process.wait()

    def _send(self, line: str) -> None:
        with self._lock, contextlib.suppress(OSError, ValueError):
            self._input.write(f"{line}\n".encode())


def _watch() -> None:
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, signal.SIG_IGN)
    groups, deadline, rest = set[int](), math.inf, b""
    while True:
        if not select.select([0], [], [], None if deadline == math.inf else max(0, deadline - time.monotonic()))[0]:
            deadline = math.inf
            while groups:
                with contextlib.suppress(OSError):
                    os.killpg(groups.pop(), signal.SIGKILL)
            continue
        if not (data := os.read(0, 65_536)):
            return
        *lines, rest = (rest + data).split(b"\n")
        for line in lines:
            if line.startswith(b"="):
                deadline = float(line[1:])
            else:
                (groups.add if line.startswith(b"+") else groups.discard)(int(line[1:]))


if __name__ == "__main__":
    _watch()
