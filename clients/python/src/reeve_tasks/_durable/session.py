"""The handler's side of a durable attempt: it numbers the calls, and runs the functions that the console asks for."""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
from collections.abc import Generator, Sequence
from typing import Any, NoReturn

from .._calls.exchange import START_CALL
from .._calls.log_tail import LogTail
from .._calls.wire import to_error
from .._errors import quote
from .._json import InvalidValueError
from .._running.link import Json
from .._running.run import Run
from .ends import Suspended, to_misuse, to_unreadable
from .tries import Try, Work, current_try

CALLS_MAX = 500_000
"""The worker keeps each call of an attempt for the next console."""
UNKNOWN = object()


class Session:
    """Only the event loop uses it."""

    def __init__(self, run: Run) -> None:
        self.log = LogTail()
        self.errors: dict[int, tuple[BaseException, int]] = {}
        """The errors that calls have raised, by `id()`, with the number of each call."""
        self.tasks: set[asyncio.Task[None]] = set()
        """Those of the running tries."""
        self.succeeded: set[str] = set()
        """The names of the steps and waits that had succeeded before this attempt."""
        self.end: Json | None = None
        self.is_undoing = False
        """The task has failed or was cancelled in an earlier attempt. This one replays it only to reach its undos."""
        self.is_over = False
        """No further call is made. The console may still ask for functions."""
        self._run, self._link = run, run.link
        self._loop = loop = asyncio.get_running_loop()
        self._count = 0
        self._unposted: list[Json] = []
        self._recorded: dict[tuple[str, str], object] = {}
        self._work: dict[int, Work] = {}
        self._tries: dict[str, Try] = {}
        self._open: str | None = None
        self._answer: tuple[int, asyncio.Future[Json]] | None = None
        self._variables = contextvars.copy_context()
        self._is_closed = False

        def on_message(message: Json) -> None:
            with contextlib.suppress(RuntimeError):  # The loop is closed.
                loop.call_soon_threadsafe(self._receive, message)

        run.on_message = on_message

    async def start(self) -> Json:
        """Returns what the console knows about the payload."""
        self._link.post({"type": "start"})
        start = (await self._wait(START_CALL))["value"]
        recorded = start.pop("recorded")
        self._recorded = {(one["kind"], one["name"]): one.get("value") for one in recorded}
        self.succeeded = {*start["omitted"], *(one["name"] for one in recorded)}
        self.is_undoing = start.get("isUndoing", False)
        return start

    def take_recorded(self, kind: str, name: str) -> object:
        """Returns an outcome that the console has sent ahead, or `UNKNOWN`. The console detects a repeated name."""
        return self._recorded.pop((kind, name), UNKNOWN)

    def require_outside_step(self, subject: str) -> None:
        if (outer := current_try.get()) is not None:
            message = f"{subject} is called inside step {quote(outer.name)}, which a replay skips. Move it out."
            outer.misuse = to_misuse("step_nested", message)
            raise Suspended

    @contextlib.contextmanager
    def open(self, subject: str) -> Generator[None, None, None]:
        """Surrounds one call of the context."""
        self.require_outside_step(subject)
        if self.is_over:
            raise Suspended
        if self._open is not None:
            advice = "Await each call before the next, or run several with `await context.all([...])`."
            self.fail("step_invalid", f"{subject} was called while {self._open} was open. {advice}")
        self._open = subject
        try:
            yield
        except asyncio.CancelledError:
            if self.is_over:
                raise
            advice = "A replay cannot reproduce that. Use the option `timeout` of the step, the wait or the child."
            self.fail("step_invalid", f"{subject} was cancelled by asyncio, as by wait_for() or timeout(). {advice}")
        finally:
            self._open = None

    def add(self, call: Json, work: Work | None = None) -> int:
        """Numbers a call. It is posted with the next one whose answer the handler needs."""
        for write in self.log.take():
            self._append({"do": "write", "write": write})
        number = self._append(call)
        if work is not None:
            self._work[number] = work
        if number > CALLS_MAX and not self.is_over:
            self.fail("step_limit", f"The handler has made more than {CALLS_MAX} calls. Use context.restart().")
        return number

    async def ask(self, number: int, *, blocks: bool = False) -> Any:
        """Returns the answer to the call that was added last, or raises its error."""
        # Steps see the context variables of the code that has called them.
        self._variables = contextvars.copy_context()
        self._post(blocks=blocks)
        answer = await self._wait(number)
        if "error" not in answer:
            return answer.get("value")
        error = to_error(answer["error"])
        self.errors[id(error)] = error, number
        raise error

    def release(self, numbers: Sequence[int]) -> None:
        """Keeps only the undo of calls that have their outcome."""
        for number in numbers:
            if (work := self._work.get(number)) is not None and work.undo is None:
                del self._work[number]

    def publish(self, write: Json) -> None:
        """From any thread."""

        def add() -> None:
            if not self.is_over:
                self.add({"do": "write", "write": write})
                self._post()

        if _find_loop() is self._loop:
            add()
        else:
            self._loop.call_soon_threadsafe(add)

    def finish(self, call: Json) -> None:
        """Posts the last call, unless there has been one."""
        if not self.is_over:
            self.is_over, self.end = True, call.get("end")
            self.add(call)
            self._post(blocks=False)

    def fail(self, code: str, message: str) -> NoReturn:
        """Fails the task with an error that the handler cannot catch."""
        during = {} if self._answer is None else {"during": self._answer[0]}
        self.finish({"do": "end", "end": to_misuse(code, message), **during})
        raise Suspended

    def hand_back(self, subject: str, error: InvalidValueError) -> NoReturn:
        """Leaves the task to code that can read one of its values."""
        self.finish({"do": "end", "end": to_unreadable(subject, error)})
        raise Suspended

    def close(self) -> None:
        """The attempt is over, so its functions have to stop."""
        self.is_over = self._is_closed = True
        for one in list(self._tries.values()):
            one.stop("cancelled")

    def unwind(self) -> bool:
        """Raises `Suspended` in the open call. Returns False if there is none."""
        if self._answer is None or self._answer[1].done():
            return False
        self._answer[1].set_result({})
        return True

    def _append(self, call: Json) -> int:
        self._count += 1
        self._unposted.append({"id": self._count, **call})
        return self._count

    def _post(self, **awaits: bool) -> None:
        calls, self._unposted = self._unposted, []
        self._link.post({"type": "calls", "calls": calls, **awaits})

    async def _wait(self, number: int) -> Json:
        self._answer = number, self._loop.create_future()
        answer = await self._answer[1]
        self._answer = None
        if self.is_over:
            raise Suspended
        return answer

    def _receive(self, message: Json) -> None:
        if self._is_closed:
            return
        if message["type"] == "run":
            self._start(Try(message, self._work.get(message["call"]), self._run))
        elif message["type"] == "stop":
            if (running := self._tries.get(message["id"])) is not None:
                running.stop(message["stop"])
        elif self._answer is not None and self._answer[0] == message["id"] and not self._answer[1].done():
            # Stop the tries that still run: after a move, the new console may have interrupted the call without knowing
            # of them.
            for running in list(self._tries.values()):
                running.stop("cancelled")
            self._answer[1].set_result(message)

    def _start(self, one: Try) -> None:
        def forget(task: asyncio.Task[None]) -> None:
            self.tasks.discard(task)
            self._tries.pop(one.id, None)

        self._tries[one.id] = one
        task = self._variables.run(self._loop.create_task, one.run())
        self.tasks.add(task)
        task.add_done_callback(forget)


def _find_loop() -> asyncio.AbstractEventLoop | None:
    try:
        return asyncio.get_running_loop()
    except RuntimeError:
        return None
