"""Single requests of a worker to its consoles. The poller decides when to repeat them."""

from __future__ import annotations

import math
import random
import ssl
import time
from collections.abc import Callable

from .._errors import ReeveError
from .._http.deadline import Deadline
from .._http.failure import Failure
from .._http.io import BlockingIo, run_blocking
from .._http.target import Target
from .._http.transport import Request, Transport
from .._running.link import Json

_CLUSTER_CODES = ("queue_full", "coordinator_full", "blob_store_unavailable")
"""No other console has room or a blob store either."""
_PROXY_ADVICE = "Raise the proxy's limit on request bodies (client_max_body_size in nginx), or send less."
MISSES_MAX, SEARCH_SECONDS = 32, 2.0
"""After this many polls in a row have reached other consoles, or this long, the worker's console counts as gone."""
MISSES_PER_CONNECTION = 4
PAUSE_SECONDS_MAX = 0.005

_random = random.SystemRandom()


class RequestError(Exception):
    """A request has failed."""

    def __init__(self, failure: Failure, sent_bytes: int) -> None:
        status, cause = failure.http_status, failure.error.__cause__
        self.error = failure.error
        self.code: str | None = failure.problem.get("code")
        """None unless a console has responded, or a proxy has refused the size of the request."""
        if status == 413:
            message = f"A proxy refused a request of {sent_bytes} bytes with HTTP 413."
            self.code, self.error = "too_large", ReeveError("too_large", message, advice=_PROXY_ADVICE)
        self.is_permanent = 400 <= status < 500 and status not in (408, 429) and self.code != "other_console"
        self.is_refusal = self.code in ("too_large", "invalid_argument")
        """Whether the request has failed because of its content."""
        is_broken = isinstance(cause, ConnectionError | ssl.SSLEOFError)
        self.is_reset = is_broken and not isinstance(cause, ConnectionRefusedError)
        self.is_untrusted = failure.kind == "untrusted"
        self.is_console_down = self.code is None or (status >= 500 and self.code not in _CLUSTER_CODES)
        super().__init__(str(self.error))


class Consoles:
    """Sends to one console, until that one fails."""

    def __init__(self, target: Target) -> None:
        self.count = len(target.consoles)
        self._transport = Transport(target, BlockingIo())
        self._index = self._resets = 0

    def poll(self, path: str, body: bytes, seconds: float, console_id: str | None, is_due: Callable[[], bool]) -> Json:
        """Repeats a poll, while it `is_due`, until a load balancer passes it to the console with this id."""
        began, misses = time.monotonic(), 0
        headers = None if console_id is None else {"Reeve-Console": console_id}
        while True:
            try:
                return self.send("POST", path, body, seconds - (time.monotonic() - began), headers)
            except RequestError as error:
                misses += 1
                is_over = misses == MISSES_MAX or time.monotonic() - began > min(SEARCH_SECONDS, seconds / 2)
                if error.code != "other_console" or is_over:
                    raise
                if misses % MISSES_PER_CONNECTION == 0:
                    # Reconnect after a random pause. A balancer may pin a connection to one console, and with round
                    # robin two workers that retry in step could each keep reaching the wrong one.
                    self._transport.close()
                    time.sleep(_random.uniform(0, PAUSE_SECONDS_MAX))
                if not is_due():
                    raise

    def send(self, method: str, path: str, body: bytes, seconds: float, headers: dict[str, str] | None = None) -> Json:
        """Gives up after `seconds`. If the console is unavailable, the next request goes to the next console."""
        index = self._index
        try:
            answer = self._try(Request(method, path, body, wait=seconds, headers=headers), index, Deadline(seconds))
        except RequestError as error:
            # A single reset may only be a stale connection, so the same console gets one more chance.
            self._resets = self._resets + 1 if error.is_reset else 0
            if error.is_console_down and self._resets != 1 and self._index == index:
                self._index, self._resets = index + 1, 0
            raise
        self._resets = 0
        return answer

    def transfer(self, path: str, body: bytes, silence_seconds: float) -> Json:
        """Takes as long as the value needs. A failure may be the fault of the value, so it causes no failover."""
        return self._try(Request("POST", path, body, wait=silence_seconds), self._index, Deadline(math.inf))

    def close(self) -> None:
        self._transport.close()

    def _try(self, request: Request, index: int, deadline: Deadline) -> Json:
        console = self._transport.target.consoles[index % self.count]
        try:
            return run_blocking(self._transport.try_once(request, console, deadline))
        except Failure as failure:
            raise RequestError(failure, len(request.body or b"")) from None
