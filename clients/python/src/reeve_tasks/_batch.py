"""Declares batch handlers, which get the payloads of several tasks in one call."""

from __future__ import annotations

import collections.abc
import functools
import types
import typing
from collections.abc import Callable, Coroutine, Mapping, Sequence
from typing import TYPE_CHECKING, Any, Protocol, TypeVar, overload

from ._definitions import Handler
from ._durations import Duration, to_ms
from ._errors import invalid_argument, quote
from ._options import HandlerOptions, without_none
from ._signature import read_signature

if TYPE_CHECKING:
    from typing_extensions import Unpack

    from ._context import BatchContext
    from ._events import Event

P = TypeVar("P")
R = TypeVar("R")

SIZE_MAX, WAIT_MS_MAX = 1_000, 3_600_000


class BatchHandler(Handler[P, R]):
    """Its payload and result types are those of one task."""

    def __init__(
        self,
        function: Callable[..., Any],
        *,
        name: str | None,
        policy: Mapping[str, Any],
        options: Mapping[str, Any],
        event: Event[Any] | str | None,
    ) -> None:
        super().__init__(function, name=name, is_durable=False, options=options, event=event)
        self.policy = policy
        """How its tasks are grouped, as the HTTP API spells it."""
        if not self._parameters:
            raise invalid_argument(f"The batch handler {self.name!r} takes no payloads.", "Write (payloads, context).")

    @functools.cached_property
    def payload_type(self) -> Any:
        annotation = self._parameters[0].annotation
        hint = self._resolve(annotation)
        if list in (hint, typing.get_origin(hint)):
            advice = "Write Sequence[Payload]. The payloads are a tuple, because outcomes are matched by position."
            raise invalid_argument(f"The batch handler {self.name!r} takes {quote(hint)}.", advice)
        return self._find_item_type(annotation)

    @functools.cached_property
    def result_type(self) -> Any:
        item = self._find_item_type(read_signature(self.function).return_annotation)
        members = typing.get_args(item) if typing.get_origin(item) in (typing.Union, types.UnionType) else (item,)
        results = [one for one in members if not _is_exception_type(one)]
        return functools.reduce(lambda union, one: union | one, results) if results else Any

    def _find_item_type(self, annotation: object) -> Any:
        hint = self._resolve(annotation)
        if hint in (Any, list, tuple, collections.abc.Sequence, type(None)):
            return Any
        if typing.get_origin(hint) in (list, collections.abc.Sequence) or typing.get_args(hint)[1:] == (...,):
            return next(iter(typing.get_args(hint)), Any)
        advice = "It takes Sequence[Payload], and returns list[Result | Exception] or None."
        raise invalid_argument(f"The batch handler {self.name!r} has the annotation {quote(hint)}.", advice)


def _is_exception_type(hint: Any) -> bool:
    return typing.get_origin(hint) is None and isinstance(hint, type) and issubclass(hint, BaseException)


class BatchDecorator(Protocol):
    """Turns a function into a batch handler."""

    @overload
    def __call__(
        self, function: Callable[[Sequence[P], BatchContext], Coroutine[Any, Any, Sequence[R | Exception] | None]], /
    ) -> Handler[P, R]: ...
    @overload
    def __call__(
        self, function: Callable[[Sequence[P]], Coroutine[Any, Any, Sequence[R | Exception] | None]], /
    ) -> Handler[P, R]: ...
    @overload
    def __call__(
        self, function: Callable[[Sequence[P], BatchContext], Sequence[R | Exception] | None], /
    ) -> Handler[P, R]: ...
    @overload
    def __call__(self, function: Callable[[Sequence[P]], Sequence[R | Exception] | None], /) -> Handler[P, R]: ...


def batch_handler(
    *,
    size: int,
    wait: Duration = "1s",
    by: str | None = None,
    name: str | None = None,
    event: Event[Any] | str | None = None,
    **defaults: Unpack[HandlerOptions],
) -> BatchDecorator:
    """Declares a function of `(payloads, context)` that gets a tuple of up to `size` payloads, after at most `wait`.

    With `by`, the tasks of a call have the same value of that tag. The function returns None, or one outcome for each
    payload: its result, or an exception that fails only its task. `DoNotRetry` that it raises splits the batch.
    """
    if type(size) is not int or not 1 <= size <= SIZE_MAX:
        raise invalid_argument(f"Invalid size {quote(size)}.", f"Use a whole number from 1 to {SIZE_MAX}.")
    if (wait_ms := to_ms(wait, "wait")) > WAIT_MS_MAX:
        raise invalid_argument(f"Invalid wait {quote(wait)}.", "Use at most an hour.")
    if by is not None and type(by) is not str:
        advice = 'Write by="tenant", and submit with tags={"tenant": tenant}.'
        raise invalid_argument(f"`by` must be the name of a tag; got {quote(by)}.", advice)
    policy = without_none(size=size, waitMs=wait_ms, by=by)
    return functools.partial(BatchHandler[Any, Any], name=name, policy=policy, options=defaults, event=event)
