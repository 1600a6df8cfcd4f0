"""What a test gives to `run_handler`, and what it gets back."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import KW_ONLY, dataclass, field
from datetime import timedelta
from typing import Any, Generic, Literal, TypedDict, TypeVar

from .._definitions import Handler
from .._durations import Duration

R = TypeVar("R")


@dataclass(frozen=True)
class ScriptedSignal:
    """A signal that the task receives."""

    name: str
    payload: object = None
    _: KW_ONLY
    after: Duration = 0
    """The virtual time since the start of the run."""
    id: str | None = None
    """Identifies a message or event. Without it, a repeated or late signal is rejected, as in `send_signal`."""


class RunOptions(TypedDict, total=False):
    signals: Sequence[ScriptedSignal]
    children: Mapping[Handler[Any, Any] | str, object]
    steps: Mapping[str, RecordedStep]
    changes: Mapping[str, bool]
    retries: int
    cancel_after: Duration
    stop_after: Duration
    saved: object
    tags: Mapping[str, str]


@dataclass
class RecordedStep:
    """A step, a sleep or a wait for a signal."""

    kind: Literal["step", "sleep", "signal"]
    state: Literal["pending", "succeeded", "failed"] = "pending"
    value: Any = None
    """The result, read without its annotation. Of a signal: its `name` and `payload`."""
    error: dict[str, Any] | None = None
    failures: int = 0


@dataclass
class Records:
    """What a journal knows beside the outcomes of its steps."""

    order: list[str] = field(default_factory=list[str])
    """The steps, waits and children, as they have begun."""
    wake_at: dict[str, float] = field(default_factory=dict[str, float])
    accepts: dict[str, list[str]] = field(default_factory=dict[str, list[str]])
    """The signals of each wait."""
    ended: list[str] = field(default_factory=list[str])
    """The steps, waits and awaited children, as they have ended."""
    in_place: list[str] = field(default_factory=list[str])
    """The steps and children that have begun, and are neither undone nor repeatable."""
    undoable: list[str] = field(default_factory=list[str])
    """Those whose undo is due if the task fails, oldest first."""
    failed_undos: list[str] = field(default_factory=list[str])
    clock: dict[tuple[str, int], float] = field(default_factory=dict[tuple[str, int], float])
    """The answers of `now()`, by the call that each has followed, and its place among those after that call."""
    changes: dict[str, bool] = field(default_factory=dict[str, bool])
    required_changes: set[str] = field(default_factory=set[str])
    """Those whose new branch the task has taken, and that are not retired."""
    results: dict[str, Any] = field(default_factory=dict[str, Any])
    """Of the steps and waits, in their stored form."""
    now: float = 0
    started_at: float | None = None
    """When the virtual time was 0, in milliseconds since the epoch."""


class RecordedSteps(dict[str, RecordedStep]):
    """The steps by name, with all else that another run needs to continue the task."""

    records: Records


@dataclass(frozen=True)
class SubmittedChild:
    """A child task, with its payload read without an annotation, and its options as the HTTP API spells them."""

    handler: str
    payload: Any
    child_key: str | None
    options: dict[str, Any]


@dataclass(frozen=True)
class EmittedEvent:
    """An emit, with its payload read without an annotation, and its options as the HTTP API spells them."""

    event: str
    payload: Any
    options: dict[str, Any]


@dataclass
class HandlerRun(Generic[R]):
    """What has become of the task."""

    outcome: Literal["succeeded", "failed", "cancelled", "suspended"] = "suspended"
    """`suspended`: it waits for a signal that the test never sends, or `stop_after` has passed."""
    error: dict[str, Any] | None = None
    """The `code` and `message` of the task's error, and its `stack` if it has one."""
    steps: dict[str, RecordedStep] = field(default_factory=dict[str, RecordedStep])
    """By name, since the last restart. Pass it as `steps` to continue the task on other code."""
    undone: list[str] = field(default_factory=list[str])
    """The steps and child keys whose `undo` has succeeded, in that order."""
    children: list[SubmittedChild] = field(default_factory=list[SubmittedChild])
    emitted: list[EmittedEvent] = field(default_factory=list[EmittedEvent])
    """The events of `context.emit()`, in order and each once. Their subscribers do not run."""
    rejected_signals: list[ScriptedSignal] = field(default_factory=list[ScriptedSignal])
    """Those for which `send_signal` would have raised `wait_closed`."""
    restarts: list[Any] = field(default_factory=list[Any])
    """The payload of each restart."""
    attempts: int = 0
    """How often the handler has run from the top."""
    elapsed: timedelta = timedelta()
    """In virtual time."""
    log: str = ""
    streams: dict[str, list[Any]] = field(default_factory=dict[str, list[Any]])
    published: Any = None
    saved: Any = None
    progress: float | None = None
    value: Any = field(default=None, repr=False)
    """The result, or None if the task has not succeeded."""

    @property
    def result(self) -> R:
        """The result. If the task has not succeeded, it fails the test with the task's error."""
        if self.outcome != "succeeded":
            reason = "" if self.error is None else f": {self.error.get('stack', self.error['message'])}"
            raise AssertionError(f"The task has no result, because its outcome is {self.outcome}{reason}")
        return self.value
