"""The calls that `context.all()` and `context.race()` can combine."""

from __future__ import annotations

import asyncio
import math
from collections.abc import Awaitable, Callable, Generator, Sequence
from typing import Any, Generic, TypeAlias, TypeVar

from .._calls.wire import ChildHandle, to_cancel
from .._errors import quote
from .._json import InvalidValueError
from .._running.link import Json
from .session import UNKNOWN, Session
from .tries import Work

T = TypeVar("T", covariant=True)

LENDING_SLEEP_MS = 2_000
"""A task stays on its worker for this long before it is suspended. During a longer sleep, other tasks use its slot."""


class Call(Generic[T]):
    """A step, wait or submit that has not begun. Await it, or pass it to `context.all()` or `context.race()`."""

    def __init__(
        self, calls: Calls, subject: str, request: Json, work: Work | None, read: Callable[[Any], Awaitable[Any]]
    ) -> None:
        self._calls = calls
        self.subject, self.request, self.work, self.read = subject, request, work, read
        self.has_begun = False
        self.raced_as: int | None = None
        """Its number, once a race has begun it."""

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
        return await self._read(await self._wait("result"))

    async def finished(self) -> dict[str, Any]:
        """Waits for any outcome, and returns the final status."""
        return await self._wait("finished")

    async def cancel(self, reason: str | None = None, *, force: bool = False) -> None:
        """Requests cancellation, unless the child has finished."""
        await self._calls.ask("child.cancel()", to_cancel(self._child, reason, force))

    async def _wait(self, method: str) -> Any:
        request = {"do": method, "child": self._child}
        return await self._calls.ask(f"child.{method}()", request, blocks=True)

    async def _read(self, result: object) -> Any:
        return self._calls.decode(self._work, result)


class Calls:
    """Makes one call at a time. A recorded outcome that the console has sent ahead needs no request."""

    def __init__(self, session: Session) -> None:
        self.session = session
        self.unstarted: dict[Call[Any], None] = {}

    def create(
        self, subject: str, request: Json, work: Work | None, read: Callable[[Any], Awaitable[Any]] | None = None
    ) -> Call[Any]:
        """`read` converts the recorded outcome. By default it restores the result of `work`."""

        async def restore(value: object) -> Any:
            return None if work is None else self.decode(work, value)

        self.session.require_outside_step(subject)
        call = Call[Any](self, subject, request, work, read or restore)
        # A loop that races a stop button may have no turn.
        if not request.get("options", {}).get("keepOpen"):
            self.unstarted[call] = None
        return call

    async def ask(self, subject: str, request: Json, *, blocks: bool = False) -> Any:
        return await self._make(subject, lambda: self._add(request, None), blocks=blocks)

    async def run(self, call: Call[Any]) -> Any:
        if call.raced_as is not None:
            return await self.run_race([call])
        value = await self._make(call.subject, lambda: self._add(self._begin(call), call.work), blocks=_sleeps(call))
        if call.request["do"] == "submit" and call.work is not None:
            return DurableChild[Any](self, value, call.work)
        return await call.read(value)

    async def run_all(self, items: Sequence[_Item]) -> list[Any]:
        for item in items:
            if type(item) not in (Call, DurableChild):
                advice = "It takes steps, waits, submits and children, as in all([step('a', a), step('b', b)])."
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

        values = await self._make("all()", add, blocks=any(map(_blocks, items)))
        return [await _read(item, value) for item, value in zip(items, values, strict=True)]

    async def run_race(self, items: Sequence[_Item]) -> Any:
        advice = "It takes steps, waits and submitted children, as in race([wait_for_signal('stop'), sleep('a', 60)])."
        if not items:
            self.session.fail("step_invalid", f"race() was given no item. {advice}")
        for item in items:
            if type(item) not in (Call, DurableChild) or (isinstance(item, Call) and item.request["do"] == "submit"):
                self.session.fail("step_invalid", f"race() was given {quote(item)}. {advice}")

        def add() -> tuple[list[int], object]:
            numbers, references = list[int](), list[int | str]()
            for item in items:
                if not isinstance(item, Call):
                    references.append(item._child)  # pyright: ignore[reportPrivateUsage]
                    continue
                if item.raced_as is None:
                    (item.raced_as,), _ = self._add({**self._begin(item), "inAll": True}, item.work)
                    numbers.append(item.raced_as)
                references.append(item.raced_as)
            # Only the console knows the order of the recorded outcomes.
            return [*numbers, self.session.add({"do": "race", "items": references})], UNKNOWN

        winner = await self._make("race()", add, blocks=any(map(_blocks, items)))
        return await _read(items[int(winner["index"])], winner.get("value"))

    def decode(self, work: Work, value: object) -> Any:
        """An error that the handler could catch would send a replay down another path than the task has taken."""
        try:
            return work.decode(value)
        except InvalidValueError as error:
            kind = "child" if work.function is None else "step"
            self.session.hand_back(f"the result of {kind} {quote(work.name)}", error)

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
        if call.has_begun:
            self.session.fail("step_invalid", f"{call.subject} is awaited twice. Keep its result in a variable.")
        call.has_begun = True
        self.unstarted.pop(call, None)
        return call.request


_Item: TypeAlias = Call[Any] | DurableChild[Any]


def _read(item: _Item, value: object) -> Awaitable[Any]:
    return item.read(value) if isinstance(item, Call) else item._read(value)  # pyright: ignore[reportPrivateUsage]


def _sleeps(call: Call[Any]) -> bool:
    return call.request["do"] == "sleep" and call.request.get("duration", math.inf) > LENDING_SLEEP_MS


def _blocks(item: _Item) -> bool:
    """Whether other tasks use the slot during the wait for it."""
    return not isinstance(item, Call) or item.request["do"] == "submit" or _sleeps(item)
