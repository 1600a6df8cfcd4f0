"""The calls that `context.all()` can combine."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Generator, Sequence
from typing import Any, Generic, TypeVar

from .._calls.wire import ChildHandle, to_cancel
from .._codec import decode
from .._errors import quote
from .._json import InvalidValueError
from .._worker.link import Json
from .session import UNKNOWN, Session
from .tries import Work

T = TypeVar("T", covariant=True)


class Call(Generic[T]):
    """A step or a submit that has not begun. Await it, or pass it to `context.all()`."""

    def __init__(self, calls: Calls, subject: str, request: Json, work: Work) -> None:
        self._calls = calls
        self.subject, self.request, self.work = subject, request, work

    def __await__(self) -> Generator[Any, None, T]:
        return self._calls.run(self).__await__()

    def __repr__(self) -> str:
        return f"<Call {self.subject}>"


class DurableChild(ChildHandle, Generic[T]):
    """A task that a durable handler has submitted. Waiting for it suspends the parent."""

    def __init__(self, calls: Calls, submitted: Json, work: Work) -> None:
        super().__init__(submitted, work.result_type)
        self._calls, self._work = calls, work

    async def result(self) -> T:
        """Waits for the result. Raises `task_failed`, `task_cancelled`, `task_lost` or `task_expired` without one."""
        result = await self._wait("result")
        return self._calls.decode(self, result)

    async def finished(self) -> dict[str, Any]:
        """Waits for any outcome, and returns the final status."""
        return await self._wait("finished")

    async def cancel(self, reason: str | None = None, *, force: bool = False) -> None:
        """Requests cancellation, unless the child has finished."""
        await self._calls.ask("child.cancel()", to_cancel(self._child, reason, force))

    async def _wait(self, method: str) -> Any:
        request = {"do": method, "child": self._child}
        return await self._calls.ask(f"child.{method}()", request, blocks=True)


class Calls:
    """Makes one call at a time. A recorded outcome that the console has sent ahead needs no request."""

    def __init__(self, session: Session) -> None:
        self.session = session
        self.unstarted: dict[Call[Any], None] = {}

    def create(self, subject: str, request: Json, work: Work) -> Call[Any]:
        self.session.require_outside_step(subject)
        call = Call[Any](self, subject, request, work)
        self.unstarted[call] = None
        return call

    async def ask(self, subject: str, request: Json, *, blocks: bool = False) -> Any:
        return await self._make(subject, lambda: self._add(request, None), blocks=blocks)

    async def run(self, call: Call[Any]) -> Any:
        value = await self._make(call.subject, lambda: self._add(self._begin(call), call.work), blocks=False)
        is_submit = call.request["do"] == "submit"
        return DurableChild[Any](self, value, call.work) if is_submit else self.decode(call, value)

    async def run_all(self, items: Sequence[Call[Any] | DurableChild[Any]]) -> list[Any]:
        for item in items:
            if type(item) not in (Call, DurableChild):
                advice = "It takes steps, submits and children, as in all([step('a', a), step('b', b)])."
                self.session.fail("step_invalid", f"all() was given {quote(item)}. {advice}")

        def add() -> tuple[list[int], object]:
            numbers, values, references = list[int](), list[object](), list[int | str]()
            for item in items:
                if isinstance(item, Call):
                    (number,), value = self._add({**self._begin(item), "inAll": True}, item.work)
                    numbers.append(number)
                    references.append(number)
                    values.append(value)
                else:
                    references.append(item._child)  # pyright: ignore[reportPrivateUsage]
                    values.append(UNKNOWN)
            numbers.append(self.session.add({"do": "all", "items": references}))
            return numbers, UNKNOWN if any(value is UNKNOWN for value in values) else values

        has_children = any(not isinstance(item, Call) or item.request["do"] == "submit" for item in items)
        values = await self._make("all()", add, blocks=has_children)
        return [self.decode(item, value) for item, value in zip(items, values, strict=True)]

    def decode(self, item: Call[Any] | DurableChild[Any], value: object) -> Any:
        """An error that the handler could catch would send a replay down another path than the task has taken."""
        work = item.work if isinstance(item, Call) else item._work  # pyright: ignore[reportPrivateUsage]
        is_step = isinstance(item, Call) and item.request["do"] == "step"
        try:
            return None if is_step and value is None else decode(value, work.result_type)
        except InvalidValueError as error:
            self.session.hand_back(f"the result of {'step' if is_step else 'child'} {quote(work.name)}", error)

    async def _make(self, subject: str, add: Callable[[], tuple[list[int], object]], *, blocks: bool) -> Any:
        session = self.session
        if session.is_over:
            # Yield first, so that a loop that swallows `Suspended` does not block the other handlers.
            await asyncio.sleep(0)
        with session.open(subject):
            numbers, recorded = add()
            try:
                if recorded is UNKNOWN:
                    return await session.ask(numbers[-1], blocks=blocks)
                # Yield although the outcome is recorded, so that a concurrent call is detected and refused on a replay
                # too.
                await asyncio.sleep(0)
                return recorded
            finally:
                if not session.is_over:
                    session.release(numbers)

    def _add(self, request: Json, work: Work | None) -> tuple[list[int], object]:
        recorded = self.session.take_recorded(request["do"], request["name"]) if "name" in request else UNKNOWN
        return [self.session.add(request, work)], recorded

    def _begin(self, call: Call[Any]) -> Json:
        if call not in self.unstarted:
            self.session.fail("step_invalid", f"{call.subject} is awaited twice. Keep its result in a variable.")
        del self.unstarted[call]
        return call.request
