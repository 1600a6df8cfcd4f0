"""Gives the result of a step the same type and value on the first run and on every replay."""

from __future__ import annotations

import collections.abc as abc
import functools
import inspect
import typing
from collections.abc import Callable
from typing import Any

from .._json import InvalidValueError, dumps
from .._running.outcome import VALUE_BYTES_MAX
from .._signature import read_signature, resolve_annotation
from .._values.codec import encode
from .._values.compare import ChangedValueError
from .._values.decoders import find_decoder


def find_result_type(function: Callable[..., Any]) -> Any:
    """Returns the annotated result of a function, also behind a partial. Otherwise `Any`."""
    called: Any = function
    while isinstance(called, functools.partial):
        called = typing.cast(Any, called).func
    try:
        annotation = called if isinstance(called, type) else _read_annotation(inspect.unwrap(called))
        find_decoder(annotation)
    except Exception:  # No annotation, or none that can be stored.
        return Any
    return annotation


def _read_annotation(function: Any) -> Any:
    annotation = resolve_annotation(function, read_signature(function).return_annotation)
    is_awaitable = typing.get_origin(annotation) in (abc.Awaitable, abc.Coroutine)
    return typing.get_args(annotation)[-1] if is_awaitable else annotation


def encode_result(value: object, annotation: object) -> Any:
    """Raises `InvalidValueError`, also if the handler would get back something of another type."""
    try:
        data = encode(value, annotation, is_recorded=True)
    except ChangedValueError as error:
        if annotation is Any:
            error.problem += ". The step has no type: pass `returns`, because a lambda has no annotation"
        raise
    if (size := len(dumps(data))) > VALUE_BYTES_MAX:
        raise InvalidValueError(f"it has {size} bytes, and the limit is {VALUE_BYTES_MAX}")
    return data
