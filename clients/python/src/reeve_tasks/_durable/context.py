"""The second argument of a durable handler."""

from __future__ import annotations

import contextlib
import json
import types
from collections.abc import Awaitable, Callable, Coroutine, Generator, Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import TYPE_CHECKING, Any, Generic, TypeAlias, TypedDict, TypeVar, overload

from .._calls.wire import to_emit, to_submit
from .._context import STREAM_NAME_LENGTH_MAX, serialize_live
from .._definitions import Handler
from .._durations import Duration, to_datetime, to_ms
from .._eager import eager
from .._errors import ReeveError, quote, suggest
from .._events import EmitOptions, Emitted, Event, to_emitted
from .._json import InvalidValueError, to_json
from .._options import TaskOptions, to_camel_case, to_time, without_none
from .._running.link import Json
from .._running.run import Run
from .._task_context import TaskContext
from .._values.codec import decode, encode
from .._values.decoders import find_decoder
from .calls import Call, Calls, DurableChild
from .results import find_result_type
from .tries import Step, UndoStep, Work, current_try

if TYPE_CHECKING:
    from typing_extensions import Unpack

P = TypeVar("P")
T = TypeVar("T")

REFUSAL_NAME_LENGTH_MAX = 180

_Undo: TypeAlias = Callable[[], object] | Callable[[T | None], object] | Callable[[T | None, UndoStep], object]


class StepOptions(TypedDict, total=False):
    """How a step is tried. `retries` and the backoff default to those of the task."""

    retries: int | None
    backoff: Duration | None
    backoff_max: Duration | None
    timeout: Duration | None
    cancellable: bool | None
    repeatable: bool | None
    keys: Sequence[str] | None
    cost: float | Mapping[str, float] | None


@dataclass(frozen=True)
class ReceivedSignal(Generic[T]):
    """What `wait_for_signal` returns."""

    name: str
    payload: T


@dataclass(frozen=True)
class Restart:
    payload: object


class _Written:
    def __await__(self) -> Generator[Any, None, None]:
        yield from ()


class StepStream:
    """A named stream of a durable task. Only the function of a step may write to it."""

    def __init__(self, run: Run, calls: Calls, name: str) -> None:
        self._run, self._session, self._name = run, calls.session, str(name)[:STREAM_NAME_LENGTH_MAX]
        # A callback may run where the context variables of its step are lost.
        self._opener = current_try.get()

    def write(self, chunk: object) -> Awaitable[None]:
        """Appends up to 64 KiB. It never waits, so awaiting it is optional."""
        text = serialize_live(chunk, "chunk", self._run)
        step = current_try.get() or self._opener
        if step is None:
            advice = "Every replay would write it again. Move the write into context.step()."
            self._session.fail("step_invalid", f"Stream {quote(self._name)} is written outside a step. {advice}")
        step.write({"stream": self._name, "value": json.loads(text)}, len(text) + len(self._name))
        return _Written()


