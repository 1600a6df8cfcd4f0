"""One value that travels between an attempt and a console. If it cannot, only that attempt fails."""

from __future__ import annotations

from typing import Literal, TypeAlias

from .._json import dumps
from .._running.link import Json
from .._running.outcome import to_failure
from .consoles import RequestError

Kind: TypeAlias = Literal["result", "error", "checkpoint", "chunk", "published state", "call", "payload"]

SMALL_BYTES = 4 * 1024
"""A smaller value is never the cause of a broken connection."""
BLAME_MAX = 20

_CODES: dict[Kind, str] = {
    "result": "result_invalid",
    "error": "handler_failed",
    "checkpoint": "state_invalid",
    "chunk": "stream_invalid",
    "published state": "stream_invalid",
    "call": "handler_failed",
    "payload": "payload_invalid",
}


class Part:
    __slots__ = ("_blame", "_blamed_at", "is_uploaded", "is_uploading", "kind", "number", "size", "text")

    def __init__(self, kind: Kind, text: bytes, number: int = 0) -> None:
        self.kind: Kind = kind
        self.text = text
        """Members of a JSON object, without the braces."""
        self.size = len(text)
        self.number = number
        """Of a checkpoint: how many the handler has saved, including this one."""
        self.is_uploading = self.is_uploaded = False
        self._blame, self._blamed_at = 0, -1

    @property
    def is_end(self) -> bool:
        return self.kind == "result" or self.kind == "error"

    @property
    def is_write(self) -> bool:
        return self.kind == "chunk" or self.kind == "published state"

    def replace(self, text: bytes) -> None:
        self.text, self.size = text, len(text)

    def blame(self, error: RequestError, renewals: int) -> Json | None:
        """Judges a failed request that carried only this value. Returns a failure if the value is the cause.

        A refusal is certain. Other failures count only while polls succeed: five resets or twenty gateway errors.
        """
        cause = str(error)
        if not error.is_refusal:
            is_small = self.size < SMALL_BYTES
            if error.code is not None or renewals == self._blamed_at or (is_small and not error.is_permanent):
                return None
            self._blame += 4 if error.is_reset or error.is_permanent else 1
            self._blamed_at = renewals
            if self._blame < BLAME_MAX:
                return None
            advice = "Check the limits and timeouts of the proxy in front of the console."
            cause = f"Its requests keep failing, and others succeed. {error.error.message} {advice}"
        message = f"The {self.kind} cannot be transferred: {cause}"[:1000]
        return to_failure(_CODES[self.kind], message, is_final=error.is_refusal)


def to_members(fields: Json) -> bytes:
    return dumps(fields)[1:-1]
