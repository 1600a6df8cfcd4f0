"""The schedules of both clients."""

from __future__ import annotations

import builtins
from collections.abc import Coroutine
from datetime import datetime
from typing import TYPE_CHECKING, Any, Literal, TypeVar, overload

from .._definitions import Handler
from .._eager import eager
from .._http.io import run_blocking
from .schedule_calls import ScheduleCalls, ScheduleOptions
from .task import AsyncTask, Task

if TYPE_CHECKING:
    from typing_extensions import Unpack

P = TypeVar("P")


class Schedules:
    """The schedules of the cluster. Each is returned as the HTTP API has it."""

    def __init__(self, calls: ScheduleCalls) -> None:
        self._calls = calls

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
        return run_blocking(self._calls.put(name, handler, payload, options))

    def get(self, name: str) -> dict[str, Any]:
        """Returns a schedule, or raises `schedule_unknown`."""
        return run_blocking(self._calls.get(name))

    def list(self) -> builtins.list[dict[str, Any]]:
        """Returns all schedules."""
        return run_blocking(self._calls.list_all())

    def next(self, name: str, count: int = 10) -> builtins.list[datetime]:
        """Returns the next run times in UTC, or none while the schedule is paused."""
        return run_blocking(self._calls.next(name, count))

    def run(self, name: str) -> Task[Any]:
        """Submits the task of the schedule now."""
        return Task(run_blocking(self._calls.run(name)))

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
        return run_blocking(self._calls.change(name, "pause", reason=reason))

    def resume(self, name: str, *, missed: Literal["submit"] | None = None) -> dict[str, Any]:
        """Ends a pause. The runs that it has missed are skipped unless `missed` is `submit`."""
        return run_blocking(self._calls.change(name, "resume", missed=missed))

    def delete(self, name: str) -> None:
        """Deletes a schedule, and keeps the tasks that it has submitted."""
        run_blocking(self._calls.delete(name))


class AsyncSchedules:
    """The schedules of the cluster. Each is returned as the HTTP API has it."""

    def __init__(self, calls: ScheduleCalls) -> None:
        self._calls = calls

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
        return self._calls.put(name, handler, payload, options)

    async def get(self, name: str) -> dict[str, Any]:
        """Returns a schedule, or raises `schedule_unknown`."""
        return await self._calls.get(name)

    async def list(self) -> builtins.list[dict[str, Any]]:
        """Returns all schedules."""
        return await self._calls.list_all()

    async def next(self, name: str, count: int = 10) -> builtins.list[datetime]:
        """Returns the next run times in UTC, or none while the schedule is paused."""
        return await self._calls.next(name, count)

    async def run(self, name: str) -> AsyncTask[Any]:
        """Submits the task of the schedule now."""
        return AsyncTask(await self._calls.run(name))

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
        return await self._calls.backfill(name, from_, until, parallel=parallel, rerun=rerun, dry_run=dry_run)

    async def pause(self, name: str, reason: str | None = None) -> dict[str, Any]:
        """Stops submitting tasks."""
        return await self._calls.change(name, "pause", reason=reason)

    async def resume(self, name: str, *, missed: Literal["submit"] | None = None) -> dict[str, Any]:
        """Ends a pause. The runs that it has missed are skipped unless `missed` is `submit`."""
        return await self._calls.change(name, "resume", missed=missed)

    async def delete(self, name: str) -> None:
        """Deletes a schedule, and keeps the tasks that it has submitted."""
        await self._calls.delete(name)
