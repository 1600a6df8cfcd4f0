"""The requests about one task, for both kinds of handle."""

from __future__ import annotations

import contextlib
import functools
import os
import time
from collections.abc import Coroutine, Sequence
from typing import Any

from .._definitions import decode_result
from .._durations import Duration, to_ms, to_seconds
from .._encryption.cipher import Cipher
from .._encryption.keyring import KEY_BYTES
from .._errors import ReeveError
from .._http.deadline import Deadline
from .._http.transport import Request, Transport
from .._ids import new_task_id
from .._json import InvalidValueError, dumps, to_value
from .._options import check_name, without_none
from .._values.codec import decode
from .event_reader import EventReader
from .events import to_event
from .requests import check_names, encode_signal
from .stream_response import Relay

WAIT_SECONDS = 20.0
"""Below the idle timeout of common proxies."""
GRACE_SECONDS = 5.0
"""An id that is yet to be submitted is awaited for this long."""
GRACE_PAUSE_SECONDS = 0.25

_OUTCOME_VERBS = {"cancelled": "was cancelled", "lost": "was lost"}


class TaskCalls:
    def __init__(
        self, transport: Transport, task_id: str, result_type: object, placed: dict[str, Any] | None = None
    ) -> None:
        """`placed` is the response to its submit or lookup, which proves that the task exists."""
        self.task_id, self.joined = task_id, placed is not None and placed.get("joined") is True
        self._transport, self._path, self._result_type = transport, f"/tasks/{task_id}", result_type
        self._keys = transport.keys
        self._grace = GRACE_SECONDS if placed is None else 0
        self._key_id: str | None = None if placed is None or self.joined else placed.get("encryptionKeyId")
        """The key of the task, if this handle has learned it."""

    async def describe(self) -> dict[str, Any]:
        return await self._keys.decrypt(await self._transport.call(Request("GET", self._path)), keep=True)

    async def payload(self) -> Any:
        answer = await self._transport.call(Request("GET", f"{self._path}/value?of=payload"))
        form = (await self._keys.decrypt(answer))["value"]
        try:
            return decode(form)
        except InvalidValueError as error:
            raise ReeveError("payload_invalid", f"Cannot read the payload: {error}.", task_id=self.task_id) from error

    async def finished(self, timeout: Duration | None) -> dict[str, Any]:
        deadline, grace_end = _to_deadline(timeout), time.monotonic() + self._grace
        while True:
            wait = self._transport.limit_wait(WAIT_SECONDS)
            try:
                request = Request("GET", f"{self._path}?waitMs={round(wait * 1000)}", wait=wait)
                report = await self._transport.call(request, deadline)
            except ReeveError as error:
                error.task_id = self.task_id
                if error.reason == "outbox_pending":
                    grace_end = time.monotonic() + GRACE_SECONDS
                is_early = error.code == "task_unknown" and time.monotonic() < grace_end
                if not is_early and error.code != "history_unavailable":
                    raise
                deadline.obstacle = error
                await self._transport.io.sleep(deadline.limit(GRACE_PAUSE_SECONDS))
            else:
                if "omitted" in report:
                    message = f"This API key cannot read the result of task {self.task_id}."
                    advice = 'Use an API key with the "payloads" right.'
                    raise ReeveError("refused", message, reason="not_allowed", task_id=self.task_id, advice=advice)
                if "status" in report:
                    return await self._keys.decrypt(report["status"])
                deadline.obstacle = None
            deadline.check()

    async def result(self, timeout: Duration | None) -> Any:
        status = await self.finished(timeout)
        outcome = status["outcome"]
        if outcome == "succeeded":
            return decode_result(self.task_id, status.get("result"), self._result_type)
        reason = f": {status['error']['message']}" if "error" in status else ""
        message = f"Task {self.task_id} {_OUTCOME_VERBS.get(outcome, outcome)}{reason}"
        raise ReeveError(f"task_{outcome}", message, task_id=self.task_id, status=status)

    async def cancel(self, reason: str | None, *, by: str | None, force: bool, cascade: bool) -> None:
        body = dumps(to_value(without_none(reason=reason, by=by, force=force, cascade=cascade), "option"))
        await self._write(
            Request(
                "POST",
                f"{self._path}/cancel",
                body,
                is_write=True,
                recover=lambda failure: failure.problem.get("outcome") == "cancelled",
            )
        )

    async def retry(
        self, flags: dict[str, bool], *, from_step: str | None, from_release: str | None, by: str | None
    ) -> dict[str, Any]:
        fields = {name: True for name, is_set in flags.items() if is_set}
        fields |= without_none(fromRelease=from_release, by=by, **{"from": from_step})
        body, headers = dumps(to_value(fields, "option")), {"Idempotency-Key": new_task_id()}
        result = await self._write(Request("POST", f"{self._path}/retry", body, is_write=True, headers=headers))
        result.pop("done", None)
        task_id = result.pop("newTaskId", self.task_id)
        return {**result, "taskId": task_id}

    def send_signal(
        self, name: str, payload: object, *, id: str | None, wait: str | dict[str, Any] | None, by: str | None
    ) -> Coroutine[Any, Any, bool]:
        fields = to_value({"requestId": new_task_id(), **without_none(id=id, wait=wait, by=by)}, "signal")
        path = f"{self._path}/signals/{check_name(name, 'signal')}"
        signal = {"payload": encode_signal(payload), **fields}

        async def send(body: dict[str, Any]) -> dict[str, Any]:
            return await self._write(Request("POST", path, dumps(body), is_write=True))

        async def send_signal() -> bool:
            try:
                receipt = await send(await self._guess_encryption(signal))
            except ReeveError as error:
                if error.code != "encryption_key_mismatch":
                    raise
                self._key_id = error.encryption_key_id
                receipt = await send(await self._keys.encrypt_signal(signal, self._key_id))
            # A duplicate without the caller's `id` is this call's own earlier try, whose response was lost.
            return id is None or not receipt["duplicate"]

        return send_signal()

    async def _guess_encryption(self, signal: dict[str, Any]) -> dict[str, Any]:
        """The console refuses a wrong key, and names the right one. A client with keys never guesses plaintext."""
        keyring = self._keys.keyring
        key_id = self._key_id or keyring.default_id
        if key_id is not None or not keyring.has_keys:
            return await self._keys.encrypt_signal(signal, key_id)
        return {**signal, "payload": Cipher(new_task_id(), os.urandom(KEY_BYTES)).encrypt_value(None)}

    def create_token(
        self, *, streams: Sequence[str], signals: Sequence[str], cancel: bool, expires: Duration | None, by: str | None
    ) -> Coroutine[Any, Any, str]:
        grant = without_none(
            streams=check_names(streams, "stream"),
            signals=check_names(signals, "signal"),
            cancel=cancel,
            expires=None if expires is None else to_ms(expires, "expires"),
            by=by,
        )
        request = Request("POST", f"{self._path}/tokens", dumps(to_value(grant, "option")))

        async def create_token() -> str:
            return (await self._transport.call(request))["token"]

        return create_token()

    def open_reader(self, timeout: Duration | None, **options: Any) -> EventReader:
        return EventReader(self._transport, self.task_id, _to_deadline(timeout), grace=self._grace, **options)

    def open_relay(
        self, request: object, timeout: Duration | None, *, after: str | None, state: bool | None, **options: Any
    ) -> Relay:
        return Relay(request, functools.partial(self.open_reader, timeout, **options), after, state)

    async def read_events(self, reader: EventReader, published_type: object) -> list[Any]:
        types = {"published_type": published_type, "result_type": self._result_type}
        events = (to_event(wire, self.task_id, **types) for wire in await reader.read())
        return [event for event in events if event is not None]

    async def read_chunks(self, reader: EventReader, chunk_type: object) -> list[Any]:
        wires = [wire for wire in await reader.read() if wire["type"] in ("chunk", "reset")]
        return [to_event(wire, self.task_id, chunk_type=chunk_type) for wire in wires]

    async def _write(self, request: Request) -> dict[str, Any]:
        try:
            return await self._transport.call(request)
        except ReeveError as error:
            # An error response lacks the final status, which not every API key may see.
            if error.code in ("task_finished", "wait_closed"):
                with contextlib.suppress(ReeveError):
                    error.status = (await self.describe()).get("status")
            raise


def _to_deadline(timeout: Duration | None) -> Deadline:
    return Deadline() if timeout is None else Deadline(to_seconds(timeout, "timeout"))
