"""Declares handlers. A producer and a worker import the same declaration."""

from __future__ import annotations

import functools
import inspect
import types
from collections.abc import Callable, Coroutine, Mapping
from typing import TYPE_CHECKING, Any, Generic, Protocol, TypeVar, overload

from ._errors import ReeveError, invalid_argument, quote
from ._events import Event, to_event_name
from ._json import InvalidValueError
from ._options import HANDLER_OPTIONS, TASK_OPTIONS, HandlerOptions, merge_defaults, to_wire_options
from ._signature import list_parameters, read_signature, resolve_annotation
from ._values.codec import UNKNOWN_TYPE, decode_recorded, encode

if TYPE_CHECKING:
    from typing_extensions import Unpack

    from ._context import Context
    from ._durable.context import DurableContext

P = TypeVar("P")
R = TypeVar("R")


class Handler(Generic[P, R]):
    """A function that workers run, with its name, its default options and the types of its payload and result."""

    def __init__(
        self,
        function: Callable[..., Any],
        *,
        name: str | None,
        is_durable: bool,
        options: Mapping[str, object],
        is_pinned: bool = False,
        event: Event[Any] | str | None = None,
    ) -> None:
        if not callable(function):
            raise invalid_argument(f"Expected a function; got {quote(function)}.", 'Write @handler(name="resize").')
        functools.update_wrapper(self, function, updated=())
        self.function = function
        """The undecorated function."""
        self.name: str = getattr(function, "__name__", "") if name is None else name
        self.is_durable = is_durable
        self.is_pinned = is_pinned
        self.is_async = _is_async(function) or (is_durable and _is_async(inspect.unwrap(function)))
        """Whether it is called on the event loop. A `def` wrapper may block, whatever it wraps."""
        if isinstance(options.get("on"), Event | str):
            raise invalid_argument("`on` takes the labels of a worker.", "To subscribe, write @handler(event=…).")
        self.defaults: Mapping[str, Any] = to_wire_options(options, HANDLER_OPTIONS)
        """The default options, as the HTTP API spells them."""
        self.event: str | None = None if event is None else to_event_name(event)
        """The name of the event that it subscribes to."""
        if isinstance(event, Event) and event.sensitive:
            paths = [*self.defaults.get("sensitive", ()), *event.sensitive]
            self.defaults = {**self.defaults, "sensitive": list(dict.fromkeys(paths))}
        if self.name in ("", "<lambda>"):
            raise invalid_argument("The handler has no name.", 'Pass one: handler(name="resize")(function).')
        if is_durable and not self.is_async:
            raise invalid_argument(f"The durable handler {self.name!r} is not async.", "Declare it with `async def`.")
        if is_durable and self.defaults.get("repeat") == "once":
            advice = "Remove `once`, and submit the at-most-once work as a child task."
            raise invalid_argument("A durable handler cannot run at most once.", advice)
        if self.defaults.get("repeat") == "once" and self.defaults.get("retries"):
            raise invalid_argument("An at-most-once task cannot have retries.", "Remove `once` or `retries`.")
        self._parameters = list_parameters(function, self.name)

    @functools.cached_property
    def payload_type(self) -> Any:
        """The annotation of the payload. It is resolved on first use, so its class may be defined further down."""
        return self._resolve(self._parameters[0].annotation) if self._parameters else Any

    @functools.cached_property
    def result_type(self) -> Any:
        """The annotation of the result."""
        return self._resolve(read_signature(self.function).return_annotation)

    def __call__(self, payload: P | None = None, context: Any = None) -> Any:
        """Calls the function here and now, with as many arguments as it takes. It does not submit a task."""
        return self.function(*(payload, context)[: len(self._parameters)])

    def __repr__(self) -> str:
        return f"<Handler {self.name}>"

    def _resolve(self, annotation: object) -> Any:
        try:
            return resolve_annotation(self.function, annotation)
        except NameError as error:
            advice = "Define or import the type at the top level of the module, outside of TYPE_CHECKING."
            raise invalid_argument(f"Cannot resolve an annotation of {self.name!r}: {error}.", advice) from error


def _is_async(function: Callable[..., Any]) -> bool:
    """Also recognizes an object with an async __call__."""
    return inspect.iscoroutinefunction(function) or inspect.iscoroutinefunction(type(function).__call__)