class DurableContext(TaskContext):
    """The second argument of a durable handler. One call may be open at a time; `all` and `race` run several."""

    def __init__(self, run: Run, calls: Calls, handler: Handler[Any, Any]) -> None:
        super().__init__(run)
        self._calls, self._session, self._handler = calls, calls.session, handler
        self._has_restarted = False

    @overload
    def step(
        self,
        name: str,
        function: Callable[[], Awaitable[T]],
        *,
        returns: object = None,
        undo: _Undo[T] | None = None,
        **options: Unpack[StepOptions],
    ) -> Call[T]: ...
    @overload
    def step(
        self,
        name: str,
        function: Callable[[], T],
        *,
        returns: object = None,
        undo: _Undo[T] | None = None,
        **options: Unpack[StepOptions],
    ) -> Call[T]: ...
    @overload
    def step(
        self,
        name: str,
        function: Callable[[Step], Awaitable[T]],
        *,
        returns: object = None,
        undo: _Undo[T] | None = None,
        **options: Unpack[StepOptions],
    ) -> Call[T]: ...
    @overload
    def step(
        self,
        name: str,
        function: Callable[[Step], T],
        *,
        returns: object = None,
        undo: _Undo[T] | None = None,
        **options: Unpack[StepOptions],
    ) -> Call[T]: ...
    def step(self, name: str, function: Any, *, returns: object = None, undo: Any = None, **options: Any) -> Call[Any]:
        """Runs a function and records its result. A replay returns that result without running the function.

        The result is restored as `returns`, which defaults to the annotation of the function. A lambda has none, so
        give it `returns` if its result has a class of your own. Raises `StepFailedError` after the last retry.
        If the step or the task fails, or the task is cancelled, `undo` gets the result, or None if there is none.
        """
        subject = f"step({quote(name)})"
        with self._checking(subject, name):
            _require_function(
                function, "Write step('charge', lambda: charge(order)), not step('charge', charge(order))."
            )
            result_type = find_result_type(function) if returns is None else returns
            find_decoder(result_type)
            request = {"do": "step", "name": name, **without_none(options=_to_step_options(options) or None)}
            return self._create(subject, request, Work(name, result_type, function, undo))

    def sleep(self, name: str, duration: Duration) -> Call[None]:
        """Waits for up to a year, without occupying a worker."""
        subject = f"sleep({quote(name)})"
        with self._checking(subject, name):
            ms = to_ms(duration, "duration", clamp=True)
            return self._calls.create(subject, {"do": "sleep", "name": name, "duration": ms}, None)

    def sleep_until(self, name: str, time: datetime | str) -> Call[None]:
        """Waits until a time with a time zone that is up to a year away. A past time returns at once."""
        subject = f"sleep_until({quote(name)})"
        with self._checking(subject, name):
            return self._calls.create(subject, {"do": "sleep", "name": name, "until": to_time(time, "time")}, None)

    @overload
    def wait_for_signal(
        self,
        name: str,
        payload_type: type[T],
        *,
        signals: Sequence[str] | None = None,
        timeout: None = None,
        until: None = None,
        keep_open: bool = False,
    ) -> Call[ReceivedSignal[T]]: ...
    @overload
    def wait_for_signal(
        self,
        name: str,
        payload_type: type[T],
        *,
        signals: Sequence[str] | None = None,
        timeout: Duration | None,
        until: None = None,
        keep_open: bool = False,
    ) -> Call[ReceivedSignal[T] | None]: ...
    @overload
    def wait_for_signal(
        self,
        name: str,
        payload_type: type[T],
        *,
        signals: Sequence[str] | None = None,
        timeout: None = None,
        until: datetime | str | None,
        keep_open: bool = False,
    ) -> Call[ReceivedSignal[T] | None]: ...
    @overload
    def wait_for_signal(
        self,
        name: str,
        payload_type: object = Any,
        *,
        signals: Sequence[str] | None = None,
        timeout: None = None,
        until: None = None,
        keep_open: bool = False,
    ) -> Call[ReceivedSignal[Any]]: ...
    @overload
    def wait_for_signal(
        self,
        name: str,
        payload_type: object = Any,
        *,
        signals: Sequence[str] | None = None,
        timeout: Duration | None = None,
        until: datetime | str | None = None,
        keep_open: bool = False,
    ) -> Call[ReceivedSignal[Any] | None]: ...
    def wait_for_signal(
        self,
        name: str,
        payload_type: object = Any,
        *,
        signals: Sequence[str] | None = None,
        timeout: Duration | None = None,
        until: datetime | str | None = None,
        keep_open: bool = False,
    ) -> Call[ReceivedSignal[Any] | None]:
        """Waits for a signal with one of the names in `signals`, by default `name`.

        Returns None after `timeout`, or at the time `until`. With `keep_open`, it stays open when it loses a race.
        Raises `payload_invalid` if the signal's payload does not match `payload_type`.
        """
        subject = f"wait_for_signal({quote(name)})"
        with self._checking(subject, name):
            find_decoder(payload_type)
            if timeout is not None and until is not None:
                raise TypeError("It takes `timeout` or `until`, not both.")
            options = without_none(
                signals=to_json(signals),
                timeout=None if timeout is None else to_ms(timeout, "timeout", clamp=True),
                until=None if until is None else to_time(until, "until"),
                keepOpen=True if keep_open else None,
            )
            request = {"do": "signal", "name": name, "options": options}
            return self._calls.create(subject, request, None, lambda one: self._read_signal(name, one, payload_type))

    async def _read_signal(self, name: str, signal: Any, payload_type: object) -> ReceivedSignal[Any] | None:
        try:
            return signal and ReceivedSignal(signal["name"], decode(signal.get("payload"), payload_type))
        except InvalidValueError as error:
            # Record the refusal as a step. A replay then raises this error again, and does not mistake it for a changed
            # type.
            refusal = f"{name[:REFUSAL_NAME_LENGTH_MAX]} (invalid payload)"
            if name in self._session.succeeded and refusal not in self._session.succeeded:
                self._session.hand_back(f"the signal of wait {quote(name)}", error)
            message = f"Invalid payload of signal {quote(signal['name'])}: {error}."
        await self.step(refusal, lambda: None)
        raise ReeveError("payload_invalid", message)

    @overload
    def submit(
        self,
        handler: Handler[P, T],
        payload: P = ...,
        *,
        child_key: str,
        undo: _Undo[T] | None = None,
        detach: bool = False,
        repeatable: bool = False,
        **options: Unpack[TaskOptions],
    ) -> Call[DurableChild[T]]: ...
    @overload
    def submit(
        self,
        handler: str,
        payload: object = None,
        *,
        child_key: str,
        undo: _Undo[Any] | None = None,
        detach: bool = False,
        repeatable: bool = False,
        **options: Unpack[TaskOptions],
    ) -> Call[DurableChild[Any]]: ...
    def submit(
        self,
        handler: Handler[Any, Any] | str,
        payload: object = None,
        *,
        child_key: str | None = None,
        undo: Any = None,
        detach: bool = False,
        repeatable: bool = False,
        **options: Any,
    ) -> Call[DurableChild[Any]]:
        """Submits a child task, once for each `child_key`. It is cancelled with its parent, unless it has `detach`."""
        subject = f"submit(child_key={quote(child_key)})"
        if child_key is None:
            advice = "It identifies the child on every replay, as in submit(resize, file, child_key='thumbnail')."
            self._session.fail("step_invalid", f"A durable handler's child requires a child_key. {advice}")
        request, result_type = to_submit(handler, payload, child_key, options)
        with self._checking(subject, child_key):
            work = Work(child_key, result_type, None, undo)
            return self._create(subject, {**request, "detach": bool(detach), "repeatable": bool(repeatable)}, work)

    @overload
    async def all(self, items: Iterable[Call[DurableChild[T]] | DurableChild[T]]) -> list[T]: ...
    @overload
    async def all(self, items: Iterable[Call[T]]) -> list[T]: ...
    @overload
    async def all(self, items: Iterable[Call[Any] | DurableChild[Any]]) -> list[Any]: ...
    @eager
    def all(self, items: Iterable[Call[Any] | DurableChild[Any]]) -> Coroutine[Any, Any, list[Any]]:
        """Runs steps, waits and children concurrently, and returns their results in order.

        It waits for all of them, and then raises the first failure in the list.
        """
        return self._calls.run_all(list(items))

    @overload
    async def race(self, items: Iterable[Call[T] | DurableChild[T]]) -> T: ...
    @overload
    async def race(self, items: Iterable[Call[Any] | DurableChild[Any]]) -> Any: ...
    @eager
    def race(self, items: Iterable[Call[Any] | DurableChild[Any]]) -> Coroutine[Any, Any, Any]:
        """Returns the result of the step, wait or child that ends first, or raises its failure.

        A step that loses runs to its end before that. A signal wait that loses is closed until it is awaited again.
        """
        return self._calls.run_race(list(items))

    async def commit(self) -> None:
        """Makes the work so far final: no later failure or cancellation runs its undos."""
        await self._calls.ask("commit()", {"do": "commit"})

    @overload
    async def emit(
        self, event: Event[P], payload: P, *, key: str | None = None, **options: Unpack[EmitOptions]
    ) -> Emitted: ...
    @overload
    async def emit(
        self, event: Event[None] | str, payload: None = None, *, key: str | None = None, **options: Unpack[EmitOptions]
    ) -> Emitted: ...
    @overload
    async def emit(
        self, event: str, payload: object, *, key: str | None = None, **options: Unpack[EmitOptions]
    ) -> Emitted: ...
    @eager
    def emit(
        self, event: Event[Any] | str, payload: object = None, *, key: str | None = None, **options: Any
    ) -> Coroutine[Any, Any, Emitted]:
        """Emits an event in a step, once for this task and `key`. The tasks of the subscribers are not children."""
        call = to_emit(event, payload, key, options)

        async def emit() -> Emitted:
            return to_emitted(await self._calls.ask("emit()", call))

        return emit()

    async def now(self) -> datetime:
        """Returns the time in UTC, and the same time on every replay. It follows the clock of `run_handler()`."""
        return to_datetime(await self._calls.ask("now()", {"do": "now"}))

    async def changed(self, name: str, *, retired: bool = False) -> bool:
        """Returns False for a task that had passed this point before the call was deployed, and True for all others."""
        subject = f"changed({quote(name)})"
        with self._checking(subject, name):
            request = {"do": "changed", "name": name, "options": {"retired": bool(retired)}}
        return await self._calls.ask(subject, request)

    def restart(self, payload: object = None) -> Any:
        """Write `return context.restart(payload)` to run the handler again from the top, with no recorded steps."""
        self._session.require_outside_step("restart()")
        try:
            restart = Restart(encode(payload, self._handler.payload_type))
        except InvalidValueError as error:
            self._session.fail("payload_invalid", f"Cannot restart the task. Invalid payload: {error}.")
        self._has_restarted = True
        return restart

    def log(self, *values: object) -> None:
        """Writes a line to the task's log, like `print`. The log shows it once, however often a replay repeats it."""
        step = current_try.get()
        (self._session.log.add if step is None else step.log)(" ".join(map(str, values)))

    def stream(self, name: str) -> StepStream:
        """Returns the stream with this name. When a step runs again, the chunks of its earlier tries are void."""
        return StepStream(self._run, self._calls, name)

    def publish(self, state: object) -> None:
        """Replaces the task's published state with up to 64 KiB."""
        text = serialize_live(state, "state", self._run)
        if (step := current_try.get()) is None:
            self._session.publish({"value": json.loads(text)})
        else:
            step.write({"value": json.loads(text)}, len(text))

    def _create(self, subject: str, request: Json, work: Work) -> Call[Any]:
        if work.undo is not None:
            _require_function(work.undo, "Write undo=lambda seat: release(seat).")
            request = {**request, "undo": True}
        return self._calls.create(subject, request, work)

    @contextlib.contextmanager
    def _checking(self, subject: str, name: object) -> Generator[None, None, None]:
        """An invalid argument is a bug, for which no `except` block should compensate."""
        self._session.require_outside_step(subject)
        try:
            if not isinstance(name, str):
                raise TypeError("Its first argument is a name that identifies it on every replay.")
            yield
        except (ReeveError, TypeError, InvalidValueError) as error:
            self._session.fail("step_invalid", f"Invalid call {subject}. {error}")


def _require_function(function: object, advice: str) -> None:
    if isinstance(function, types.CoroutineType):
        function.close()
    if not callable(function):  # pyright: ignore[reportUnknownArgumentType]
        raise TypeError(f"It requires a function. {advice}")


def _to_step_options(options: Mapping[str, object]) -> Json:
    wire: Json = {}
    for name, value in without_none(**options).items():
        if name not in StepOptions.__optional_keys__:
            raise TypeError(
                f"Unknown option {quote(name)}. {suggest(name, StepOptions.__optional_keys__) or ''}".strip()
            )
        wire[to_camel_case(name)] = (
            to_ms(value, name) if name in ("backoff", "backoff_max", "timeout") else to_json(value)
        )
    return wire
