"""A model of the console's engine for one run of a durable task. Scenarios that run on both keep the two alike."""

from __future__ import annotations

import asyncio
import copy
import hashlib
import math
from collections.abc import Mapping
from datetime import datetime
from typing import Any, NoReturn

from .._codec import decode
from .._errors import quote
from .._json import to_json
from .._worker.link import Json
from ._attempt import VirtualAttempt
from ._types import RecordedStep, RecordedSteps, Records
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
        self._world, self._policy, self._run = world, policy, world.run
        self._key = f"{task_id} {len(world.run.restarts)}"
        self._run.steps = steps = RecordedSteps(copy.deepcopy(dict(given or {})))
        earlier = given.records if isinstance(given, RecordedSteps) else Records(order=list(steps))
        self.records = steps.records = records = copy.deepcopy(earlier)
        self._wake_at = records.wake_at = {name: at - earlier.now for name, at in earlier.wake_at.items()}
        self._undoable = records.undoable
        self._inherited = list(records.order)
        self._inherited_outcomes = {name for name, step in steps.items() if step.state != "pending"}
        world.inherited_children = {name for name in records.order if name not in steps}
        self._history: list[str] = []
        self._interrupted: set[str] = set()
        self._logged = 0

    async def replay(self, attempt: VirtualAttempt) -> Json:
        """Serves the handler up to its last call, and returns that. Raises `EndOfAttempt`."""
        self._attempt, self._position, self._is_cleaning_up = attempt, 0, False
        self._calls: dict[str, Json] = {}
        self._errors: dict[int, Json] = {}
        self._asked_changes: set[str] = set()
        in_all: dict[int, Json] = {}
        while (call := await attempt.next_call()) is not None:
            if call["do"] == "start":
                start = {"recorded": [], "omitted": list(self._inherited_outcomes), "hasBegun": bool(self._inherited)}
                attempt.answer(call, value={**start, **self.records.accepted})
            elif call["do"] == "payload":
                self.records.accepted = {"hasBegun": True, "payload": {"changes": call["changes"]}}
            elif call["do"] == "write":
                self._write([call["write"]] if self._position >= self._logged else [])
            elif call["do"] in ("end", "restart"):
                if self._inherited and "cannotRead" in (end := call.get("end", {})):
                    reason = end.get("error", {}).get("message", end["cannotRead"])
                    raise AssertionError(f"The task would wait for other code. {reason}")
                if "error" not in call.get("end", ()):
                    self._reach("its end")
                    self._require_changes()
                return self._restore_error(call)
            elif call.get("inAll"):
                in_all[call["id"]] = call
            else:
                items = [in_all.pop(one) if isinstance(one, int) else one for one in call.get("items", ())]
                try:
                    attempt.answer(call, value=await (self._all(items) if call["do"] == "all" else self._serve(call)))
                except CallError as failure:
                    self._errors[call["id"]] = failure.error
                    attempt.answer(call, error=failure.error)
        raise AssertionError(f"The handler could not start: {await attempt.outcome!r}")

    def forget_path(self) -> None:
        """After an error outside steps, a retry may take another branch."""
        self._history.clear()

    async def undo(self) -> list[str]:
        """Runs the undos, the latest first. Returns the names of those that have failed."""
        failed: list[str] = []
        for name in reversed(self._undoable):
            call = self._calls.get(name)
            if call is None:
                failed.append(name)
                continue
            if call["do"] == "step":
                result, options = self._run.steps[name].value, call.get("options", {})
            else:
                status = await self._world.answer({"do": "finished", **self._world.submit(call)})
                if status["outcome"] != "succeeded":
                    continue
                result, options = status["result"], {"retries": call["task"].get("retries", self._policy["retries"])}
            for attempt in range(1, options.get("retries", self._policy["retries"]) + 2):
                end = await self._try(call, f"undo {name}", attempt, options, undo={"result": result})
                if "error" not in end or end.get("again") == "never":
                    break
            else:
                end = {"error": None}
            (failed if "error" in end else self._run.undone).append(call.get("name") or call["childKey"])
        return failed

    async def _all(self, items: list[Json | str]) -> list[Any]:
        async def settle(item: Json | str) -> Any:
            if isinstance(item, dict) and item["do"] == "step":
                return await self._serve(item)
            child = item if isinstance(item, str) else (await self._serve(item))["child"]
            return await self._wait_for_child({"do": "result", "child": child})

        ends = await asyncio.gather(*map(settle, items), return_exceptions=True)
        errors = [end for end in ends if isinstance(end, BaseException)]
        if errors:
            raise min(errors, key=_rank)
        return ends

    async def _serve(self, call: Json) -> Any:
        verb = call["do"]
        if "child" in call:
            self._reach(f"{verb} of a child")
            return await (self._world.answer(call) if verb == "cancel" else self._wait_for_child(call))
        name = f"child {call['childKey']}" if verb == "submit" else call["name"]
        self._reach(f"{verb} {quote(call.get('childKey', name))}")
        if verb == "changed":
            return self._answer_change(name, is_retired=call["options"]["retired"])
        if name in self._calls:
            _fail("step_duplicate", f"The name {quote(name)} is used twice. In a loop, include the item's id.")
        self._calls[name] = call
        if name not in self.records.order:
            self._require_changes()
            self.records.order.append(name)
        if verb == "submit":
            self._check_cancellation(name, is_new=name not in self._wake_at)
            self._wake_at[name] = 0
            self._mark_undoable(name, call)
            return self._world.submit(call)
        if name not in self._run.steps and len(self._run.steps) >= STEPS_MAX and not self._is_cleaning_up:
            _fail("step_limit", f"{quote(name)} exceeds the limit of {STEPS_MAX} steps and waits. Use restart().")
        step = self._run.steps.get(name) or RecordedStep(verb)
        if step.kind != verb:
            _fail("step_changed", f"{quote(name)} is recorded as a {step.kind}, and is now a {verb}. Use a new name.")
        if call.get("options", {}).get("cancellable", True):
            self._check_cancellation(name, is_new=step.state == "pending")
        self._run.steps[name] = step
        if step.state == "pending":
            await (self._advance(name, step, call) if verb == "step" else self._wait(name, step, call))
        if step.error is not None and step.state == "failed":
            message = f'Step "{name}" failed: {step.error["message"]}'
            raise CallError("step_failed", message, step=name, cause=step.error)
        return step.value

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

    def _require_changes(self) -> None:
        if self._inherited and (missing := self.records.required_changes - self._asked_changes):
            branch = f"it has taken the new branch of changed({quote(min(missing))})"
            raise AssertionError(f"The task would wait for other code: {branch}, and this code has not reached it.")

    async def _advance(self, name: str, step: RecordedStep, call: Json) -> None:
        options = call.get("options", {})
        while step.state == "pending":
            self._suspend_until(self._wake_at.get(name, 0))
            end = await self._try(call, name, step.failures + 1, options)
            if "misuse" in end or end.get("again") == "later":
                raise EndOfAttempt(end=end)
            if "error" not in end or end["error"].get("code") == "timed_out":
                self._mark_undoable(name, call)
            if "error" not in end:
                step.state, step.value, step.error = "succeeded", end.get("result"), None
                return
            step.failures, step.error = step.failures + 1, end["error"]
            if end.get("again") == "never" or step.failures > options.get("retries", self._policy["retries"]):
                step.state = "failed"
            backoff = options.get("backoff", self._policy.get("backoffMs"))
            backoff_max = options.get("backoffMax", self._policy.get("backoffMaxMs"))
            self._wake_at[name] = self._world.now + find_delay(end, step.failures, backoff, backoff_max)

    async def _try(self, call: Json, name: str, attempt: int, options: Json, **undo: Json) -> Json:
        key = hashlib.sha256(f"{self._key} {name}".encode()).hexdigest()[:32]
        request = {"id": f"{attempt} {name}", "call": call["id"], "attempt": attempt, "idempotencyKey": key, **undo}
        end, writes = await self._attempt.run_try(request, options.get("timeout", 0))
        self._write([write for write in writes if "stream" not in write or "error" not in end])
        return end

    async def _wait(self, name: str, step: RecordedStep, call: Json) -> None:
        world, options = self._world, call.get("options", {})
        if "until" in call:
            end = decode(call["until"], datetime).timestamp() * 1000 - world.started_at
        else:
            end = world.now + call.get("duration", options.get("timeout", math.inf))
        is_new = name not in self._wake_at
        end = self._wake_at.setdefault(name, end)
        names = options.get("signals", [name]) if call["do"] == "signal" else ()
        first = next((pair for pair in world.signals if pair[1].name in names and pair[0] < end), None)
        due = end if first is None else first[0]
        # Also if the wait is over at once, so that each wait is followed by a replay.
        if is_new or due > world.now:
            raise EndOfAttempt(until=due)
        step.state = "succeeded"
        if first is not None:
            world.signals.remove(first)
            step.value = {"name": first[1].name, "payload": to_json(first[1].payload)}

    async def _wait_for_child(self, call: Json) -> Any:
        is_new = not self._world.has_finished(call["child"])
        self._check_cancellation(call["child"], is_new=is_new)
        if is_new:
            await self._world.answer({**call, "do": "finished"})
            raise EndOfAttempt(until=self._world.now)
        return await self._world.answer(call)

    def _suspend_until(self, time: float) -> None:
        if time > self._world.now:
            raise EndOfAttempt(until=time)

    def _check_cancellation(self, name: str, *, is_new: bool) -> None:
        """Interrupts the first unfinished call, and on a replay the same one. Later calls are the clean-up."""
        if is_new and not self._is_cleaning_up and self._world.now >= self._world.cancel_at:
            self._interrupted.add(name)
        if name in self._interrupted:
            self.is_interrupted = True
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

    def _mark_undoable(self, name: str, call: Json) -> None:
        if call.get("undo") and name not in self._undoable:
            self._undoable.append(name)

    def _write(self, writes: list[Json]) -> None:
        for write in writes:
            if "log" in write:
                self._run.log += write["log"]
            elif "stream" in write:
                self._run.streams.setdefault(write["stream"], []).append(write["value"])
            else:
                self._run.published = write["value"]

    def _restore_error(self, call: Json) -> Json:
        """The failure of a step is final, because every retry would replay it."""
        error = self._errors.get(call.get("end", {}).get("error", {}).get("call", 0), {})
        if "step" not in error:
            return call
        stack = {"stack": error["cause"]["stack"]} if "stack" in error["cause"] else {}
        return {"end": {"error": {"code": "step_failed", "message": error["message"], **stack}, "again": "never"}}


def _fail(code: str, message: str) -> NoReturn:
    raise EndOfAttempt(end={"misuse": code, "error": {"message": message}})


def _rank(error: BaseException) -> tuple[int, float]:
    """What ends `all()` first: a failure of the test or of the task, then the earliest wake time, then an error."""
    if isinstance(error, EndOfAttempt):
        return (1, 0) if error.end else (2, error.until)
    return (3, 0) if isinstance(error, CallError) else (0, 0)
