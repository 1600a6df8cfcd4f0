"""The two clients."""

from __future__ import annotations

import os
import ssl
import urllib.parse
from collections.abc import Coroutine, Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, Literal, TypeVar, overload
from uuid import UUID

from .._definitions import Handler, find_result_type, to_handler_name
from .._durations import Duration, to_seconds
from .._eager import eager
from .._encryption.keyring import Encryption, open_keyring
from .._errors import ReeveError
from .._events import EmitOptions, Emitted, Event, to_emit_fields
from .._http.io import BlockingIo, run_blocking
from .._http.limited import LimitedTransport
from .._http.target import parse_target
from .._http.transport import TIMEOUT_SECONDS, Request, Transport
from .._ids import parse_task_id
from .._options import SingleRunOptions, TaskOptions, without_none
from .breakers import AsyncBreakers, Breakers
from .requests import Signal, TaskRequest
from .schedules import AsyncSchedules, Schedules
from .submit import BATCH_DEFAULT, post_emit, submit_many, submit_one, to_submit
from .submit_groups import SubmitGroups
from .task import AsyncTask, Task
from .task_calls import TaskCalls

if TYPE_CHECKING:
    from typing_extensions import Unpack

P = TypeVar("P")
R = TypeVar("R")


class Reeve:
    """The blocking client. Create one for the application: threads can share it, and it survives a fork."""

    def __init__(
        self,
        console: str | Sequence[str] | None = None,
        *,
        api_key: str | None = None,
        timeout: Duration = TIMEOUT_SECONDS,
        tls: ssl.SSLContext | str | os.PathLike[str] | None = None,
        headers: Mapping[str, str] | None = None,
        encryption: Encryption | None = None,
    ) -> None:
        """Sends no request. `console` defaults to REEVE_CONSOLE, and may end in `#key=API_KEY`.

        `timeout` limits each call, except for waits and streams. `tls` is a context, or the file of a private CA.
        `encryption` defaults to REEVE_ENCRYPTION_KEY_FILE and REEVE_ENCRYPTION_KEY_ID.
        """
        target = parse_target(console, api_key=api_key, tls=tls, headers=headers)
        self._transport = Transport(target, BlockingIo(), to_seconds(timeout, "timeout"), open_keyring(encryption))
        self._groups = SubmitGroups(self._transport)
        self.breakers: Breakers = Breakers(self._transport)
        self.schedules: Schedules = Schedules(self._transport)

    @overload
    def submit(
        self, handler: Handler[P, R], payload: P, *, signal: Signal | None = None, **options: Unpack[SingleRunOptions]
    ) -> Task[R]: ...
    @overload
    def submit(
        self, handler: Handler[None, R], *, signal: Signal | None = None, **options: Unpack[SingleRunOptions]
    ) -> Task[R]: ...
    @overload
    def submit(
        self, handler: Handler[P, R], payload: P, *, shards: int, **options: Unpack[SingleRunOptions]
    ) -> Task[list[R]]: ...
    @overload
    def submit(
        self, handler: Handler[P, Any], payload: P, *, signal: Signal | None = None, **options: Unpack[TaskOptions]
    ) -> Task[Any]: ...
    @overload
    def submit(
        self, handler: str, payload: object = None, *, signal: Signal | None = None, **options: Unpack[TaskOptions]
    ) -> Task[Any]: ...
    def submit(
        self, handler: Handler[Any, Any] | str, payload: object = None, *, signal: Signal | None = None, **options: Any
    ) -> Task[Any]:
        """Stores a task durably. Pass the handler to have its defaults applied and its types checked, or its name."""
        task, body = to_submit(handler, payload, options, signal=signal)
        return Task(run_blocking(submit_one(self._groups, handler, task, body)))

    def submit_all(
        self, requests: Iterable[TaskRequest[R]], *, by: str | None = None, batch_max: int = BATCH_DEFAULT
    ) -> list[Task[R]]:
        """Stores tasks in batches, and returns their handles in order. If a request is invalid, it submits none."""
        submitted = run_blocking(submit_many(self._transport, list(requests), by=by, batch_max=batch_max))
        return [Task(calls) for calls in submitted]

    @overload
    def emit(self, event: Event[P], payload: P, **options: Unpack[EmitOptions]) -> Emitted: ...
    @overload
    def emit(self, event: Event[None] | str, payload: None = None, **options: Unpack[EmitOptions]) -> Emitted: ...
    @overload
    def emit(self, event: str, payload: object, **options: Unpack[EmitOptions]) -> Emitted: ...
    def emit(self, event: Event[Any] | str, payload: object = None, **options: Any) -> Emitted:
        """Creates one task for each subscriber, all or none. Raises `event_unknown` if there has never been one."""
        return run_blocking(post_emit(self._transport, to_emit_fields(event, payload, options)))

    @overload
    def task(self, task_id: str | UUID, handler: Handler[Any, R]) -> Task[R]: ...
    @overload
    def task(self, task_id: str | UUID) -> Task[Any]: ...
    def task(self, task_id: str | UUID, handler: Handler[Any, Any] | None = None) -> Task[Any]:
        """Returns a handle, without checking that the task exists. `handler` gives its result a type."""
        return Task(TaskCalls(self._transport, parse_task_id(task_id), _find_result_type(handler)))

    @overload
    def find(self, handler: Handler[Any, R], *, unique: str) -> Task[R] | None: ...
    @overload
    def find(
        self,
        handler: str | None = None,
        *,
        unique: str,
        workflow: str | None = None,
        scope: Literal["all", "commands"] | None = None,
    ) -> Task[Any] | None: ...
    def find(
        self,
        handler: Handler[Any, Any] | str | None = None,
        *,
        unique: str,
        workflow: str | None = None,
        scope: str | None = None,
    ) -> Task[Any] | None:
        """Returns the task that last took a deduplication key, even if it has finished."""
        calls = run_blocking(_find(self._transport, handler, unique=unique, workflow=workflow, scope=scope))
        return None if calls is None else Task(calls)

    def close(self) -> None:
        """Closes the idle connections. The client and its handles stay usable."""
        self._transport.close()

    def __enter__(self) -> Reeve:
        return self

    def __exit__(self, *_: object) -> None:
        self._transport.close()


