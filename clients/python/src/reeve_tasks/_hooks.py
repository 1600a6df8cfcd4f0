"""The middleware and the error hooks of a worker."""

from __future__ import annotations

import inspect
from collections.abc import AsyncGenerator, Awaitable, Callable, Generator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ._errors import invalid_argument, quote


@dataclass(frozen=True)
class FailedAttempt:
    """The attempt that an error hook is called for."""

    task_id: str
    handler: str
    queue: str
    attempt: int
    payload: Any
    """As it was submitted, before the handler's annotation has converted it."""
    tags: Mapping[str, str]
    code: str
    """The task error code, such as `handler_failed`, `timed_out` or `payload_invalid`."""
    will_retry: bool
    """Whether the retry policy allows another attempt. If not, the task has failed for good."""


@dataclass(frozen=True, eq=False)
class Middleware:
    """A generator function that wraps each attempt. `@middleware` creates it."""

    function: Callable[..., Any]
    is_async: bool


@dataclass(frozen=True, eq=False)
class ErrorHook:
    """A function that is called for each failed attempt. `@error_hook` creates it."""

    function: Callable[[BaseException, FailedAttempt], object]


Hook = Middleware | ErrorHook


def middleware(function: Callable[[Any, Any], Generator[None, Any, Any] | AsyncGenerator[None, Any]], /) -> Middleware:
    """Declares middleware: a generator of `(context, payload)` whose one `yield` runs the rest of the attempt.

    The `yield` evaluates to the result, or raises the error. A return value other than `None` replaces the result.
    """
    is_async = inspect.isasyncgenfunction(function)
    if not is_async and not inspect.isgeneratorfunction(function):
        raise invalid_argument(f"The middleware {quote(function)} has no `yield`.", "Yield where the handler runs.")
    _require_two_arguments(function, "(context, payload)")
    return Middleware(function, is_async)


def error_hook(function: Callable[[BaseException, FailedAttempt], object], /) -> ErrorHook:
    """Declares a `def` or `async def` function of `(error, attempt)` for failed attempts. It changes no outcome."""
    _require_two_arguments(function, "(error, attempt)")
    return ErrorHook(function)


async def call_through(hooks: Sequence[Hook], arguments: tuple[Any, Any], call: Callable[[], Awaitable[Any]]) -> Any:
    """Runs `call` within the middleware, of which the first is the outermost."""
    if not hooks:
        return await call()
    first, rest = hooks[0], hooks[1:]
    if not isinstance(first, Middleware):
        return await call_through(rest, arguments, call)
    generator = first.function(*arguments)

    async def resume(method: str, value: object) -> tuple[bool, Any]:
        """Returns whether it has ended, and its return value."""
        try:
            if first.is_async:
                await getattr(generator, f"a{method}")(value)
            else:
                getattr(generator, method)(value)
        except (StopIteration, StopAsyncIteration) as stop:
            return True, getattr(stop, "value", None)
        return False, None

    has_ended, returned = await resume("send", None)
    if has_ended:
        return returned
    result = None
    try:
        result = await call_through(rest, arguments, call)
    except BaseException as error:
        has_ended, returned = await resume("throw", error)
        # Only a return value replaces an error. Nothing replaces a cancellation or a suspension.
        if has_ended and (returned is None or not isinstance(error, Exception)):
            raise
    else:
        has_ended, returned = await resume("send", result)
    if not has_ended:
        refusal = invalid_argument(f"The middleware {quote(first.function)} has yielded twice.", "Yield only once.")
        await resume("throw", refusal)
        raise refusal
    return result if returned is None else returned


def _require_two_arguments(function: Callable[..., Any], names: str) -> None:
    try:
        inspect.signature(function).bind(None, None)
    except TypeError:
        raise invalid_argument(f"Cannot call {quote(function)} with two arguments.", f"Declare {names}.") from None
