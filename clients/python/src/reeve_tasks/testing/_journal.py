"""A model of the console's engine for one run of a durable task. Scenarios that run on both keep the two alike."""

from __future__ import annotations

import asyncio
import copy
import hashlib
import math
from collections.abc import Mapping
from datetime import datetime
from typing import Any, NoReturn

from .._calls.wire import to_emit_name
from .._errors import quote
from .._running.link import Json
from .._values.codec import UNKNOWN_TYPE, decode, encode
from ._attempt import VirtualAttempt
from ._types import RecordedStep, RecordedSteps, Records, ScriptedSignal
from ._world import CallError, World, find_delay

STEPS_MAX = 1_000
_ABORTED = "aborted", "The task was cancelled"


class EndOfAttempt(Exception):
    """With a time, the task is suspended until then. With an end, its handler cannot catch that failure."""

    def __init__(self, *, until: float = math.inf, end: Json | None = None) -> None:
        self.until, self.end = until, end


class Journal:
    def __init__(
        self, world: World, task_id: str, policy: Mapping[str, Any], given: Mapping[str, RecordedStep] | None = None
    ) -> None:
        self.is_interrupted = False
        self.refused: list[str] = []
        """The steps and children that the handler has called in vain after its cancellation."""
        self._world, self._policy, self._run = world, policy, world.run
        self._key = f"{task_id} {len(world.run.restarts)}"
        self._run.steps = steps = RecordedSteps(copy.deepcopy(dict(given or {})))
        earlier = given.records if isinstance(given, RecordedSteps) else Records(order=list(steps))
        self.records = steps.records = records = copy.deepcopy(earlier)
        self._wake_at = records.wake_at = {name: at - earlier.now for name, at in earlier.wake_at.items()}
        if earlier.started_at is not None:
            world.started_at = earlier.started_at + earlier.now
        self._inherited = list(records.order)
        self._inherited_outcomes = {name for name, step in steps.items() if step.state != "pending"}
        world.inherited_children = {name for name in records.order if name not in steps}
        self._history: list[str] = []
        self._interrupted: set[str] = set()
        self._is_retry = False
        self._logged = 0

    async def replay(self, attempt: VirtualAttempt) -> Json:
        """Serves the handler up to its last call, and returns that. Raises `EndOfAttempt`."""
        self._attempt, self._position, self._is_cleaning_up = attempt, 0, False
        self._calls: dict[str, Json] = {}
        self._errors: dict[int, Json] = {}
        self._asked_changes: set[str] = set()
        self._members: dict[int, Json] = {}
        self._last_call, self._clock_reads, self.refused = "", 0, []
        while (call := await attempt.next_call()) is not None:
            if call["do"] == "start":
                start = {
                    "recorded": [],
                    "omitted": list(self._inherited_outcomes),
                    "hasBegun": bool(self.records.order),
                }
                attempt.answer(call, value=start)
            elif call["do"] == "write":
                self._write([call["write"]] if self._position >= self._logged else [])
            elif call["do"] in ("end", "restart"):
                if self._inherited and "cannotRead" in (end := call.get("end", {})):
                    reason = end.get("error", {}).get("message", end["cannotRead"])
                    raise AssertionError(f"The task would wait for other code. {reason}")
                if "error" not in call.get("end", ()):
                    self._reach("its end")
                    self._require_recorded()
                return self._restore_error(call)
            elif call.get("inAll"):
                self._members[call["id"]] = call
            else:
                try:
                    attempt.answer(call, value=await self._serve(call))
                except CallError as failure:
                    self._errors[call["id"]] = failure.error
                    attempt.answer(call, error=failure.error)
        raise AssertionError(f"The handler could not start: {await attempt.outcome!r}")

    def forget_path(self) -> None:
        """After an error outside steps, a retry may take another branch."""
        self._history.clear()
        self._is_retry = True

    def send_due_signals(self) -> None:
        waits = [(names, self._run.steps[name].state == "pending") for name, names in self.records.accepts.items()]
        self._world.send_due_signals(waits)

    async def undo(self) -> bool:
        """Runs the undos that are due, the latest first. Returns whether any undo of the run has failed."""
        for name in self.records.undoable[::-1]:
            await self._undo(name)
        return bool(self.records.failed_undos)

    async def _undo(self, name: str) -> bool:
        """Returns whether nothing is left of the step or child."""
        records, world, call = self.records, self._world, self._calls.get(name)
        records.undoable.remove(name)
        is_undone = call is not None
        if call is not None and call["do"] == "step":
            is_undone = await self._try_undo(call, self._find_result(name), self._to_key(name), call.get("options"))
        elif call is not None:
            child = world.submit(call)["child"]
            status = await world.answer({"do": "finished", "child": child})
            is_undone = "undoFailed" not in (status.get("error") or {})
            if is_undone and (status["outcome"] == "succeeded" or child not in world.without_work):
                is_undone = await self._try_undo(call, status.get("result"), child, call["task"])
        if not is_undone:
            records.failed_undos.append(name)
        elif name in records.in_place:
            records.in_place.remove(name)
        return is_undone

    async def _try_undo(self, call: Json, result: object, step_key: str, options: Json | None) -> bool:
        options, undo = options or {}, {"result": result, "stepKey": step_key}
        for attempt in range(1, options.get("retries", self._policy["retries"]) + 2):
            end = await self._try(call, f"undo {_to_name(call)}", attempt, options, undo=undo)
            if "error" not in end:
                self._run.undone.append(call.get("name") or call["childKey"])
                return True
            if end.get("again") == "never":
                break
        return False

    async def _undo_failure(self, name: str, message: str) -> None:
        """Runs before the handler sees the failure. If the undo fails, so does the task."""
        if name in self.records.undoable and not await self._undo(name):
            raise EndOfAttempt(end={"error": {"code": "step_failed", "message": message}, "again": "never"})

    async def _serve(self, call: Json) -> Any:
        verb = call["do"]
        if verb in ("all", "race"):
            items = [self._members[one] if isinstance(one, int) else one for one in call["items"]]
            self._open([item for item in items if isinstance(item, dict)])
            return await (self._all(items) if verb == "all" else self._race(items))
        if "child" in call:
            self._reach(f"{verb} of a child")
            self._last_call, self._clock_reads = f"{verb} {self._find_child(call['child'])}", 0
            return await (self._world.answer(call) if verb == "cancel" else self._wait_for_child(call))
        if verb == "emit":
            return self._emit(call)
        if verb in ("commit", "now"):
            self._reach(f"{verb}()")
            return self._commit() if verb == "commit" else self._read_clock()
        if verb == "changed":
            self._reach(f"changed {quote(call['name'])}")
            return self._answer_change(call["name"], is_retired=call["options"]["retired"])
        self._open([call])
        return await self._settle(call)

    def _emit(self, call: Json) -> Json:
        """It is a step whose function the console runs."""
        name = to_emit_name(call)
        as_step: Json = {"do": "step", "name": name, "options": {}}
        self._open([as_step])
        step = self._run.steps[name]
        self._check_cancellation(name, is_new=step.state == "pending", steps=[as_step])
        if step.state == "pending":
            self._begin(name, as_step)
            self.records.results[name] = self._world.emit(call)
            self.records.ended.append(name)
            step.state, step.value = "succeeded", self.records.results[name]
        return self.records.results[name]

    async def _all(self, items: list[Json | str]) -> list[Any]:
        async def settle(item: Json | str) -> Any:
            if isinstance(item, dict) and item["do"] != "submit":
                return await self._settle(item)
            child = item if isinstance(item, str) else (await self._settle(item))["child"]
            return await self._wait_for_child({"do": "result", "child": child})

        ends = await asyncio.gather(*map(settle, items), return_exceptions=True)
        errors = [end for end in ends if isinstance(end, BaseException)]
        if errors:
            raise min(errors, key=_rank)
        return ends

    async def _race(self, items: list[Json | str]) -> Json:
        """Steps and children take no time, so only a wait that is due already beats them."""
        ended, steps = self.records.ended, [one for one in items if isinstance(one, dict) and one["do"] == "step"]
        names = [self._find_child(one) if isinstance(one, str) else one["name"] for one in items]
        waits = [one for one in items if isinstance(one, dict) and one["do"] != "step"]
        is_open = not any(name in ended for name in names)
        self._check_cancellation(f"race {names}", is_new=is_open, steps=steps)
        first = min(waits, key=self._find_due_time, default=None) if is_open else None
        due = math.inf if first is None else self._find_due_time(first)
        if first is not None and due <= self._world.now:
            self._end_wait(first)
            due = math.inf
        is_decided = any(name in ended for name in names)
        children = [] if is_decided or steps else [one for one in items if isinstance(one, str)][:1]
        for result in await asyncio.gather(*(self._all([one]) for one in (*steps, *children)), return_exceptions=True):
            if isinstance(result, EndOfAttempt) and result.end is None:
                due = min(math.inf if any(name in ended for name in names) else due, result.until)
                raise EndOfAttempt(until=due)
            if isinstance(result, BaseException) and not isinstance(result, CallError):
                raise result
        winner = next((name for name in ended if name in names), None)
        if winner is None or (is_open and not steps):
            raise EndOfAttempt(until=due if winner is None else self._world.now)
        return {"index": names.index(winner), "value": (await self._all([items[names.index(winner)]]))[0]}

    def _open(self, calls: list[Json]) -> None:
        """Reaches the calls that begin together."""
        new = [call for call in calls if self._calls.get(_to_name(call)) is not call]
        for call in new:
            name = _to_name(call)
            self._reach(f"{call['do']} {quote(call.get('childKey', name))}")
            if name in self._calls:
                _fail("step_duplicate", f"The name {quote(name)} is used twice. In a loop, include the item's id.")
            self._calls[name], self._last_call, self._clock_reads = call, name, 0
        for call in new:
            self._record(call)

    def _record(self, call: Json) -> None:
        name, verb, steps = _to_name(call), call["do"], self._run.steps
        if name not in self.records.order:
            self._require_recorded()
            self.records.order.append(name)
        if verb == "submit":
            return
        if name not in steps and len(steps) >= STEPS_MAX and not self._is_cleaning_up:
            _fail("step_limit", f"{quote(name)} exceeds the limit of {STEPS_MAX} steps and waits. Use restart().")
        if (kind := steps.setdefault(name, RecordedStep(verb)).kind) != verb:
            _fail("step_changed", f"{quote(name)} is recorded as a {kind}, and is now a {verb}. Use a new name.")
        if verb == "signal":
            self.records.accepts[name] = call["options"].get("signals", [name])

    async def _settle(self, call: Json) -> Any:
        name = _to_name(call)
        if call["do"] == "submit":
            if not call["detach"]:
                self._check_cancellation(name, is_new=name not in self._wake_at, steps=[call])
            if name not in self._wake_at:
                self._begin(name, call)
            self._wake_at[name] = 0
            return self._world.submit(call)
        step = self._run.steps[name]
        if call.get("options", {}).get("cancellable", True):
            self._check_cancellation(name, is_new=step.state == "pending", steps=[call] if step.kind == "step" else [])
        if step.state == "pending" and step.kind == "step":
            await self._advance(name, step, call)
        elif step.state == "pending":
            # Also if the wait is over at once, so that each wait is followed by a replay.
            is_new, due = name not in self._wake_at, self._find_due_time(call)
            if is_new or due > self._world.now:
                raise EndOfAttempt(until=due)
            self._end_wait(call)
        if step.error is not None and step.state == "failed":
            message = f'Step "{name}" failed: {step.error["message"]}'
            await self._undo_failure(name, message)
            raise CallError("step_failed", message, step=name, cause=step.error)
        return self._find_result(name)

    def _commit(self) -> None:
        if self._is_cleaning_up:
            raise CallError(*_ABORTED)
        self.records.undoable[:] = [name for name in self.records.undoable if name not in self._calls]

    def _read_clock(self) -> float:
        self._clock_reads += 1
        now = self._world.started_at + self._world.now
        return self.records.clock.setdefault((self._last_call, self._clock_reads), now)

    def _answer_change(self, name: str, *, is_retired: bool) -> bool:
        records = self.records
        if name not in records.changes:
            records.changes[name] = self._world.changes.get(name, is_retired or not self._had_passed())
            if records.changes[name] and not is_retired:
                records.required_changes.add(name)
        if is_retired and self._inherited and not records.changes[name]:
            raise AssertionError(f"The task would wait for other code: it is on the old branch of {quote(name)}.")
        self._asked_changes.add(name)
        return records.changes[name]

    def _had_passed(self) -> bool:
        """Whether the earlier code had got beyond this point, or may have."""
        if not self._inherited:
            return False
        if self._inherited[-1] not in self._calls:
            return True
        if any(name in self._inherited and name not in self._inherited_outcomes for name in self._calls):
            return False
        # A call without a record that precedes a recorded one was added, so it does not show how far the task had got.
        return next(reversed(self._calls)) in self._inherited_outcomes

    def _require_recorded(self) -> None:
        """Nothing new starts, and the task does not succeed, while recorded work or a new branch is unreached."""
        if self._inherited and (missing := self.records.required_changes - self._asked_changes):
            branch = f"it has taken the new branch of changed({quote(min(missing))})"
            raise AssertionError(f"The task would wait for other code: {branch}, and this code has not reached it.")
        for name in self.records.in_place:
            if name in self._calls:
                continue
            problem = f"The handler would continue without the recorded {quote(name)}. Put the change behind changed()."
            if self._is_retry or self._world.now >= self._world.cancel_at:
                _fail("step_changed", problem)
            raise AssertionError(f"The task would wait for other code. {problem}")

    async def _advance(self, name: str, step: RecordedStep, call: Json) -> None:
        options = call.get("options", {})
        while step.state == "pending":
            self._suspend_until(self._wake_at.get(name, 0))
            self._begin(name, call)
            end = await self._try(call, name, step.failures + 1, options)
            if "misuse" in end or end.get("again") == "later":
                raise EndOfAttempt(end=end)
            if "error" not in end:
                step.state, step.error = "succeeded", None
                self._record_result(name, end.get("result"))
                break
            step.failures, step.error = step.failures + 1, end["error"]
            if "result" in end:
                self._record_result(name, end["result"])
            if end.get("again") == "never" or step.failures > options.get("retries", self._policy["retries"]):
                step.state = "failed"
            backoff = options.get("backoff", self._policy.get("backoffMs"))
            backoff_max = options.get("backoffMax", self._policy.get("backoffMaxMs"))
            self._wake_at[name] = self._world.now + find_delay(end, step.failures, backoff, backoff_max)
        self.records.ended.append(name)

    def _record_result(self, name: str, form: object) -> None:
        self.records.results[name], self._run.steps[name].value = form, decode(form)

    def _find_result(self, name: str) -> Any:
        """A step that the test has built has only its value."""
        results = self.records.results
        return results[name] if name in results else encode(self._run.steps[name].value, UNKNOWN_TYPE)

    def _to_key(self, name: str) -> str:
        return hashlib.sha256(f"{self._key} {name}".encode()).hexdigest()[:32]

    async def _try(self, call: Json, name: str, attempt: int, options: Json, **undo: Json) -> Json:
        key = self._to_key(name)
        request = {"id": f"{attempt} {name}", "call": call["id"], "attempt": attempt, "idempotencyKey": key, **undo}
        end, writes = await self._attempt.run_try(request, options.get("timeout", 0))
        self._write([write for write in writes if "stream" not in write or "error" not in end])
        return end

    def _find_due_time(self, wait: Json) -> float:
        world, terms = self._world, wait.get("options", wait)
        if "until" in terms:
            end = round(decode(terms["until"], datetime).timestamp() * 1000) - world.started_at
        else:
            end = world.now + terms.get("duration", terms.get("timeout", math.inf))
        end = self._wake_at.setdefault(wait["name"], end)
        return (self._find_signal(wait["name"]) or (end,))[0]

    def _find_signal(self, wait: str) -> tuple[int, ScriptedSignal] | None:
        names, end = self.records.accepts.get(wait, ()), self._wake_at[wait]
        return next((pair for pair in self._world.signals if pair[1].name in names and pair[0] < end), None)

    def _end_wait(self, wait: Json) -> None:
        step = self._run.steps[wait["name"]]
        step.state = "succeeded"
        self.records.ended.append(wait["name"])
        if (first := self._find_signal(wait["name"])) is not None:
            self._world.signals.remove(first)
            signal = {"name": first[1].name, "payload": encode(first[1].payload, UNKNOWN_TYPE)}
            self._record_result(wait["name"], signal)

    def _find_child(self, id: str) -> str:
        return f"child {self._world.find_child_key(id)}"

    async def _wait_for_child(self, call: Json) -> Any:
        world, name = self._world, self._find_child(call["child"])
        is_new = not world.has_finished(call["child"])
        if not self._is_cleaning_up:
            self._check_cancellation(f"result {name}", is_new=is_new, steps=[])
        status = await world.answer({**call, "do": "finished"})
        if name not in self.records.ended:
            self.records.ended.append(name)
        if is_new:
            raise EndOfAttempt(until=world.now)
        if status["outcome"] != "succeeded":
            message = f"The {name} failed: {status['error']['message']}"
            await self._undo_failure(name, message)
            if call["do"] == "result" and "undoFailed" in status["error"] and not self._is_cleaning_up:
                self.records.failed_undos.append(name)
                raise EndOfAttempt(end={"error": {"message": message}, "again": "never"})
        return await world.answer(call)

    def _suspend_until(self, time: float) -> None:
        if time > self._world.now:
            raise EndOfAttempt(until=time)

    def _check_cancellation(self, name: str, *, is_new: bool, steps: list[Json]) -> None:
        """Rejects a call that has not ended before the cancellation, on every replay. `steps` is the work in it."""
        if is_new and self._world.now >= self._world.cancel_at:
            self._interrupted.add(name)
        if name not in self._interrupted:
            return
        self.is_interrupted = True
        if self._is_cleaning_up:
            self.refused += (quote(_to_name(step)) for step in steps)
        # After the other items of `all()` have begun.
        asyncio.get_running_loop().call_soon(setattr, self, "_is_cleaning_up", True)
        if name in self._run.steps:
            self._run.steps[name].state = "failed"
        raise CallError(*_ABORTED)

    def _reach(self, call: str) -> None:
        if self._position == len(self._history):
            self._history.append(call)
        if (earlier := self._history[self._position]) != call:
            raise AssertionError(
                f"The handler is not deterministic: a replay has reached {call} in place of {earlier}. "
                "Read the time, random numbers and outside data in steps."
            )
        self._position += 1
        self._logged = max(self._logged, self._position)

    def _begin(self, name: str, call: Json) -> None:
        """Work that has begun may have happened."""
        records = self.records
        if call.get("undo") and name not in records.undoable:
            records.undoable.append(name)
        if not call.get("options", call).get("repeatable") and name not in records.in_place:
            records.in_place.append(name)

    def _write(self, writes: list[Json]) -> None:
        for write in writes:
            if "log" in write:
                self._run.log += write["log"]
            elif "stream" in write:
                self._run.streams.setdefault(write["stream"], []).append(decode(write["value"]))
            else:
                self._run.published = decode(write["value"])

    def _restore_error(self, call: Json) -> Json:
        """The failure of a step is final, because every retry would replay it."""
        error = self._errors.get(call.get("end", {}).get("error", {}).get("call", 0), {})
        if "step" not in error:
            return call
        stack = {"stack": error["cause"]["stack"]} if "stack" in error["cause"] else {}
        return {"end": {"error": {"code": "step_failed", "message": error["message"], **stack}, "again": "never"}}


def _to_name(call: Json) -> str:
    return f"child {call['childKey']}" if call["do"] == "submit" else call["name"]


def _fail(code: str, message: str) -> NoReturn:
    raise EndOfAttempt(end={"misuse": code, "error": {"message": message}})


def _rank(error: BaseException) -> tuple[int, float]:
    """What ends `all()` first: a failure of the test or of the task, then the earliest wake time, then an error."""
    if isinstance(error, EndOfAttempt):
        return (1, 0) if error.end else (2, error.until)
    return (3, 0) if isinstance(error, CallError) else (0, 0)