class AsyncReeve:
    """The client for asyncio. Create one for the application: it is not tied to an event loop or a process."""

    def __init__(
        self,
        console: str | Sequence[str] | None = None,
        *,
        api_key: str | None = None,
        timeout: Duration = TIMEOUT_SECONDS,
        tls: ssl.SSLContext | str | os.PathLike[str] | None = None,
        headers: Mapping[str, str] | None = None,
        encryption: Encryption | None = None,
    ) -> None:
        """Sends no request. `console` defaults to REEVE_CONSOLE, and may end in `#key=API_KEY`.

        `timeout` limits each call, except for waits and streams. `tls` is a context, or the file of a private CA.
        `encryption` defaults to REEVE_ENCRYPTION_KEY_FILE and REEVE_ENCRYPTION_KEY_ID.
        """
        target = parse_target(console, api_key=api_key, tls=tls, headers=headers)
        self._transport = LimitedTransport(target, to_seconds(timeout, "timeout"), open_keyring(encryption))
        self._groups = SubmitGroups(self._transport)
        self.breakers: AsyncBreakers = AsyncBreakers(self._transport)
        self.schedules: AsyncSchedules = AsyncSchedules(self._transport)

    @overload
    async def submit(
        self, handler: Handler[P, R], payload: P, *, signal: Signal | None = None, **options: Unpack[SingleRunOptions]
    ) -> AsyncTask[R]: ...
    @overload
    async def submit(
        self, handler: Handler[None, R], *, signal: Signal | None = None, **options: Unpack[SingleRunOptions]
    ) -> AsyncTask[R]: ...
    @overload
    async def submit(
        self, handler: Handler[P, R], payload: P, *, shards: int, **options: Unpack[SingleRunOptions]
    ) -> AsyncTask[list[R]]: ...
    @overload
    async def submit(
        self, handler: Handler[P, Any], payload: P, *, signal: Signal | None = None, **options: Unpack[TaskOptions]
    ) -> AsyncTask[Any]: ...
    @overload
    async def submit(
        self, handler: str, payload: object = None, *, signal: Signal | None = None, **options: Unpack[TaskOptions]
    ) -> AsyncTask[Any]: ...
    @eager
    def submit(
        self, handler: Handler[Any, Any] | str, payload: object = None, *, signal: Signal | None = None, **options: Any
    ) -> Coroutine[Any, Any, AsyncTask[Any]]:
        """Stores a task durably. Pass the handler to have its defaults applied and its types checked, or its name."""
        task, body = to_submit(handler, payload, options, signal=signal)

        async def submit() -> AsyncTask[Any]:
            return AsyncTask(await submit_one(self._groups, handler, task, body))

        return submit()

    @eager
    def submit_all(
        self, requests: Iterable[TaskRequest[R]], *, by: str | None = None, batch_max: int = BATCH_DEFAULT
    ) -> Coroutine[Any, Any, list[AsyncTask[R]]]:
        """Stores tasks in batches, and returns their handles in order. If a request is invalid, it submits none."""
        taken = list(requests)

        async def submit_all() -> list[AsyncTask[R]]:
            submitted = await submit_many(self._transport, taken, by=by, batch_max=batch_max)
            return [AsyncTask(calls) for calls in submitted]

        return submit_all()

    @overload
    async def emit(self, event: Event[P], payload: P, **options: Unpack[EmitOptions]) -> Emitted: ...
    @overload
    async def emit(self, event: Event[None] | str, payload: None = None, **options: Unpack[EmitOptions]) -> Emitted: ...
    @overload
    async def emit(self, event: str, payload: object, **options: Unpack[EmitOptions]) -> Emitted: ...
    @eager
    def emit(self, event: Event[Any] | str, payload: object = None, **options: Any) -> Coroutine[Any, Any, Emitted]:
        """Creates one task for each subscriber, all or none. Raises `event_unknown` if there has never been one."""
        return post_emit(self._transport, to_emit_fields(event, payload, options))

    @overload
    def task(self, task_id: str | UUID, handler: Handler[Any, R]) -> AsyncTask[R]: ...
    @overload
    def task(self, task_id: str | UUID) -> AsyncTask[Any]: ...
    def task(self, task_id: str | UUID, handler: Handler[Any, Any] | None = None) -> AsyncTask[Any]:
        """Returns a handle, without checking that the task exists. `handler` gives its result a type."""
        return AsyncTask(TaskCalls(self._transport, parse_task_id(task_id), _find_result_type(handler)))

    @overload
    async def find(self, handler: Handler[Any, R], *, unique: str) -> AsyncTask[R] | None: ...
    @overload
    async def find(
        self,
        handler: str | None = None,
        *,
        unique: str,
        workflow: str | None = None,
        scope: Literal["all", "commands"] | None = None,
    ) -> AsyncTask[Any] | None: ...
    async def find(
        self,
        handler: Handler[Any, Any] | str | None = None,
        *,
        unique: str,
        workflow: str | None = None,
        scope: str | None = None,
    ) -> AsyncTask[Any] | None:
        """Returns the task that last took a deduplication key, even if it has finished."""
        calls = await _find(self._transport, handler, unique=unique, workflow=workflow, scope=scope)
        return None if calls is None else AsyncTask(calls)

    async def close(self) -> None:
        """Closes the idle connections. The client and its handles stay usable."""
        self._transport.close()

    async def __aenter__(self) -> AsyncReeve:
        return self

    async def __aexit__(self, *_: object) -> None:
        self._transport.close()


def _find_result_type(handler: Handler[Any, Any] | str | None) -> Any:
    return find_result_type(handler, handler.defaults if isinstance(handler, Handler) else {})


async def _find(transport: Transport, handler: Handler[Any, Any] | str | None, **query: str | None) -> TaskCalls | None:
    fields = without_none(handler=None if handler is None else to_handler_name(handler), **query)
    try:
        found = await transport.call(Request("GET", f"/tasks/find?{urllib.parse.urlencode(fields)}"))
    except ReeveError as error:
        if error.code == "task_unknown":
            return None
        raise
    return TaskCalls(transport, found["taskId"], _find_result_type(handler), found)
