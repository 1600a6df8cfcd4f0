"""The handles of a task."""

from __future__ import annotations

import copy
from collections.abc import AsyncGenerator, Coroutine, Generator, Sequence
from contextlib import closing
from typing import Any, Generic, TypeVar, overload

from .._durations import Duration
from .._eager import eager
from .._http.io import run_blocking
from .events import Chunk, Reset, TaskEvent
from .stream_response import AsyncStreamResponse, StreamResponse
from .task_calls import TaskCalls

R = TypeVar("R")
T = TypeVar("T")


class _Handle:
    def __init__(self, calls: TaskCalls) -> None:
        self._calls = calls
        self.id: str = calls.task_id
        """The id of the task. Store it to get a handle later, or in another process."""
        self.joined: bool = calls.joined
        """Whether the submit has returned the task that already held its `unique` key."""

    def __repr__(self) -> str:
        return f"<{type(self).__name__} {self.id}>"


class Task(_Handle, Generic[R]):
    """A handle of a task, from `Reeve`."""

    def result(self, timeout: Duration | None = None) -> R:
        """Waits for the result. Raises `task_failed`, `task_cancelled`, `task_lost` or `task_expired` without one.

        After `timeout` it raises `deadline_exceeded`, and the task continues.
        """
        return run_blocking(self._calls.result(timeout))

    def finished(self, timeout: Duration | None = None) -> dict[str, Any]:
        """Waits for any outcome, and returns the final status as the HTTP API has it."""
        return run_blocking(self._calls.finished(timeout))

    def describe(self) -> dict[str, Any]:
        """Returns the state, options, attempts and progress, as the HTTP API has them."""
        return run_blocking(self._calls.describe())

    def payload(self) -> Any:
        """Returns the whole payload, without its annotation. `describe()` has only a reference to a large one."""
        return run_blocking(self._calls.payload())

    def cancel(
        self, reason: str | None = None, *, by: str | None = None, force: bool = False, cascade: bool = False
    ) -> None:
        """Requests cancellation. Raises `task_finished` if it is too late."""
        run_blocking(self._calls.cancel(reason, by=by, force=force, cascade=cascade))

    def retry(
        self,
        *,
        keep: bool = False,
        repeat_caught: bool = False,
        from_step: str | None = None,
        from_release: str | None = None,
        fresh: bool = False,
        force: bool = False,
        dry_run: bool = False,
        by: str | None = None,
    ) -> dict[str, Any]:
        """Runs a finished task again. Returns `taskId`, which is new for an archived task, and the planned calls.

        Raises `retry_refused`, whose `in_place` lists the work that the retry would discard or repeat.
        """
        flags = {"keep": keep, "repeatCaught": repeat_caught, "fresh": fresh, "force": force, "dryRun": dry_run}
        return run_blocking(self._calls.retry(flags, from_step=from_step, from_release=from_release, by=by))

    def send_signal(
        self,
        name: str,
        payload: object = None,
        *,
        id: str | None = None,
        wait: str | dict[str, Any] | None = None,
        by: str | None = None,
    ) -> bool:
        """Sends a signal to a durable task or a workflow. Returns False if it already had one with this `id`.

        With neither `wait` nor `id`, a repeated or late signal raises `wait_closed`.
        """
        return run_blocking(self._calls.send_signal(name, payload, id=id, wait=wait, by=by))

    def create_token(
        self,
        *,
        streams: Sequence[str] = (),
        signals: Sequence[str] = (),
        cancel: bool = False,
        expires: Duration | None = None,
        by: str | None = None,
    ) -> str:
        """Returns a token with which a browser can follow this task. By default it expires after 15 minutes."""
        return run_blocking(
            self._calls.create_token(streams=streams, signals=signals, cancel=cancel, expires=expires, by=by)
        )

    @overload
    def stream(
        self, name: str, chunk_type: type[T], *, after: str | None = None, timeout: Duration | None = None
    ) -> Generator[Chunk[T] | Reset, None, None]: ...
    @overload
    def stream(
        self, name: str, chunk_type: object = Any, *, after: str | None = None, timeout: Duration | None = None
    ) -> Generator[Chunk[Any] | Reset, None, None]: ...
    def stream(
        self, name: str, chunk_type: object = Any, *, after: str | None = None, timeout: Duration | None = None
    ) -> Generator[Chunk[Any] | Reset, None, None]:
        """Yields the chunks of one stream until the task finishes, with any outcome. A `Reset` voids earlier chunks."""
        with closing(self._calls.open_reader(timeout, streams=[name], after=after)) as reader:
            while not reader.is_over:
                yield from run_blocking(self._calls.read_chunks(reader, chunk_type))

    def events(
        self,
        *,
        streams: Sequence[str] | None = None,
        after: str | None = None,
        waits: bool = False,
        state: bool = False,
        published_type: object = Any,
        timeout: Duration | None = None,
    ) -> Generator[TaskEvent[R], None, None]:
        """Yields the chunks, the published state and at last `Finished`. It resumes after a lost connection."""
        return self._read_events(
            timeout, published_type, streams=copy.copy(streams), after=after, waits=waits, state=state
        )

    def _read_events(
        self, timeout: Duration | None, published_type: object, **options: Any
    ) -> Generator[TaskEvent[R], None, None]:
        with closing(self._calls.open_reader(timeout, **options)) as reader:
            while not reader.is_over:
                yield from run_blocking(self._calls.read_events(reader, published_type))

    def stream_response(
        self,
        request: object,
        *,
        streams: Sequence[str] | None = None,
        after: str | None = None,
        waits: bool = False,
        state: bool | None = None,
        timeout: Duration | None = None,
    ) -> StreamResponse:
        """Answers the request of a browser with the events of the task, from where that browser has left off."""
        return StreamResponse(
            self._calls.open_relay(request, timeout, streams=streams, after=after, waits=waits, state=state)
        )


