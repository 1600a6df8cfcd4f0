"""Runs the function of a step or an undo once."""

from __future__ import annotations

import asyncio
import contextvars
import inspect
import threading
from collections.abc import Awaitable, Callable
from concurrent.futures import Future
from dataclasses import dataclass, field
from typing import Any

from .._calls.exchange import describe_stopped_try
from .._calls.log_tail import LOG_LENGTH_MAX
from .._errors import ReeveError, quote
from .._failures import RetryAfter
from .._json import InvalidValueError
from .._running.django_connections import close_django_connections, own_django_connections
from .._running.link import Json
from .._running.outcome import find_decisive, find_deferral
from .._running.run import Run
from .._running.task_log import current_log, log
from .._running.threads import Threads, on_offload
from .._signature import read_signature
from .._values.codec import decode_recorded
from .ends import describe_step_error, to_misuse, to_unreadable
from .results import encode_result

STREAM_BYTES_MAX = 8 * 1024 * 1024
"""Above the limit of a task's streams, so that the console reports that one first."""

UNDO_WAIT_SECONDS = 300.0
"""How long each try of an undo waits for the threads of its step."""

current_try = contextvars.ContextVar["Try | None"]("reeve_step", default=None)
_threads = Threads("reeve-step")
_running: dict[Future[None], str] = {}
"""The tries of all attempts whose function has not ended, with their idempotency keys."""


@dataclass(frozen=True)
class Step:
    """The argument of a step's function, if it takes one."""

    idempotency_key: str
    """The same in every try of this step. Pass it to the service that the step calls."""
    attempt: int
    """The number of the try, starting at 1."""
    stopped: threading.Event = field(default_factory=threading.Event, repr=False, compare=False)
    """Set when a `def` function has to stop. A coroutine is cancelled."""


@dataclass(frozen=True, kw_only=True)
class UndoStep(Step):
    """What an undo gets after the result. Its `idempotency_key` is the undo's own."""

    step_key: str
    """The idempotency key of the step, or the id of the child. Use it to look up an effect that has left no result."""


@dataclass
class Work:
    """The functions behind a call."""

    name: str
    result_type: Any
    function: Callable[..., Any] | None
    undo: Callable[..., Any] | None

    def decode(self, result: object) -> Any:
        """Raises `InvalidValueError`."""
        is_empty_step = self.function is not None and result is None
        return None if is_empty_step else decode_recorded(result, self.result_type)


