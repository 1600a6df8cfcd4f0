"""The schedules of both clients."""

from __future__ import annotations

import builtins
import urllib.parse
from collections.abc import Coroutine, Sequence
from datetime import date, datetime
from typing import TYPE_CHECKING, Any, Literal, TypeVar, overload

from .._definitions import Handler, to_task_fields
from .._durations import Duration, to_datetime, to_ms
from .._eager import eager
from .._errors import ReeveError, quote
from .._http.io import run_blocking
from .._http.transport import Request, Transport
from .._ids import new_task_id
from .._json import dumps, to_value
from .._options import SCHEDULED_OPTIONS, KeyOption, ScheduledOptions, to_camel_case, to_time, without_none
from .task import AsyncTask, Task
from .task_calls import TaskCalls

if TYPE_CHECKING:
    from typing_extensions import Unpack

P = TypeVar("P")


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


class AsyncSchedules:
    """The schedules of the cluster. Each is returned as the HTTP API has it."""

    def __init__(self, transport: Transport) -> None:
        self._transport = transport

    @overload
    async def put(
        self, name: str, handler: Handler[P, Any], payload: P, **options: Unpack[ScheduleOptions]
    ) -> dict[str, Any]: ...
    @overload
    async def put(
        self, name: str, handler: Handler[None, Any], **options: Unpack[ScheduleOptions]
    ) -> dict[str, Any]: ...
    @overload
    async def put(
        self, name: str, handler: str, payload: object = None, **options: Unpack[ScheduleOptions]
    ) -> dict[str, Any]: ...
    @eager
    def put(
        self, name: str, handler: Handler[Any, Any] | str, payload: object = None, **options: Any
    ) -> Coroutine[Any, Any, dict[str, Any]]:
        """Creates or replaces a schedule. It needs `cron` or `every`, and takes the options of its tasks too."""
        return _put(self._transport, name, handler, payload, options)

    async def get(self, name: str) -> dict[str, Any]:
        """Returns a schedule, or raises `schedule_unknown`."""
        return await _read(self._transport, Request("GET", _to_path(name)))

    async def list(self) -> builtins.list[dict[str, Any]]:
        """Returns all schedules."""
        return (await _read(self._transport, Request("GET", "/schedules")))["schedules"]

    async def next(self, name: str, count: int = 10) -> builtins.list[datetime]:
        """Returns the next run times in UTC, or none while the schedule is paused."""
        path = f"{_to_path(name)}/next?{urllib.parse.urlencode({'count': count})}"
        times = (await self._transport.call(Request("GET", path)))["next"]
        return [to_datetime(ms) for ms in times]

    async def run(self, name: str) -> AsyncTask[Any]:
        """Submits the task of the schedule now."""
        return AsyncTask(await _run(self._transport, name))

    async def backfill(
        self,
        name: str,
        from_: datetime | str,
        until: datetime | str,
        *,
        parallel: int | None = None,
        rerun: Literal["failed", "all"] | None = None,
        dry_run: bool = False,
    ) -> dict[str, Any]:
        """Submits the past runs before `until`, and returns their counts."""
        span = {
            "from": to_time(from_, "from_", code="invalid_argument"),
            "until": to_time(until, "until", code="invalid_argument"),
        }
        body = dumps({**span, **without_none(parallel=parallel, rerun=rerun, dryRun=dry_run)})
        # The console answers when it has submitted every run.
        request = Request(
            "POST",
            f"{_to_path(name)}/backfill",
            body,
            wait=self._transport.timeout,
            is_write=not dry_run,
            is_repeatable=rerun is None or dry_run,
        )
        return await self._transport.call(request)

    async def pause(self, name: str, reason: str | None = None) -> dict[str, Any]:
        """Stops submitting tasks."""
        return await self._change(name, "pause", reason=reason)

    async def resume(self, name: str, *, missed: Literal["submit"] | None = None) -> dict[str, Any]:
        """Ends a pause. The runs that it has missed are skipped unless `missed` is `submit`."""
        return await self._change(name, "resume", missed=missed)

    async def delete(self, name: str) -> None:
        """Deletes a schedule, and keeps the tasks that it has submitted."""
        request = Request(
            "DELETE", _to_path(name), is_write=True, recover=lambda failure: failure.error.code == "schedule_unknown"
        )
        await self._transport.call(request)

    async def _change(self, name: str, action: str, **fields: str | None) -> dict[str, Any]:
        body = dumps(without_none(**fields))
        return await _read(self._transport, Request("POST", f"{_to_path(name)}/{action}", body, is_write=True))


