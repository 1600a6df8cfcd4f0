"""The base of all contexts. It knows no handlers, so that their declarations can recognize a context by it."""

from __future__ import annotations

import math
import warnings
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Literal

from ._durations import to_datetime
from ._running.run import Run

NOTE_LENGTH_MAX = 120


@dataclass(frozen=True)
class ScheduleTick:
    """The run of a schedule that has submitted a task."""

    name: str
    at: datetime
    """The scheduled time, not the actual start time."""
    previous_at: datetime | None
    missed: int
    """The number of missed ticks that this run also covers."""
    reason: Literal["tick", "run", "backfill"]


@dataclass(frozen=True)
class Shard:
    """One part of a task with the option `shards`. `index` runs from 0 to `count` - 1."""

    index: int
    count: int


class TaskContext:
    """Information about the current attempt."""

    def __init__(self, run: Run) -> None:
        self._run = run

    @property
    def task_id(self) -> str:
        """The same in all attempts, so it can serve as an idempotency key."""
        return self._run.task["taskId"]

    @property
    def handler(self) -> str:
        """The name of the handler."""
        return self._run.task["handler"]

    @property
    def queue(self) -> str:
        """The queue of the task."""
        return self._run.task["queue"]

    @property
    def worker_id(self) -> str:
        """The id under which this worker is registered."""
        return self._run.task["workerId"]

    @property
    def attempt(self) -> int:
        """The attempt number, starting at 1. Unlike the CLI, it counts each resumption of a durable task."""
        return self._run.task["attempt"]

    @property
    def retries_left(self) -> int:
        """How many retries remain if this attempt fails; 0 in the last attempt."""
        return self._run.task.get("retriesLeft", 0)

    @property
    def deferrals(self) -> int:
        """How many earlier attempts have raised `RetryAfter`."""
        return self._run.task.get("deferrals", 0)

    @property
    def fence(self) -> int:
        """The fencing token, which increases with every attempt. Let external systems reject older ones."""
        return self._run.task["fence"]

    @property
    def tags(self) -> Mapping[str, str]:
        """The tags that the task was submitted with."""
        return dict(self._run.task.get("tags", {}))

    @property
    def submitted_at(self) -> datetime:
        """When the task was submitted, in UTC."""
        return to_datetime(self._run.task["submittedAt"])

    @property
    def schedule(self) -> ScheduleTick | None:
        """The run of the schedule that has submitted the task, if any."""
        tick = self._run.task.get("schedule")
        if tick is None:
            return None
        previous = to_datetime(tick["previousAt"]) if "previousAt" in tick else None
        return ScheduleTick(tick["name"], to_datetime(tick["at"]), previous, tick["missed"], tick["reason"])

    @property
    def shard(self) -> Shard | None:
        """With the option `shards`: the part of the work that this task does."""
        shard = self._run.task.get("shard")
        return None if shard is None else Shard(shard["index"], shard["count"])

    @property
    def trace(self) -> Mapping[str, str]:
        """The W3C headers `traceparent` and `tracestate` of the submit, if it was traced."""
        return {name: value for name, value in self._run.task.get("trace", {}).items() if name != "as"}

    def progress(self, fraction: float, note: str = "") -> None:
        """Reports progress from 0 to 1. Cheap enough to call often: only the latest value is kept."""
        fraction = float(fraction)
        if fraction > 1.000001:
            warnings.warn("Progress above 1 is shown as 100%. Pass a fraction, such as 0.5 for 50%.", stacklevel=2)
        fraction = 0.0 if math.isnan(fraction) else min(1.0, max(0.0, fraction))
        self._run.link.progress(fraction, str(note)[:NOTE_LENGTH_MAX])
