"""Reads the server-sent events of a task, through reconnects, each once and in order."""

from __future__ import annotations

import re
import time
import urllib.parse
from collections.abc import Sequence
from typing import Any

from .._errors import ReeveError, invalid_argument, quote
from .._http.connection import SILENCE_SECONDS, Connection
from .._http.deadline import Deadline
from .._http.failure import Failure, read_object, to_network_failure
from .._http.transport import RESPONSE_BYTES_MAX, Request, Transport, Tries
from .requests import check_names

LAST_EVENT_SUFFIX = "-end"
IDLE_SECONDS = 35.0
"""Two heartbeats were missed."""
POLL_MS = 1_000
"""Behind a proxy that buffers, a response arrives only when it ends, so the console is asked to end it this soon."""

_UNAVAILABLE = {
    "task_unknown": "The task does not exist.",
    "not_allowed": 'The task has sensitive values, and the API key lacks the "reveal" right.',
    "stream_expired": "The task was deleted or archived, and its streams are gone.",
    "invalid_argument": "The task is a command, a workflow, a sharded task or a broadcast, so it has no streams.",
}


class EventReader:
    """It holds no connection before the first `read`."""

    def __init__(
        self,
        transport: Transport,
        task_id: str,
        deadline: Deadline,
        *,
        grace: float,
        streams: Sequence[str] | None = None,
        after: str | None = None,
        waits: bool = False,
        state: bool = False,
        poll_ms: int | None = None,
        mask_paths: bool = False,
    ) -> None:
        """`grace` is how long a task that does not exist is awaited. With `poll_ms`, it reads only one response."""
        self._transport, self._task_id, self._deadline = transport, task_id, deadline
        self._streams = None if streams is None else check_names(streams, "stream")
        # Strip the suffix of the final event's id. With it, the console would answer 204 instead of sending that event
        # again.
        self._after = _check_event_id(after or "").removesuffix(LAST_EVENT_SUFFIX)
        self._waits, self._state, self._poll_ms = waits, state, poll_ms
        self._mask_paths = mask_paths
        self._grace_end = time.monotonic() + grace
        self._tries = Tries(transport, deadline)
        self._latest: dict[str, dict[str, Any]] = {}
        """The latest event of each type that a new connection repeats."""
        self._response: _Response | None = None
        self._failure: Failure | None = None
        self._is_polling = self._has_opened = False
        self.is_over = False

    async def read(self) -> list[dict[str, Any]]:
        """Returns the events that have arrived together, or none after a heartbeat or a failed try."""
        self._deadline.check()
        if self._failure is not None:
            failure, self._failure = self._failure, None
            await self._tries.fail(self._reconsider(failure))
        started = time.monotonic()
        try:
            return await self._transport.keys.decrypt(await self._read_response())
        except Failure as failure:
            is_silent = self._response is None or self._response.first_at is None
            if is_silent and time.monotonic() - started > SILENCE_SECONDS / 2:
                self._is_polling = True
            self._failure = failure
            self.close()
            return []

    def close(self) -> None:
        if self._response is not None:
            self._response.connection.close()
            self._response = None

    async def _read_response(self) -> list[dict[str, Any]]:
        console = self._tries.console
        if self._response is None:
            request, started_at = Request("GET", self._to_path()), time.monotonic()
            connection = await self._transport.open(request, console, self._deadline, "text/event-stream")
            self._response = _Response(connection, started_at)
        response = self._response
        try:
            batch = await response.read()
            if batch is None:
                self._end_response(response)
                return []
        except OSError as error:
            raise to_network_failure(error, console.url) from error
        if batch or response.age > POLL_MS / 1000:
            self._tries.succeed()
        events: list[dict[str, Any]] = []
        for event in batch:
            if event["type"] == "unavailable":
                message = _UNAVAILABLE.get(event["code"], f"The events of the task are unavailable ({event['code']}).")
                self._failure = Failure(ReeveError(event["code"], message, task_id=self._task_id), "final")
                self.close()
                return events
            events += self._accept(event, response.types)
        self._has_opened = True
        self.is_over = "finished" in response.types
        return events

    def _end_response(self, response: _Response) -> None:
        is_polled = self._is_polling and "state" in response.types
        is_polled = is_polled and time.monotonic() - response.started_at > POLL_MS / 2000
        if response.age > POLL_MS / 2000:
            self._is_polling = False
        self.is_over = response.connection.status == 204 or self._poll_ms is not None
        if not (self.is_over or is_polled):
            raise ConnectionError("the response has ended")
        self.close()

    def _reconsider(self, failure: Failure) -> Failure:
        code = failure.error.code
        is_early = code == "task_unknown" and not self._has_opened and time.monotonic() < self._grace_end
        # Some proxies answer 404 while their backend restarts.
        if is_early or code == "history_unavailable" or (failure.kind == "foreign" and self._has_opened):
            failure.kind = "transient"
        return failure

    def _to_path(self) -> str:
        poll_ms = POLL_MS if self._poll_ms is None and self._is_polling else self._poll_ms
        query = [
            *(("name", name) for name in self._streams or ()),
            *([("lastEventId", self._after)] if self._after else []),
            *([("waits", "true")] if self._waits else []),
            *([("state", "true")] if self._state else []),
            *([("maskPaths", "true")] if self._mask_paths else []),
            *([] if poll_ms is None else [("pollMs", str(poll_ms))]),
        ]
        return f"/tasks/{self._task_id}/stream?{urllib.parse.urlencode(query)}"

    def _accept(self, event: dict[str, Any], types: set[str]) -> list[dict[str, Any]]:
        """Returns what an event means for the consumer. `types` are those that this response has had."""
        kind = event["type"]
        self._after = event["id"]
        types.add(kind)
        if kind in ("chunk", "reset"):
            return [event] if self._streams is None or event.get("stream") in (None, *self._streams) else []
        events: list[dict[str, Any]] = []
        # A fresh retry may have removed the published state while there was no connection.
        if kind in ("state", "finished") and "published" in self._latest and "published" not in types:
            events.append({"type": "published", "id": event["id"].removesuffix(LAST_EVENT_SUFFIX), "value": None})
        if kind != "state" or self._state:
            events.append(event)
        return [one for one in events if self._is_news(one)]

    def _is_news(self, event: dict[str, Any]) -> bool:
        content = {**event, "id": None}
        before, self._latest[event["type"]] = self._latest.get(event["type"]), content
        return before != content