class Schedules:
    """Like `AsyncSchedules`, for the blocking client."""

    def __init__(self, transport: Transport) -> None:
        self._transport, self._calls = transport, AsyncSchedules(transport)

    @overload
    def put(
        self, name: str, handler: Handler[P, Any], payload: P, **options: Unpack[ScheduleOptions]
    ) -> dict[str, Any]: ...
    @overload
    def put(self, name: str, handler: Handler[None, Any], **options: Unpack[ScheduleOptions]) -> dict[str, Any]: ...
    @overload
    def put(
        self, name: str, handler: str, payload: object = None, **options: Unpack[ScheduleOptions]
    ) -> dict[str, Any]: ...
    def put(
        self, name: str, handler: Handler[Any, Any] | str, payload: object = None, **options: Any
    ) -> dict[str, Any]:
        """Creates or replaces a schedule. It needs `cron` or `every`, and takes the options of its tasks too."""
        return run_blocking(_put(self._transport, name, handler, payload, options))

    def get(self, name: str) -> dict[str, Any]:
        """Returns a schedule, or raises `schedule_unknown`."""
        return run_blocking(self._calls.get(name))

    def list(self) -> builtins.list[dict[str, Any]]:
        """Returns all schedules."""
        return run_blocking(self._calls.list())

    def next(self, name: str, count: int = 10) -> builtins.list[datetime]:
        """Returns the next run times in UTC, or none while the schedule is paused."""
        return run_blocking(self._calls.next(name, count))

    def run(self, name: str) -> Task[Any]:
        """Submits the task of the schedule now."""
        return Task(run_blocking(_run(self._transport, name)))

    def backfill(
        self,
        name: str,
        from_: datetime | str,
        until: datetime | str,
        *,
        parallel: int | None = None,
        rerun: Literal["failed", "all"] | None = None,
        dry_run: bool = False,
    ) -> dict[str, Any]:
        """Submits the past runs before `until`, and returns their counts."""
        return run_blocking(self._calls.backfill(name, from_, until, parallel=parallel, rerun=rerun, dry_run=dry_run))

    def pause(self, name: str, reason: str | None = None) -> dict[str, Any]:
        """Stops submitting tasks."""
        return run_blocking(self._calls.pause(name, reason))

    def resume(self, name: str, *, missed: Literal["submit"] | None = None) -> dict[str, Any]:
        """Ends a pause. The runs that it has missed are skipped unless `missed` is `submit`."""
        return run_blocking(self._calls.resume(name, missed=missed))

    def delete(self, name: str) -> None:
        """Deletes a schedule, and keeps the tasks that it has submitted."""
        run_blocking(self._calls.delete(name))


def _put(
    transport: Transport, name: str, handler: Handler[Any, Any] | str, payload: object, options: dict[str, object]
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
        body = dumps({**timing, "task": await transport.keys.encrypt_task(task, name)})
        return await _read(transport, Request("PUT", path, body, is_write=True))

    return put()


async def _run(transport: Transport, name: str) -> TaskCalls:
    headers = {"Idempotency-Key": new_task_id()}
    placed = await transport.call(Request("POST", f"{_to_path(name)}/run", b"{}", is_write=True, headers=headers))
    return TaskCalls(transport, placed["taskId"], Any, placed)


async def _read(transport: Transport, request: Request) -> dict[str, Any]:
    return await transport.keys.decrypt(await transport.call(request), keep=True)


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
