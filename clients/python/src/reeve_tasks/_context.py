"""The second argument of a handler."""

from __future__ import annotations

import asyncio
import functools
import threading
from collections.abc import Callable, Coroutine, Generator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import TYPE_CHECKING, Any, TypeVar, overload

from ._calls.children import AsyncChild, Child, ChildCalls
from ._calls.wire import to_emit, to_submit
from ._definitions import Handler
from ._durations import to_datetime
from ._encryption.cipher import limit_plaintext
from ._errors import ReeveError, invalid_argument
from ._events import EmitOptions, Emitted, Event, to_emitted
from ._options import TaskOptions
from ._running.link import StopReason
from ._running.outcome import VALUE_BYTES_MAX, serialize
from ._running.run import Run
from ._task_context import TaskContext
from ._values.codec import UNKNOWN_TYPE, decode

if TYPE_CHECKING:
    from typing_extensions import Unpack

P = TypeVar("P")
R = TypeVar("R")

CHUNK_BYTES_MAX = 64 * 1024
STREAM_NAME_LENGTH_MAX = 200

_children_lock = threading.Lock()


class Stored:
    """Await it in an `async def` handler. In a `def` handler, the call that returns it has already waited."""

    def __init__(self, run: Run, condition: Callable[[], bool]) -> None:
        self._run, self._condition = run, condition
        if not condition() and not is_on_event_loop():
            run.when(condition).result()

    def __await__(self) -> Generator[Any, None, None]:
        if not self._condition():
            yield from asyncio.wrap_future(self._run.when(self._condition)).__await__()


class StreamWriter:
    """A named stream of the running task."""

    def __init__(self, run: Run, name: str) -> None:
        self._run, self._name = run, str(name)[:STREAM_NAME_LENGTH_MAX]

    def write(self, chunk: object) -> Stored:
        """Appends up to 64 KiB. It waits only while many chunks are not stored yet."""
        text = serialize_live(chunk, "chunk", self._run)
        return Stored(self._run, self._run.write(self._name, text))


class PlainContext(TaskContext):
    """What the contexts of plain and batch handlers share."""

    @functools.cached_property
    def stopped(self) -> threading.Event:
        """Set when the handler has to stop. A `def` handler checks it, or sleeps with `stopped.wait(seconds)`."""
        event = threading.Event()
        self._run.on_stop(event.set)
        return event

    @property
    def stop_reason(self) -> StopReason | None:
        """Why the handler has to stop: `cancelled`, `timed_out`, `draining`, `taken` or `failed`."""
        return self._run.stop_reason

    def raise_if_stopped(self) -> None:
        """Raises `ReeveError` with the code `aborted` if the handler has to stop."""
        if (reason := self._run.stop_reason) is not None:
            raise ReeveError("aborted", f"The attempt was stopped: {reason}.", reason=reason)

    def log(self, *values: object) -> None:
        """Writes a line to the task's log only, like `print`. The records of `logging` go there too."""
        self._run.log(" ".join(map(str, values)))


@dataclass(frozen=True)
class BatchItem:
    """The task behind one payload of a batch."""

    task_id: str
    attempt: int
    retries_left: int
    deferrals: int
    fence: int
    submitted_at: datetime
    tags: Mapping[str, str]


class BatchContext(PlainContext):
    """The second argument of a batch handler. Its log and progress appear in every task of the batch.

    Members that describe one task, such as `task_id`, describe the first.
    """

    def __init__(self, run: Run, tasks: Sequence[Mapping[str, Any]], by: str | None) -> None:
        super().__init__(run)
        self.key: str | None = None if by is None else self.tags.get(by)
        """The value of the tag `by`, which all tasks of the batch share."""
        self.items: Sequence[BatchItem] = tuple(
            BatchItem(
                task_id=task["taskId"],
                attempt=task["attempt"],
                retries_left=task.get("retriesLeft", 0),
                deferrals=task.get("deferrals", 0),
                fence=task["fence"],
                submitted_at=to_datetime(task["submittedAt"]),
                tags=dict(task.get("tags", {})),
            )
            for task in tasks
        )
        """The tasks, in the order of the payloads."""


