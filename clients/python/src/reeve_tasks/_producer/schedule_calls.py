"""The requests about schedules, for both clients."""

from __future__ import annotations

import urllib.parse
from collections.abc import Coroutine, Mapping, Sequence
from datetime import date, datetime, timezone
from typing import Any, Literal

from .._definitions import Handler, to_task_fields
from .._durations import Duration, to_ms
from .._errors import ReeveError, quote
from .._http.transport import Request, Transport
from .._ids import new_task_id
from .._json import dumps
from .._options import SCHEDULED_OPTIONS, KeyOption, ScheduledOptions, to_camel_case, to_time, without_none
from .requests import to_value
from .task_calls import TaskCalls


class ScheduleOptions(ScheduledOptions, KeyOption, total=False):
    """When a schedule runs, and the options of its tasks."""

    cron: str | Sequence[str] | None
    every: Duration | None
    phase: Duration | None
    time_zone: str | None
    spread: Duration | None
    from_: datetime | str | None
    until: datetime | str | None
    except_: date | str | Sequence[date | str] | None
    times: int | None
    overlap: Literal["skip", "wait", "replace", "allow"] | None
    missed: Literal["latest", "all"] | None
    late: Duration | None
    pause_after_failures: int | None


_ALL_OPTIONS = ScheduleOptions.__optional_keys__
_TIMING_OPTIONS = _ALL_OPTIONS - SCHEDULED_OPTIONS - KeyOption.__optional_keys__


class ScheduleCalls:
    def __init__(self, transport: Transport) -> None:
        self._transport = transport

    def put(
        self, name: str, handler: Handler[Any, Any] | str, payload: object, options: Mapping[str, object]
    ) -> Coroutine[Any, Any, dict[str, Any]]:
        own = {option: value for option, value in options.items() if option not in _TIMING_OPTIONS}
        task = to_task_fields(handler, payload, own, _ALL_OPTIONS)
        # The handler may have these defaults, which do not apply to a scheduled task.
        task = {field: value for field, value in task.items() if field not in ("delayMs", "trace")}
        timing = {
            to_camel_case(option): _convert_timing(value, option)
            for option, value in without_none(**options).items()
            if option in _TIMING_OPTIONS
        }
        path = _to_path(name)

        async def put() -> dict[str, Any]:
            body = dumps({**timing, "task": await self._transport.keys.encrypt_task(task, name)})
            return await self._read(Request("PUT", path, body, is_write=True))

        return put()

    async def get(self, name: str) -> dict[str, Any]:
        return await self._read(Request("GET", _to_path(name)))

    async def list_all(self) -> list[dict[str, Any]]:
        return (await self._read(Request("GET", "/schedules")))["schedules"]

    async def next(self, name: str, count: int) -> list[datetime]:
        path = f"{_to_path(name)}/next?{urllib.parse.urlencode({'count': count})}"
        times = (await self._transport.call(Request("GET", path)))["next"]
        return [datetime.fromtimestamp(ms / 1000, timezone.utc) for ms in times]

    async def run(self, name: str) -> TaskCalls:
        headers = {"Idempotency-Key": new_task_id()}
        placed = await self._transport.call(
            Request("POST", f"{_to_path(name)}/run", b"{}", is_write=True, headers=headers)
        )
        return TaskCalls(self._transport, placed["taskId"], Any, placed)

    async def backfill(
        self, name: str, from_: object, until: object, *, parallel: int | None, rerun: str | None, dry_run: bool
    ) -> dict[str, Any]:
        span = {
            "from": to_time(from_, "from_", code="invalid_argument"),
            "until": to_time(until, "until", code="invalid_argument"),
        }
        body = dumps({**span, **without_none(parallel=parallel, rerun=rerun, dryRun=dry_run)})
        transport = self._transport
        # The console answers when it has submitted every run.
        request = Request(
            "POST",
            f"{_to_path(name)}/backfill",
            body,
            wait=transport.timeout,
            is_write=not dry_run,
            is_repeatable=rerun is None or dry_run,
        )
        return await transport.call(request)

    async def change(self, name: str, action: str, **fields: str | None) -> dict[str, Any]:
        body = dumps(without_none(**fields))
        return await self._read(Request("POST", f"{_to_path(name)}/{action}", body, is_write=True))

    async def delete(self, name: str) -> None:
        request = Request(
            "DELETE", _to_path(name), is_write=True, recover=lambda failure: failure.error.code == "schedule_unknown"
        )
        await self._transport.call(request)

    async def _read(self, request: Request) -> dict[str, Any]:
        return await self._transport.keys.decrypt(await self._transport.call(request), keep=True)


def _to_path(name: object) -> str:
    if not isinstance(name, str) or not name.strip("."):
        raise ReeveError(
            "invalid_schedule", f"Invalid schedule name {quote(name)}.", advice='Use a name such as "nightly".'
        )
    return f"/schedules/{urllib.parse.quote(name, safe='')}"


def _convert_timing(value: object, name: str) -> Any:
    if name in ("every", "phase", "spread", "late"):
        return to_ms(value, name, code="invalid_schedule")
    if name in ("from_", "until"):
        return to_time(value, name, code="invalid_schedule")
    return to_value(value, name, "invalid_schedule")
