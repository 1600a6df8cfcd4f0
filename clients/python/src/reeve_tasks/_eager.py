"""An `async def` reads its arguments only when it is awaited, by which time the caller may have changed them."""

from __future__ import annotations

import asyncio
import functools
import inspect
import sys
from collections.abc import Callable, Coroutine
from typing import Any, NoReturn, ParamSpec, TypeVar

from ._errors import ReeveError

A = ParamSpec("A")
T = TypeVar("T")


def eager(prepare: Callable[A, Coroutine[Any, Any, T]]) -> Callable[A, Coroutine[Any, Any, T]]:
    """Makes a function that encodes its arguments and returns a coroutine pass for an `async def`.

    Its errors are raised by the `await`, and mocks and `async_to_sync` recognize it.
    """

    @functools.wraps(prepare)
    def call(*args: A.args, **kwargs: A.kwargs) -> Coroutine[Any, Any, T]:
        try:
            return prepare(*args, **kwargs)
        except ReeveError as error:
            return _reject(error)

    if sys.version_info >= (3, 12):
        return inspect.markcoroutinefunction(call)
    vars(call)["_is_coroutine"] = vars(asyncio.coroutines)["_is_coroutine"]
    return call


async def _reject(error: ReeveError) -> NoReturn:
    raise error
