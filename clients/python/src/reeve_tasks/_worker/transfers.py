"""Moves large values in requests of their own, beside the polls."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable

from .._json import dumps
from .._running.link import Json
from .._running.outcome import VALUE_BYTES_MAX, to_failure
from .._running.task_log import log
from .attempt import Attempt
from .consoles import Consoles, RequestError
from .lease import Lease
from .part import Kind, Part, to_members

SILENCE_SECONDS = 60.0
TRANSFERS_MAX = 4

_INPUTS: dict[str, Kind] = {"payload": "payload", "saved": "checkpoint"}


def has_downloads(task: Json) -> bool:
    return "payloadReference" in task or "savedReference" in task


class Transfers:
    """Each method blocks until the transfer has succeeded, or the attempt is over."""

    def __init__(self, consoles: Consoles, wake: Callable[[], None]) -> None:
        self._consoles, self._wake = consoles, wake
        self._permits = threading.Semaphore(TRANSFERS_MAX)

    def download(self, lease: Lease, attempt: Attempt, task: Json) -> None:
        """Replaces the references in the task with their values."""
        for field, kind in _INPUTS.items():
            reference = task.pop(f"{field}Reference", None)
            if reference is None:
                continue
            part = Part(kind, b"")
            part.size = VALUE_BYTES_MAX  # It is only known to be large.
            answer = self._repeat(lease, attempt, part, "download", dumps({"reference": reference}))
            if answer is None:
                return
            task[field] = answer["value"]

    def upload(self, lease: Lease, attempt: Attempt, part: Part) -> None:
        """Replaces the value in the part with its reference."""
        field = "result" if part.kind == "result" else "save"
        value = memoryview(part.text)[len(field) + len('"":') :]
        body = b'{%b,%b,"value":%b}' % (attempt.identity, to_members({"lease": lease.text, "of": field}), value)
        answer = self._repeat(lease, attempt, part, "upload", body)
        if answer is None:
            return
        if "reference" in answer:
            part.replace(to_members({f"{field}Reference": answer["reference"]}))
        part.is_uploaded = True
        self._wake()

    def _repeat(self, lease: Lease, attempt: Attempt, part: Part, route: str, body: bytes) -> Json | None:
        pause = 0.25
        while not attempt.is_over:
            try:
                with self._permits:
                    return self._consoles.transfer(f"{lease.path}/{route}", body, SILENCE_SECONDS)
            except RequestError as error:
                is_missing = error.code == "blob_missing"
                failure = to_failure("blob_missing", str(error)) if is_missing else part.blame(error, lease.renewals)
                if failure is not None:
                    attempt.abandon(failure)
                    break
                log.warning("%s for task %s failed, retrying in %.1f s: %s", route, attempt.id, pause, error)
            time.sleep(pause)
            pause = min(5.0, pause * 2)
        return None