class Try:
    def __init__(self, request: Json, work: Work | None, run: Run) -> None:
        self.id: str = request["id"]
        self.name = "" if work is None else work.name
        self.misuse: Json | None = None
        self._request, self._work, self._run, self._link = request, work, run, run.link
        key, attempt, undo = request["idempotencyKey"], request["attempt"], request.get("undo")
        self._step = Step(key, attempt) if undo is None else UndoStep(key, attempt, step_key=undo["stepKey"])
        self._stop: str | None = None
        self._awaited: asyncio.Future[Any] | None = None
        self._jobs = set[Future[Any]]()
        """The coroutine's `asyncio.to_thread()` calls that still run, or have raised `RetryAfter` after a drain."""
        self._written = 0
        self._has_ended = False
        self._lock = threading.Lock()

    async def run(self) -> None:
        """Never raises."""
        current_try.set(self)
        current_log.set(self.log)
        ended = Future[None]()
        ended.set_running_or_notify_cancel()
        _running[ended] = self._step.idempotency_key
        try:
            with own_django_connections():
                await self._call()
        except BaseException as error:  # Includes cancellation and sys.exit().
            self._end(None, error)
        finally:
            del _running[ended]
            ended.set_result(None)

    def stop(self, reason: str) -> None:
        with self._lock:
            if self._stop is not None or self._has_ended:
                return
            self._stop = reason
            self._step.stopped.set()
            if self._awaited is not None:
                self._awaited.cancel()
            # The function may never end.
            self._link.post({"type": "try", "id": self.id, "writes": []})

    def write(self, write: Json, size: int) -> None:
        self._written += size
        if self._has_ended:
            raise ReeveError(
                "stream_closed", f"Step {quote(self.name)} has ended.", advice="Await the code that writes."
            )
        if self._written > STREAM_BYTES_MAX:
            raise ReeveError("stream_limit", f"Step {quote(self.name)} has written more than {STREAM_BYTES_MAX} bytes.")
        self._link.post({"type": "try", "id": self.id, "writes": [write]})

    def log(self, line: str) -> None:
        """The poller's side keeps the output, because a step that hangs could not send it later."""
        self._link.post({"type": "log", "id": self.id, "line": line[-LOG_LENGTH_MAX:]})

    async def _call(self) -> None:
        work, undo = self._work, self._request.get("undo")
        function = work and (work.function if undo is None else work.undo)
        if work is None or function is None or self._stop is not None:
            raise _no_longer_awaited()
        arguments: list[object] = [self._step]
        if undo is not None:
            try:
                arguments.insert(0, None if undo.get("result") is None else work.decode(undo["result"]))
            except InvalidValueError as error:
                self.misuse = to_unreadable(f"the result of {quote(self.name)} for its undo", error)
                cause = self.misuse["error"]["message"]
                log.warning("%s", f"Cannot read {self.misuse['cannotRead']}." if self._run.is_encrypted else cause)
                raise
            await self._outlast_step(undo["stepKey"])
        arguments = arguments[: _count_arguments(function)]
        is_async = inspect.iscoroutinefunction(function)
        awaitable = function(*arguments) if is_async else await self._call_in_thread(function, arguments)
        if awaitable is None:
            return
        self._awaited = asyncio.ensure_future(self._await(awaitable))
        self._awaited.add_done_callback(lambda _: _discard(awaitable))
        await self._awaited

    async def _outlast_step(self, step_key: str) -> None:
        """A thread cannot be stopped. An undo that overtook it would find nothing to reverse."""
        running = [asyncio.wrap_future(ended) for ended, key in _running.copy().items() if key == step_key]
        if not running:
            return
        self._awaited = asyncio.ensure_future(asyncio.wait(running, timeout=UNDO_WAIT_SECONDS))
        if (await self._awaited)[1]:
            message = f"Step {quote(self.name)} is still running, so it cannot be undone yet."
            raise ReeveError("deadline_exceeded", message, advice="Give its requests a timeout.")

    async def _call_in_thread(self, function: Callable[..., Any], arguments: list[object]) -> Awaitable[object] | None:
        """A lambda may block, or return a coroutine, and only calling it shows which. Returns that coroutine."""
        done, variables = Future[Awaitable[object] | None](), contextvars.copy_context()
        done.set_running_or_notify_cancel()

        def call() -> None:
            awaitable: Awaitable[object] | None = None
            try:
                self._begin()
                result = function(*arguments)
                if inspect.isawaitable(result):
                    awaitable = result
                    self._link.post({"type": "pause", "id": self.id})
                else:
                    self._end(result, None)
            except BaseException as error:
                self._end(None, _explain_thread_error(error))
            finally:
                close_django_connections()
                done.set_result(awaitable)

        _threads.start(lambda: variables.run(call))
        return await asyncio.wrap_future(done)

    async def _await(self, awaitable: Awaitable[object]) -> None:
        """A task that ends with SystemExit would stop the event loop."""
        on_offload.set(self._track)
        result, error = None, None
        try:
            self._begin()
            result = await awaitable
        except BaseException as raised:
            error = raised
        if self._stop is not None and self._jobs:
            # The try runs until its threads end, or its undo or retry would overtake them. As for a `def` function,
            # the console abandons it after the grace period.
            outcomes = await asyncio.gather(*map(asyncio.wrap_future, self._jobs.copy()), return_exceptions=True)
            # The cancellation has kept a thread's `RetryAfter` from reaching the coroutine.
            error = next((one for one in (error, *outcomes) if _asks_for_delay(one)), error)
        self._end(result, error)

    def _track(self, job: Future[Any]) -> None:
        def forget(_: object) -> None:
            if self._run.stop_reason != "draining" or job.cancelled() or not _asks_for_delay(job.exception()):
                self._jobs.discard(job)

        self._jobs.add(job)
        job.add_done_callback(forget)

    def _end(self, result: object, error: BaseException | None) -> None:
        """Called where the function ends, because a timely result could time out behind a blocked event loop."""
        end = self._describe_result(result) if error is None else describe_step_error(error)
        with self._lock:
            if self._has_ended:
                return
            self._has_ended = True
            if self._stop == "cancelled" and self._run.stop_reason == "draining":
                # The console has not asked for this stop, and would take another end for a failure that needs no undo.
                if (end := find_deferral(end)) is None:
                    return
            elif self._stop is not None:
                # Only its undo gets the result.
                end = describe_stopped_try(self._stop) | ({"result": end["result"]} if "result" in end else {})
            self._link.post({"type": "try", "id": self.id, "writes": [], "end": self.misuse or end})

    def _begin(self) -> None:
        """Called just before the function's code runs, because blocking code can delay that beyond the attempt."""
        self._link.post({"type": "begin", "id": self.id})
        with self._lock:
            if self._stop is None and self._run.stop_reason is not None:
                self._stop = "cancelled"
            if self._stop is not None:
                raise _no_longer_awaited()

    def _describe_result(self, result: object) -> Json:
        if self._work is None or "undo" in self._request:
            return {}
        try:
            data = encode_result(result, self._work.result_type)
        except (InvalidValueError, RecursionError) as error:
            return to_misuse("step_result_invalid", f"Invalid result of step {quote(self.name)}: {error}.")
        return {} if data is None else {"result": data}


def _asks_for_delay(outcome: object) -> bool:
    return isinstance(outcome, BaseException) and isinstance(find_decisive(outcome), RetryAfter)


def _no_longer_awaited() -> ReeveError:
    return ReeveError("aborted", "The handler no longer waits for this step.")


def _discard(awaitable: Awaitable[object]) -> None:
    """Python warns about a coroutine that has neither begun nor been closed."""
    if inspect.iscoroutine(awaitable):
        awaitable.close()
    elif asyncio.isfuture(awaitable):
        awaitable.cancel()


def _count_arguments(function: Callable[..., Any]) -> int:
    """A parameter with a default binds a loop variable, as in `lambda item=item: send(item)`."""
    try:
        parameters = read_signature(function).parameters.values()
    except (TypeError, ValueError):
        return 0
    return sum(one.default is one.empty and one.kind <= one.POSITIONAL_OR_KEYWORD for one in parameters)


def _explain_thread_error(error: BaseException) -> BaseException:
    if not isinstance(error, RuntimeError) or "event loop" not in str(error):
        return error
    advice = "A lambda or `def` function of a step runs in a thread. Declare it with `async def`."
    explained = RuntimeError(f"{error}. {advice}")
    explained.__cause__ = error
    return explained