class HandlerDecorator(Protocol):
    """Turns a function into a handler."""

    @overload
    def __call__(self, function: Callable[[P, Context], Coroutine[Any, Any, R]], /) -> Handler[P, R]: ...
    @overload
    def __call__(self, function: Callable[[P], Coroutine[Any, Any, R]], /) -> Handler[P, R]: ...
    @overload
    def __call__(self, function: Callable[[], Coroutine[Any, Any, R]], /) -> Handler[None, R]: ...
    @overload
    def __call__(self, function: Callable[[P, Context], R], /) -> Handler[P, R]: ...
    @overload
    def __call__(self, function: Callable[[P], R], /) -> Handler[P, R]: ...
    @overload
    def __call__(self, function: Callable[[], R], /) -> Handler[None, R]: ...


class DurableDecorator(Protocol):
    """Turns a coroutine function into a durable handler."""

    def __call__(self, function: Callable[[P, DurableContext], Coroutine[Any, Any, R]], /) -> Handler[P, R]: ...


@overload
def handler(function: Callable[[P, Context], Coroutine[Any, Any, R]], /) -> Handler[P, R]: ...
@overload
def handler(function: Callable[[P], Coroutine[Any, Any, R]], /) -> Handler[P, R]: ...
@overload
def handler(function: Callable[[], Coroutine[Any, Any, R]], /) -> Handler[None, R]: ...
@overload
def handler(function: Callable[[P, Context], R], /) -> Handler[P, R]: ...
@overload
def handler(function: Callable[[P], R], /) -> Handler[P, R]: ...
@overload
def handler(function: Callable[[], R], /) -> Handler[None, R]: ...
@overload
def handler(
    *, name: str | None = None, event: Event[Any] | str | None = None, **defaults: Unpack[HandlerOptions]
) -> HandlerDecorator: ...
def handler(
    function: Any = None, /, *, name: str | None = None, event: Event[Any] | str | None = None, **defaults: Any
) -> Any:
    """Declares a handler: a `def` or `async def` function of `(payload, context)`, `(payload)` or nothing.

    Its annotations validate the payload and the result. `name` defaults to the name of the function. With `event`,
    each emit of that event creates a task for it.
    """
    declare = functools.partial(Handler[Any, Any], name=name, is_durable=False, options=defaults, event=event)
    return declare if function is None else declare(function)


@overload
def durable_handler(function: Callable[[P, DurableContext], Coroutine[Any, Any, R]], /) -> Handler[P, R]: ...
@overload
def durable_handler(
    *,
    name: str | None = None,
    pinned: bool = False,
    event: Event[Any] | str | None = None,
    **defaults: Unpack[HandlerOptions],
) -> DurableDecorator: ...
def durable_handler(
    function: Any = None,
    /,
    *,
    name: str | None = None,
    pinned: bool = False,
    event: Event[Any] | str | None = None,
    **defaults: Any,
) -> Any:
    """Declares a handler whose steps are recorded, so that it resumes after a crash, a sleep or a signal.

    With `pinned`, a task stays on workers of the release on which it has begun.
    """
    declare = functools.partial(
        Handler[Any, Any], name=name, is_durable=True, options=defaults, is_pinned=pinned, event=event
    )
    return declare if function is None else declare(function)


def to_task_fields(
    target: Handler[Any, Any] | str,
    payload: object,
    options: Mapping[str, object],
    known: frozenset[str] = TASK_OPTIONS,
) -> dict[str, Any]:
    """Returns a task as the HTTP API takes it, with the defaults of its handler. Raises `invalid_task`."""
    wire = to_wire_options(options, known)
    name, annotation = to_handler_name(target), UNKNOWN_TYPE
    if isinstance(target, Handler):
        wire, annotation = merge_defaults(target.defaults, wire), target.payload_type
    try:
        return {"handler": name, "payload": encode(payload, annotation), **wire}
    except InvalidValueError as error:
        raise ReeveError("invalid_task", f"Invalid payload for handler {name!r}: {error}.") from error


def to_handler_name(target: object) -> str:
    if isinstance(target, Handler):
        return target.name
    if isinstance(target, str):
        return target
    advice = "Pass a function that is decorated with @handler, or the name of a handler."
    raise ReeveError("invalid_task", f"Invalid handler {quote(target)}.", advice=advice)


def find_result_type(target: Handler[Any, Any] | str | None, fields: Mapping[str, Any]) -> Any:
    """Returns the annotation of the result of a task with these fields."""
    if not isinstance(target, Handler) or fields.get("eachHost"):
        return Any
    return types.GenericAlias(list, target.result_type) if "shards" in fields else target.result_type


def decode_result(task_id: str, result: object, annotation: object) -> Any:
    try:
        return decode_recorded(result, annotation)
    except InvalidValueError as error:
        message = f"Task {task_id} succeeded, but its result does not match the annotation: {error}."
        raise ReeveError("result_invalid", message, task_id=task_id) from error
