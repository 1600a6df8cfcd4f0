"""What surrounds a task under test: the clock, its signals and its children."""

from __future__ import annotations

import inspect
import math
import time
from collections.abc import Awaitable, Callable, Sequence
from typing import Any, cast

from .._calls.wire import to_emit_name
from .._definitions import Handler, to_handler_name
from .._durations import to_ms
from .._errors import quote
from .._ids import new_task_id
from .._running.link import Json
from .._values.codec import UNKNOWN_TYPE, decode, encode
from ._types import EmittedEvent, HandlerRun, RecordedSteps, RunOptions, SubmittedChild

BACKOFF_MS, BACKOFF_MS_MAX = 1_000, 60_000


class CallError(Exception):
    """The answer to a call is an error."""

    def __init__(self, code: str, message: str, **facts: object) -> None:
        self.error: Json = {"code": code, "message": message, **facts}


class World:
    def __init__(
        self,
        options: RunOptions,
        run: HandlerRun[Any],
        run_child: Callable[[Handler[Any, Any], object], Awaitable[tuple[HandlerRun[Any], object]]],
    ) -> None:
        """`run_child` takes the stored payload, and also returns the stored result."""
        self.run, self.started_at, self.now = run, float(int(time.time() * 1000)), 0.0
        self.cancel_at = to_ms(options["cancel_after"], "cancel_after") if "cancel_after" in options else math.inf
        self.stop_at = to_ms(options["stop_after"], "stop_after") if "stop_after" in options else math.inf
        self.changes = options.get("changes", {})
        signals = [(to_ms(one.after, "after"), one) for one in options.get("signals", ())]
        self.signals = sorted(signals, key=lambda pair: pair[0])
        """Those that no wait has taken, with their times, including those that are yet to be sent."""
        self._unsent = list(self.signals)
        self._receipts: set[tuple[str, str | None]] = set()
        self._mocks = {to_handler_name(name): mock for name, mock in options.get("children", {}).items()}
        self.inherited_children: set[str] = set()
        """The journal's names of the children that earlier code has submitted."""
        self.without_work: set[str] = set()
        """The children that have left nothing in place."""
        self._run_child = run_child
        self._ids: dict[object, str] = {}
        self._emits: dict[object, object] = {}
        self._children: dict[str, SubmittedChild] = {}
        self._payloads: dict[str, object] = {}
        self._statuses: dict[str, Json] = {}

    def send_due_signals(self, waits: Sequence[tuple[Sequence[str], bool]]) -> None:
        """`waits` has the signals of each wait that has begun, and whether it is pending."""
        while self._unsent and self._unsent[0][0] <= self.now:
            name, id = self._unsent[0][1].name, self._unsent[0][1].id
            pending = {one.name for _, one in self.signals[: len(self.signals) - len(self._unsent)]}
            lacking = [is_pending and pending.isdisjoint(names) for names, is_pending in waits if name in names]
            is_late = id is None and bool(lacking) and not any(lacking)
            if is_late or (name, id) in self._receipts:
                _, signal = self.signals.pop(-len(self._unsent))
                self.run.rejected_signals += [signal] if id is None else []
            else:
                self._receipts.add((name, id))
            del self._unsent[0]

    def submit(self, call: Json) -> Json:
        task = dict(call["task"])
        form = task.pop("payload")
        child = SubmittedChild(task.pop("handler"), decode(form), call.get("childKey"), task)
        identity = len(self.run.restarts), child.child_key or task.get("id") or call["nth"]
        id = self._ids.setdefault(identity, task.get("id") or new_task_id())
        if id not in self._children:
            self._children[id], self._payloads[id] = child, form
            if f"child {child.child_key}" not in self.inherited_children:
                self.run.children.append(child)
        return {"child": id, "taskId": id, "joined": False}

    def emit(self, call: Json) -> Json:
        options = dict(call["emit"])
        emitted = EmittedEvent(options.pop("event"), decode(options.pop("payload")), options)
        mark = len(self.run.restarts), to_emit_name(call)
        identity = (emitted.event, options["id"]) if "id" in options else mark
        self.run.emitted += [] if identity in self._emits else [emitted]
        return {"tasks": [], "duplicate": self._emits.setdefault(identity, mark) != mark}

    def find_child_key(self, id: str) -> str | None:
        return self._children[id].child_key

    def has_finished(self, id: str) -> bool:
        return id in self._statuses

    async def answer(self, call: Json) -> Any:
        """Answers `emit`, `result`, `finished` or `cancel`. A child runs when it is first awaited."""
        if call["do"] == "emit":
            return self.emit(call)
        id = call["child"]
        if call["do"] == "cancel":
            cancelled = {"code": "cancelled", "message": "The task was cancelled"}
            if id not in self._statuses:
                self.without_work.add(id)
            self._statuses.setdefault(id, {"outcome": "cancelled", "error": cancelled})
            return None
        if id not in self._statuses:
            self._statuses[id] = await self._finish(id)
        status = self._statuses[id]
        if call["do"] == "finished":
            return status
        if status["outcome"] == "succeeded":
            return status["result"]
        message = f"Task {id} {status['outcome']}: {status['error']['message']}"
        raise CallError(f"task_{status['outcome']}", message, taskId=id, status=status)

    async def _finish(self, id: str) -> Json:
        child = self._children[id]
        if child.handler not in self._mocks:
            raise AssertionError(f"No mock for the child task {quote(child.handler)}. Add it to `children`.")
        mock: Any = self._mocks[child.handler]
        if isinstance(mock, Handler):
            run, form = await self._run_child(mock, self._payloads[id])  # pyright: ignore[reportUnknownArgumentType]
            if run.outcome == "suspended":
                raise AssertionError(f"The child task {quote(child.handler)} waits for ever. Give it a mock.")
            if mock.is_durable and not cast(RecordedSteps, run.steps).records.in_place:
                self.without_work.add(id)
            return {"outcome": run.outcome, "result": form, "error": run.error}
        try:
            if isinstance(mock, Exception):
                raise mock
            result = mock(child.payload) if callable(mock) else mock
            result = await result if inspect.isawaitable(result) else result
        except AssertionError:
            raise
        except Exception as error:
            return {
                "outcome": "failed",
                "error": {"code": "handler_failed", "message": f"{type(error).__name__}: {error}"},
            }
        return {"outcome": "succeeded", "result": encode(result, UNKNOWN_TYPE)}


def find_delay(end: Json, failures: int, backoff_ms: int | None, backoff_ms_max: int | None) -> float:
    """The wait before the next try or attempt, without jitter."""
    if "tryAfterMs" in end:
        return end["tryAfterMs"]
    if "retryAfter" in end:
        text: str = end["retryAfter"].strip()
        return to_ms(int(text) if text.isdigit() else text, "delay")
    base = BACKOFF_MS if backoff_ms is None else backoff_ms
    return min(
        base * 2 ** min(failures - 1, 64), max(base, BACKOFF_MS_MAX) if backoff_ms_max is None else backoff_ms_max
    )