class AsyncTask(_Handle, Generic[R]):
    """A handle of a task, from `AsyncReeve`."""

    async def result(self, timeout: Duration | None = None) -> R:
        """Waits for the result. Raises `task_failed`, `task_cancelled`, `task_lost` or `task_expired` without one.

        After `timeout` it raises `deadline_exceeded`, and the task continues.
        """
        return await self._calls.result(timeout)

    async def finished(self, timeout: Duration | None = None) -> dict[str, Any]:
        """Waits for any outcome, and returns the final status as the HTTP API has it."""
        return await self._calls.finished(timeout)

    async def describe(self) -> dict[str, Any]:
        """Returns the state, options, attempts and progress, as the HTTP API has them."""
        return await self._calls.describe()

    async def payload(self) -> Any:
        """Returns the whole payload, without its annotation. `describe()` has only a reference to a large one."""
        return await self._calls.payload()

    async def cancel(
        self, reason: str | None = None, *, by: str | None = None, force: bool = False, cascade: bool = False
    ) -> None:
        """Requests cancellation. Raises `task_finished` if it is too late."""
        await self._calls.cancel(reason, by=by, force=force, cascade=cascade)

    async def retry(
        self,
        *,
        keep: bool = False,
        repeat_caught: bool = False,
        from_step: str | None = None,
        from_release: str | None = None,
        fresh: bool = False,
        force: bool = False,
        dry_run: bool = False,
        by: str | None = None,
    ) -> dict[str, Any]:
        """Runs a finished task again. Returns `taskId`, which is new for an archived task, and the planned calls.

        Raises `retry_refused`, whose `in_place` lists the work that the retry would discard or repeat.
        """
        flags = {"keep": keep, "repeatCaught": repeat_caught, "fresh": fresh, "force": force, "dryRun": dry_run}
        return await self._calls.retry(flags, from_step=from_step, from_release=from_release, by=by)

    @eager
    def send_signal(
        self,
        name: str,
        payload: object = None,
        *,
        id: str | None = None,
        wait: str | dict[str, Any] | None = None,
        by: str | None = None,
    ) -> Coroutine[Any, Any, bool]:
        """Sends a signal to a durable task or a workflow. Returns False if it already had one with this `id`.

        With neither `wait` nor `id`, a repeated or late signal raises `wait_closed`.
        """
        return self._calls.send_signal(name, payload, id=id, wait=wait, by=by)

    @eager
    def create_token(
        self,
        *,
        streams: Sequence[str] = (),
        signals: Sequence[str] = (),
        cancel: bool = False,
        expires: Duration | None = None,
        by: str | None = None,
    ) -> Coroutine[Any, Any, str]:
        """Returns a token with which a browser can follow this task. By default it expires after 15 minutes."""
        return self._calls.create_token(streams=streams, signals=signals, cancel=cancel, expires=expires, by=by)

    @overload
    def stream(
        self, name: str, chunk_type: type[T], *, after: str | None = None, timeout: Duration | None = None
    ) -> AsyncGenerator[Chunk[T] | Reset, None]: ...
    @overload
    def stream(
        self, name: str, chunk_type: object = Any, *, after: str | None = None, timeout: Duration | None = None
    ) -> AsyncGenerator[Chunk[Any] | Reset, None]: ...
    async def stream(
        self, name: str, chunk_type: object = Any, *, after: str | None = None, timeout: Duration | None = None
    ) -> AsyncGenerator[Chunk[Any] | Reset, None]:
        """Yields the chunks of one stream until the task finishes, with any outcome. A `Reset` voids earlier chunks."""
        with closing(self._calls.open_reader(timeout, streams=[name], after=after)) as reader:
            while not reader.is_over:
                for event in await self._calls.read_chunks(reader, chunk_type):
                    yield event

    def events(
        self,
        *,
        streams: Sequence[str] | None = None,
        after: str | None = None,
        waits: bool = False,
        state: bool = False,
        published_type: object = Any,
        timeout: Duration | None = None,
    ) -> AsyncGenerator[TaskEvent[R], None]:
        """Yields the chunks, the published state and at last `Finished`. It resumes after a lost connection."""
        return self._read_events(
            timeout, published_type, streams=copy.copy(streams), after=after, waits=waits, state=state
        )

    async def _read_events(
        self, timeout: Duration | None, published_type: object, **options: Any
    ) -> AsyncGenerator[TaskEvent[R], None]:
        with closing(self._calls.open_reader(timeout, **options)) as reader:
            while not reader.is_over:
                for event in await self._calls.read_events(reader, published_type):
                    yield event

    def stream_response(
        self,
        request: object,
        *,
        streams: Sequence[str] | None = None,
        after: str | None = None,
        waits: bool = False,
        state: bool | None = None,
        timeout: Duration | None = None,
    ) -> AsyncStreamResponse:
        """Answers the request of a browser with the events of the task, from where that browser has left off."""
        return AsyncStreamResponse(
            self._calls.open_relay(request, timeout, streams=streams, after=after, waits=waits, state=state)
        )
