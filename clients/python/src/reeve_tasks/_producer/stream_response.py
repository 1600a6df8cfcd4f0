"""Relays the events of a task to a browser, as server-sent events."""

from __future__ import annotations

import contextlib
import re
from collections.abc import AsyncGenerator, Callable, Generator, Mapping
from typing import Any

from .._errors import ReeveError, invalid_argument, quote
from .._http.io import run_blocking
from .._json import dumps
from .event_reader import LAST_EVENT_SUFFIX, EventReader

UNAVAILABLE_ID = "unavailable"
# After these, the response only ends, so that the client reconnects and resumes.
_RESUMABLE_CODES = ("deadline_exceeded", "history_unavailable")
# The query parameters of a request in Django, Starlette, Flask and aiohttp.
_QUERY_ATTRIBUTES = ("GET", "query_params", "args", "query")


class Relay:
    def __init__(
        self, request: Any, open_reader: Callable[..., EventReader], after: str | None, state: bool | None
    ) -> None:
        if not hasattr(request, "headers"):
            advice = "Pass the request of Django, FastAPI, Starlette, Flask or aiohttp."
            raise invalid_argument("stream_response() requires the HTTP request, with its headers.", advice)
        query: Mapping[str, str] = next(
            (getattr(request, one) for one in _QUERY_ATTRIBUTES if hasattr(request, one)), dict[str, str]()
        )
        # A page cannot set the header of a new EventSource. Once that reconnects, its header is the later position.
        last_id: str = request.headers.get("Last-Event-ID") or query.get("lastEventId") or ""
        self.status, self._first = 200, b"retry: 1000\n\n"
        # Compression and nginx would hold events back.
        self.headers = {"Cache-Control": "no-store, no-transform", "X-Accel-Buffering": "no"}
        self._reader: EventReader | None = None
        if last_id == UNAVAILABLE_ID or last_id.endswith(LAST_EVENT_SUFFIX):
            # An EventSource reconnects whenever a response ends, until it gets this status.
            self.status, self._first = 204, b""
            return
        try:
            poll_ms = _parse_poll_ms(query.get("pollMs"))
            has_state = poll_ms is not None or (query.get("state") == "true" if state is None else state)
            self._reader = open_reader(after=last_id or after, state=has_state, poll_ms=poll_ms, mask_paths=True)
            self.headers["Content-Type"] = "text/event-stream; charset=utf-8"
        except ReeveError as error:
            self.status, self._first = 400, dumps({"code": error.code, "message": str(error)})
            self.headers["Content-Type"] = "application/json"

    async def read(self) -> bytes:
        """Returns the next part of the body, or nothing at its end."""
        if self._first or self._reader is None or self._reader.is_over:
            first, self._first = self._first, b""
            return first
        try:
            # A comment keeps proxies from timing out, and lets the server notice a client that has left.
            return b"".join(map(_format_event, await self._reader.read())) or b":\n\n"
        except ReeveError as error:
            self.close()
            event = {"type": "unavailable", "id": UNAVAILABLE_ID, "code": error.code}
            return b"" if error.code in _RESUMABLE_CODES else _format_event(event)

    def close(self) -> None:
        if self._reader is not None:
            self._reader.close()
        self._reader = None


class StreamResponse:
    """The status, headers and body of a response for a WSGI framework. It holds nothing until its body is read."""

    def __init__(self, relay: Relay) -> None:
        self.status: int = relay.status
        self.headers: dict[str, str] = relay.headers
        self.body: Generator[bytes, None, None] = _read_blocking(relay)


class AsyncStreamResponse:
    """The status, headers and body of a response for an ASGI framework. It holds nothing until its body is read."""

    def __init__(self, relay: Relay) -> None:
        self.status: int = relay.status
        self.headers: dict[str, str] = relay.headers
        self.body: AsyncGenerator[bytes, None] = _read(relay)


def _read_blocking(relay: Relay) -> Generator[bytes, None, None]:
    with contextlib.closing(relay):
        while part := run_blocking(relay.read()):
            yield part


async def _read(relay: Relay) -> AsyncGenerator[bytes, None]:
    with contextlib.closing(relay):
        while part := await relay.read():
            yield part


def _format_event(event: dict[str, Any]) -> bytes:
    """The events have no SSE name, so that `onmessage` gets them all."""
    return b"id: %s\ndata: %s\n\n" % (event["id"].encode(), dumps(event))


def _parse_poll_ms(text: str | None) -> int | None:
    if text is not None and not re.fullmatch("[0-9]{1,5}", text):
        raise invalid_argument(f"Invalid pollMs {quote(text)}: expected up to 99999 milliseconds.")
    return None if text is None else int(text)
