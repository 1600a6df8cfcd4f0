"""Gives the result of a step the same type and value on the first run and on every replay."""

from __future__ import annotations

import collections.abc as abc
import functools
import inspect
import types
import typing
from collections.abc import Callable
from typing import Any

from .._codec import encode, find_decoder
from .._json import InvalidValueError, dumps
from .._signature import read_signature, resolve_annotation
from .._worker.outcome import VALUE_BYTES_MAX
from .lambdas import find_called

_PLAIN = (str, int, float, bool, types.NoneType)


def find_result_type(function: Callable[..., Any]) -> Any:
    """Returns the annotated result of a function, or of the one that a lambda or a partial calls. Otherwise `Any`."""
    called: Any = find_called(function) or function
    while isinstance(called, functools.partial):
        called = typing.cast(Any, called).func
    try:
        annotation = called if isinstance(called, type) else _read_annotation(inspect.unwrap(called))
        find_decoder(annotation)
    except Exception:  # No annotation, or none with a JSON form. The result then has to be plain JSON.
        return Any
    return annotation


def _read_annotation(function: Any) -> Any:
    annotation = resolve_annotation(function, read_signature(function).return_annotation)
    is_awaitable = typing.get_origin(annotation) in (abc.Awaitable, abc.Coroutine)
    return typing.get_args(annotation)[-1] if is_awaitable else annotation


def encode_result(value: object, annotation: object) -> Any:
    """Raises `InvalidValueError`, also if the handler would get back something of another type."""
    data = encode(value, annotation)
    if annotation is Any:
        _require_plain(value)
    if (size := len(dumps(data))) > VALUE_BYTES_MAX:
        raise InvalidValueError(f"it has {size} bytes, and the limit is {VALUE_BYTES_MAX}")
    return data


def _require_plain(value: Any) -> None:
    cls = typing.cast("type[Any]", type(value))
    members: abc.Iterable[object] = ()
    if issubclass(cls, list):
        members = value
    elif issubclass(cls, dict) and all(type(key) is str for key in value):
        members = value.values()
    elif cls not in _PLAIN:
        what = "a dict with keys other than strings" if issubclass(cls, dict) else f"a value of type {cls.__name__}"
        raise InvalidValueError(
            f"it has {what}, which a replay cannot restore without its type; pass the type of the result as `returns`"
        )
    for member in members:
        _require_plain(member)