class _Response:
    def __init__(self, connection: Connection, started_at: float) -> None:
        self.connection, self.started_at = connection, started_at
        self.types: set[str] = set()
        self.first_at: float | None = None
        self._partial = bytearray()

    @property
    def age(self) -> float:
        """The seconds since its first bytes."""
        return 0 if self.first_at is None else time.monotonic() - self.first_at

    async def read(self) -> list[dict[str, Any]] | None:
        """Returns None at the end. Each event is one `data` line that includes its id."""
        part = await self.connection.read()
        if not part:
            return None
        # The console sends its first bytes at once.
        self.first_at, self.connection.silence = self.first_at or time.monotonic(), IDLE_SECONDS
        self._partial += part
        if len(self._partial) > RESPONSE_BYTES_MAX:
            raise ConnectionError("an event is too large")
        if b"\n" not in part:
            return []
        *lines, self._partial = self._partial.split(b"\n")
        events = (read_object(bytes(line[5:])) for line in lines if line.startswith(b"data:"))
        return [event for event in events if event is not None and "id" in event and "type" in event]


def _check_event_id(after: object) -> str:
    if isinstance(after, str) and re.fullmatch(f"(|0|[0-9]{{1,16}}-[0-9]{{1,15}})({LAST_EVENT_SUFFIX})?", after):
        return after
    raise invalid_argument(
        f"Invalid event id {quote(after)}.", 'Use the id of an earlier event, such as "4294967310-17".'
    )