class Context(PlainContext):
    """The second argument of a `def` or `async def` handler. Any thread of the handler may use it."""

    _children: ChildCalls | None = None

    @functools.cached_property
    def saved(self) -> Any:
        """The last checkpoint of an earlier attempt, or None."""
        return decode(self._run.task.get("saved"))

    def save(self, state: object) -> Stored:
        """Saves up to 32 MiB for the next attempt, and waits until that is durable. It has no type, so pass no class.

        Raises `aborted` once the handler has to stop, because an interrupted call may have returned partial output, and
        `attempt_over` if this attempt no longer owns the task.
        """
        if not self._run.is_closed:
            self.raise_if_stopped()
        text = serialize(state, what="state", code="state_invalid", bytes_max=VALUE_BYTES_MAX, annotation=Any)
        return Stored(self._run, self._run.save(text))

    def stream(self, name: str) -> StreamWriter:
        """Returns the stream with this name. When the task runs again, the chunks of earlier attempts are void."""
        return StreamWriter(self._run, name)

    def publish(self, state: object) -> None:
        """Replaces the task's published state with up to 64 KiB. Cheap enough to call often."""
        self._run.link.publish(serialize_live(state, "state", self._run))

    @overload
    def submit(
        self, handler: Handler[P, R], payload: P = ..., *, child_key: str | None = None, **options: Unpack[TaskOptions]
    ) -> Coroutine[Any, Any, AsyncChild[R]]: ...
    @overload
    def submit(
        self, handler: str, payload: object = None, *, child_key: str | None = None, **options: Unpack[TaskOptions]
    ) -> Coroutine[Any, Any, AsyncChild[Any]]: ...
    def submit(
        self, handler: Handler[Any, Any] | str, payload: object = None, *, child_key: str | None = None, **options: Any
    ) -> Coroutine[Any, Any, AsyncChild[Any]]:
        """Submits a child task from an `async def` handler. A retry of the parent finds the same child again.

        A child is identified by its `child_key`, or else by its position among the submits.
        """
        if not is_on_event_loop():
            raise invalid_argument("submit() has to be awaited.", "In a `def` handler, call submit_blocking().")
        call, result_type = to_submit(handler, payload, child_key, options)
        children = self._open_children()

        async def submit(numbered: dict[str, Any]) -> AsyncChild[Any]:
            return AsyncChild(children, await children.call_async(numbered), result_type)

        return submit(children.number(call))

    @overload
    def submit_blocking(
        self, handler: Handler[P, R], payload: P = ..., *, child_key: str | None = None, **options: Unpack[TaskOptions]
    ) -> Child[R]: ...
    @overload
    def submit_blocking(
        self, handler: str, payload: object = None, *, child_key: str | None = None, **options: Unpack[TaskOptions]
    ) -> Child[Any]: ...
    def submit_blocking(
        self, handler: Handler[Any, Any] | str, payload: object = None, *, child_key: str | None = None, **options: Any
    ) -> Child[Any]:
        """Like `submit`, for a `def` handler."""
        if is_on_event_loop():
            raise invalid_argument("submit_blocking() would block the event loop.", "Write `await context.submit()`.")
        call, result_type = to_submit(handler, payload, child_key, options)
        children = self._open_children()
        return Child(children, children.call(children.number(call)), result_type)

    @overload
    def emit(
        self, event: Event[P], payload: P, *, key: str | None = None, **options: Unpack[EmitOptions]
    ) -> Coroutine[Any, Any, Emitted]: ...
    @overload
    def emit(
        self, event: Event[None] | str, payload: None = None, *, key: str | None = None, **options: Unpack[EmitOptions]
    ) -> Coroutine[Any, Any, Emitted]: ...
    @overload
    def emit(
        self, event: str, payload: object, *, key: str | None = None, **options: Unpack[EmitOptions]
    ) -> Coroutine[Any, Any, Emitted]: ...
    def emit(
        self, event: Event[Any] | str, payload: object = None, *, key: str | None = None, **options: Any
    ) -> Coroutine[Any, Any, Emitted]:
        """Emits an event from an `async def` handler, once for this task and `key`, however often it is retried."""
        if not is_on_event_loop():
            raise invalid_argument("emit() has to be awaited.", "In a `def` handler, call emit_blocking().")
        call, calls = to_emit(event, payload, key, options), self._open_children()

        async def emit() -> Emitted:
            with calls.claim(call):
                return to_emitted(await calls.call_async(call))

        return emit()

    @overload
    def emit_blocking(
        self, event: Event[P], payload: P, *, key: str | None = None, **options: Unpack[EmitOptions]
    ) -> Emitted: ...
    @overload
    def emit_blocking(
        self, event: Event[None] | str, payload: None = None, *, key: str | None = None, **options: Unpack[EmitOptions]
    ) -> Emitted: ...
    @overload
    def emit_blocking(
        self, event: str, payload: object, *, key: str | None = None, **options: Unpack[EmitOptions]
    ) -> Emitted: ...
    def emit_blocking(
        self, event: Event[Any] | str, payload: object = None, *, key: str | None = None, **options: Any
    ) -> Emitted:
        """Like `emit`, for a `def` handler."""
        if is_on_event_loop():
            raise invalid_argument("emit_blocking() would block the event loop.", "Write `await context.emit()`.")
        call, calls = to_emit(event, payload, key, options), self._open_children()
        with calls.claim(call):
            return to_emitted(calls.call(call))

    def _open_children(self) -> ChildCalls:
        with _children_lock:
            self._children = self._children or ChildCalls(self._run)
            return self._children


def serialize_live(value: object, what: str, run: Run) -> bytes:
    """Returns the JSON text of a chunk or of the published state."""
    bytes_max = limit_plaintext(CHUNK_BYTES_MAX) if run.is_encrypted else CHUNK_BYTES_MAX
    return serialize(value, what=what, code="stream_invalid", bytes_max=bytes_max, annotation=UNKNOWN_TYPE)


def is_on_event_loop() -> bool:
    try:
        asyncio.get_running_loop()
    except RuntimeError:
        return False
    return True
