"""The circuit breakers of both clients."""

from __future__ import annotations

import builtins
import urllib.parse
from typing import Any

from .._durations import Duration, to_ms
from .._errors import ReeveError
from .._http.io import run_blocking
from .._http.transport import Request, Transport
from .._json import dumps
from .._options import without_none


class AsyncBreakers:
    """The circuit breakers of the cluster. Each applies to one `handler`, or to a `key` or key family."""

    def __init__(self, transport: Transport) -> None:
        self._transport = transport

    async def set(
        self,
        *,
        handler: str | None = None,
        key: str | None = None,
        failures: int | None = None,
        backoff: Duration | None = None,
        backoff_max: Duration | None = None,
    ) -> dict[str, Any]:
        """After `failures` tasks fail in a row, its tasks wait without using retries until a probe succeeds."""
        policy = without_none(
            failures=failures,
            backoffMs=None if backoff is None else to_ms(backoff, "backoff"),
            backoffMaxMs=None if backoff_max is None else to_ms(backoff_max, "backoff_max"),
        )
        return await self._transport.call(Request("PUT", _to_path(handler, key), dumps(policy), is_write=True))

    async def list(self) -> builtins.list[dict[str, Any]]:
        """Returns all breakers as the HTTP API has them. `open` is empty while one is closed."""
        return (await self._transport.call(Request("GET", "/breakers")))["breakers"]

    async def close(self, *, handler: str | None = None, key: str | None = None) -> int:
        """Closes a breaker without waiting for a probe, and returns how many were open."""
        request = Request("POST", f"{_to_path(handler, key)}/close", b"{}", is_write=True)
        return (await self._transport.call(request))["closed"]

    async def remove(self, *, handler: str | None = None, key: str | None = None) -> bool:
        """Removes a breaker, and returns whether it existed."""
        return (await self._transport.call(Request("DELETE", _to_path(handler, key), is_write=True)))["removed"]


class Breakers:
    """Like `AsyncBreakers`, for the blocking client."""

    def __init__(self, transport: Transport) -> None:
        self._calls = AsyncBreakers(transport)

    def set(
        self,
        *,
        handler: str | None = None,
        key: str | None = None,
        failures: int | None = None,
        backoff: Duration | None = None,
        backoff_max: Duration | None = None,
    ) -> dict[str, Any]:
        """After `failures` tasks fail in a row, its tasks wait without using retries until a probe succeeds."""
        call = self._calls.set(handler=handler, key=key, failures=failures, backoff=backoff, backoff_max=backoff_max)
        return run_blocking(call)

    def list(self) -> builtins.list[dict[str, Any]]:
        """Returns all breakers as the HTTP API has them. `open` is empty while one is closed."""
        return run_blocking(self._calls.list())

    def close(self, *, handler: str | None = None, key: str | None = None) -> int:
        """Closes a breaker without waiting for a probe, and returns how many were open."""
        return run_blocking(self._calls.close(handler=handler, key=key))

    def remove(self, *, handler: str | None = None, key: str | None = None) -> bool:
        """Removes a breaker, and returns whether it existed."""
        return run_blocking(self._calls.remove(handler=handler, key=key))


def _to_path(handler: object, key: object) -> str:
    kind, name = ("handler", handler) if key is None else ("key", key)
    if (handler is None) == (key is None) or not isinstance(name, str) or not name:
        raise ReeveError("invalid_argument", 'A circuit breaker requires one name, as in handler="embed" or key="api".')
    return f"/breakers/{kind}/{urllib.parse.quote(name, safe='')}"
