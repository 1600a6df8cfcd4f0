"""Sends requests, and repeats them at the next console until their deadline."""

from __future__ import annotations

import contextlib
import random
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

from .._encryption.client_keys import ClientKeys
from .._encryption.keyring import Keyring
from .._errors import ReeveError
from .connection import SILENCE_SECONDS, Connection
from .deadline import Deadline
from .failure import Failure, read_object, to_network_failure, to_response_failure
from .io import BlockingIo, Io
from .pool import Pool
from .target import Console, Target, format_headers

TIMEOUT_SECONDS = 30.0
UPLOAD_BYTES_PER_SECOND = 128_000
"""A large body gets the time that a slow link needs."""
ERROR_BYTES_MAX = 64 * 1024
RESPONSE_BYTES_MAX = 512 * 1024 * 1024
BACKOFF_SECONDS, BACKOFF_SECONDS_MAX = 0.2, 5.0

# The application may have seeded the global generator, or may rely on its sequence.
_random = random.SystemRandom()


@dataclass(frozen=True)
class Request:
    method: str
    path: str
    """Below /api/v1."""
    body: bytes | None = None
    """JSON text."""
    wait: float = 0
    """For how many seconds the console may hold the request."""
    is_write: bool = False
    """Whether it changes something."""
    is_repeatable: bool = True
    """If not, it is repeated only while no try can have been carried out."""
    headers: Mapping[str, str] | None = None
    recover: Callable[[Failure], bool] | None = None
    """Whether an earlier try of the same request can have caused this failure, which then counts as success."""

    @property
    def upload_seconds(self) -> int:
        return len(self.body or b"") // UPLOAD_BYTES_PER_SECOND


class Transport:
    """Safe across threads and forks."""

    def __init__(
        self, target: Target, io: Io, timeout: float = TIMEOUT_SECONDS, keyring: Keyring | None = None
    ) -> None:
        self.target, self.io, self.timeout = target, io, timeout
        self.keys = ClientKeys(keyring or Keyring(None), is_blocking=isinstance(io, BlockingIo))
        """For the callers, which know what a request and its response contain."""
        self.current = 0
        """The index of the console to try first."""
        self._pool = Pool(target.consoles)

    def close(self) -> None:
        """Closes the idle connections. A later request opens a new one."""
        self._pool.clear()

    def limit_wait(self, seconds: float) -> float:
        """Returns how long the next long poll may wait."""
        return seconds

    async def call(
        self, request: Request, deadline: Deadline | None = None, *, may_have_run: bool = False
    ) -> dict[str, Any]:
        """Returns the JSON of the response. Raises `ReeveError`. `may_have_run` is about an earlier try."""
        deadline = deadline or Deadline(self.timeout + request.upload_seconds)
        tries = Tries(self, deadline)
        try:
            while True:
                try:
                    return await self.try_once(request, tries.console, deadline)
                except Failure as caught:
                    failure = caught
                if may_have_run and request.recover is not None and request.recover(failure):
                    return {}
                may_have_run = may_have_run or failure.may_have_run
                if may_have_run and not request.is_repeatable:
                    raise failure.error
                await tries.fail(failure)
        except ReeveError as error:
            if request.is_write and may_have_run:
                error.outcome_unknown = True
                error.message += " The request may have taken effect."
            raise

    async def try_once(self, request: Request, console: Console, deadline: Deadline) -> dict[str, Any]:
        """Sends a request once. Raises `Failure`."""
        connection = await self.open(request, console, deadline)
        try:
            value = read_object(await connection.read_all(RESPONSE_BYTES_MAX))
            if value is None:
                raise ConnectionError("the response is incomplete")
            return value
        except OSError as error:
            raise to_network_failure(error, console.url) from error
        finally:
            self._pool.release(console, connection)

    async def open(
        self, request: Request, console: Console, deadline: Deadline, accept: str = "application/json"
    ) -> Connection:
        """Returns a connection whose response is a success of this media type, or 204. Raises `Failure`."""
        message = self._format(request, console, accept)
        try:
            connection = self._pool.take(console) or await Connection.open(self.io, console, self.target.tls, deadline)
        except OSError as error:
            raise to_network_failure(error, console.url, is_sent=False) from error
        try:
            connection.deadline, connection.silence = deadline, SILENCE_SECONDS
            # A proxy may respond with 413 and hang up before it has read the body.
            with contextlib.suppress(BrokenPipeError, ConnectionResetError):
                await connection.send(message)
            connection.silence += request.wait + request.upload_seconds
            await connection.read_head()
            connection.silence = SILENCE_SECONDS
            status, headers = connection.status, connection.headers
            if status == 204 or (status < 300 and headers.get("content-type", "").startswith(accept)):
                return connection
            body = await connection.read_all(ERROR_BYTES_MAX)
        except BaseException as error:
            connection.close()
            if isinstance(error, OSError):
                raise to_network_failure(error, console.url) from error
            raise
        self._pool.release(console, connection)
        raise to_response_failure(status, headers, body, console.url)

    def _format(self, request: Request, console: Console, accept: str) -> bytes:
        head = f"{request.method} {console.base_path}{request.path} HTTP/1.1\r\nHost: {console.authority}\r\n"
        head += f"Accept: {accept}\r\n{self.target.headers}{format_headers(request.headers or {})}"
        if request.body is not None:
            head += f"Content-Type: application/json\r\nContent-Length: {len(request.body)}\r\n"
        return f"{head}\r\n".encode() + (request.body or b"")


class Tries:
    """The tries of one operation."""

    def __init__(self, transport: Transport, deadline: Deadline) -> None:
        self._transport, self._deadline = transport, deadline
        self._index = transport.current
        self._failures = self._untrusted = 0
        self._not_before = 0.0

    @property
    def console(self) -> Console:
        return self._transport.target.consoles[self._index]

    async def fail(self, failure: Failure) -> None:
        """Moves to the next console, and waits once all have failed. Raises `ReeveError` if another try is useless."""
        count, deadline = len(self._transport.target.consoles), self._deadline
        self._untrusted = self._untrusted + 1 if failure.kind == "untrusted" else 0
        if failure.kind in ("final", "foreign") or self._untrusted == count:
            raise failure.error
        # Switch consoles before checking the deadline, or operations with a short one would never get past a silent
        # console.
        self._index = self._transport.current = (self._index + 1) % count
        deadline.check()
        deadline.obstacle = failure.error
        self._not_before = max(self._not_before, time.monotonic() + (failure.error.retry_after or 0))
        self._failures += 1
        if self._failures % count == 0:
            # The backoff also spreads the clients that got the same Retry-After.
            backoff = min(BACKOFF_SECONDS_MAX, BACKOFF_SECONDS * 2 ** min(self._failures // count - 1, 10))
            pause = max(0, self._not_before - time.monotonic()) + backoff * _random.uniform(0.5, 1)
            await self._transport.io.sleep(deadline.limit(pause))
            deadline.check()

    def succeed(self) -> None:
        """Resets the backoff."""
        self._failures = 0
        self._deadline.obstacle = None
