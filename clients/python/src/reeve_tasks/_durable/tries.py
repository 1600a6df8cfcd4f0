"""Runs the function of a step or an undo once."""

from __future__ import annotations

import asyncio
import contextvars
import inspect
import threading
from collections.abc import Callable
from concurrent.futures import Future
from dataclasses import dataclass, field
from typing import Any

from .._calls.exchange import describe_stopped_try
from .._codec import decode
from .._errors import ReeveError, quote
from .._json import InvalidValueError
from .._worker.django_connections import close_django_connections, own_django_connections
from .._worker.link import Json, Link
from .._worker.task_log import current_log, log
from .._worker.threads import Threads
from .ends import LogTail, describe_step_error, to_misuse, to_unreadable
from .results import encode_result

STREAM_BYTES_MAX = 8 * 1024 * 1024
"""Above the limit of a task's streams, so that the console reports that one first."""

current_try = contextvars.ContextVar["Try | None"]("reeve_step", default=None)
_threads = Threads("reeve-step")


@dataclass(frozen=True)
class Step:
    """The argument of a step's function, if it takes one. An undo gets it after the result."""

    idempotency_key: str
    """The same in every try of this step. Pass it to the service that the step calls."""
    attempt: int
    """The number of the try, starting at 1."""
    stopped: threading.Event = field(default_factory=threading.Event, repr=False, compare=False)
    """Set when a `def` function has to stop. A coroutine is cancelled."""


@dataclass
class Work:
    """The functions behind a call."""

    name: str
    result_type: Any
    function: Callable[..., Any] | None
    undo: Callable[..., Any] | None


class Try:
    def __init__(self, request: Json, work: Work | None, link: Link) -> None:
        self.id: str = request["id"]
        self.name = "" if work is None else work.name
        self.log = LogTail()
        self.misuse: Json | None = None
        self._request, self._work, self._link = request, work, link
        self._step = Step(request["idempotencyKey"], request["attempt"])
        self._stop: str | None = request.get("stop")
        self._awaited: asyncio.Future[Any] | None = None
        self._written = 0
        self._is_announced = self._has_ended = False

    async def run(self) -> None:
        """Never raises."""
        current_try.set(self)
        current_log.set(self.log.add)
        try:
            with own_django_connections():
                end = self._describe_result(await self._call())
        except BaseException as error:  # Includes cancellation and sys.exit().
            end = describe_step_error(error)
        # Another console may be the one that records it, and knows nothing of the timeout.
        if self._stop is not None:
            end = describe_stopped_try(self._stop)
        self._has_ended = True
        self._link.post({"type": "try", "id": self.id, "writes": self.log.take(), "end": self.misuse or end})

    def stop(self, reason: str) -> None:
        if self._stop is not None or self._has_ended:
            return
        self._stop = reason
        self._step.stopped.set()
        if self._awaited is not None:
            self._awaited.cancel()
        # The function may never end.
        self._link.post({"type": "try", "id": self.id, "writes": self.log.take()})

    def write(self, write: Json, size: int) -> None:
        self._written += size
        if self._has_ended:
            raise ReeveError(
                "stream_closed", f"Step {quote(self.name)} has ended.", advice="Await the code that writes."
            )
        if self._written > STREAM_BYTES_MAX:
            raise ReeveError("stream_limit", f"Step {quote(self.name)} has written more than {STREAM_BYTES_MAX} bytes.")
        self._link.post({"type": "try", "id": self.id, "writes": [write]})

    async def _call(self) -> object:
        work, undo = self._work, self._request.get("undo")
        function = work and (work.function if undo is None else work.undo)
        if work is None or function is None or self._stop is not None:
            raise ReeveError("aborted", "The handler no longer waits for this step.")
        arguments: list[object] = [self._step]
        if undo is not None:
            try:
                arguments.insert(0, None if undo.get("result") is None else decode(undo["result"], work.result_type))
            except InvalidValueError as error:
                self.misuse = to_unreadable(f"the result of {quote(self.name)} for its undo", error)
                log.warning("%s", self.misuse["error"]["message"])
                raise
        arguments = arguments[: _count_arguments(function)]
        is_async = inspect.iscoroutinefunction(function)
        result = function(*arguments) if is_async else await _call_in_thread(function, arguments, self._announce)
        if not inspect.isawaitable(result):
            return result
        self._awaited = asyncio.ensure_future(_guard(result, self._announce))
        if self._stop is not None:
            self._awaited.cancel()
        value, error = await self._awaited
        if error is not None:
            raise error
        return value

    def _announce(self) -> None:
        """Called just before the function's code runs. A try that blocking code has kept from it does not count."""
        if not self._is_announced:
            self._is_announced = True
            self._link.post({"type": "begin", "id": self.id})

    def _describe_result(self, result: object) -> Json:
        if self._work is None or "undo" in self._request:
            return {}
        try:
            data = encode_result(result, self._work.result_type)
        except (InvalidValueError, RecursionError) as error:
            return to_misuse("step_result_invalid", f"Invalid result of step {quote(self.name)}: {error}.")
        return {} if data is None else {"result": data}


async def _guard(awaitable: Any, announce: Callable[[], None]) -> tuple[object, BaseException | None]:
    """A task that ends with SystemExit would stop the event loop."""
    try:
        announce()
        return await awaitable, None
    except BaseException as error:
        return None, error


def _count_arguments(function: Callable[..., Any]) -> int:
    """A parameter with a default binds a loop variable, as in `lambda item=item: send(item)`."""
    try:
        parameters = inspect.signature(function).parameters.values()
    except (TypeError, ValueError):
        return 0
    return sum(one.default is one.empty and one.kind <= one.POSITIONAL_OR_KEYWORD for one in parameters)


async def _call_in_thread(
    function: Callable[..., Any], arguments: list[object], announce: Callable[[], None]
) -> object:
    """A lambda may block, or return a coroutine, and only calling it shows which."""
    done, variables = Future[tuple[object, BaseException | None]](), contextvars.copy_context()
    done.set_running_or_notify_cancel()

    def call() -> None:
        try:
            announce()
            end = variables.run(function, *arguments), None
        except BaseException as error:
            end = None, error
        close_django_connections()
        done.set_result(end)

    _threads.start(call)
    result, error = await asyncio.wrap_future(done)
    if error is None:
        return result
    if isinstance(error, RuntimeError) and "event loop" in str(error):
        advice = "A lambda or `def` function of a step runs in a thread. Declare it with `async def`."
        raise RuntimeError(f"{error}. {advice}") from error
    raise error
