"""The messages between the two sides of an attempt. None returns a value, so that they can cross a pipe."""

from __future__ import annotations

from typing import Any, Literal, Protocol, TypeAlias

Json: TypeAlias = dict[str, Any]

Outcome: TypeAlias = bytes | Json
"""The result as JSON text, or the fields with which a poll reports a failure."""

StopReason: TypeAlias = Literal["cancelled", "timed_out", "taken", "draining", "failed"]
"""`taken`: the attempt no longer owns its task. `failed`: one of its values could not be transferred."""


class Link(Protocol):
    """What a handler's side sends to the poller's side, from any thread. Values are JSON text."""

    def progress(self, fraction: float, note: str) -> None: ...
    def log(self, text: str) -> None: ...
    def save(self, state: bytes) -> None: ...
    def write(self, stream: str, chunk: bytes) -> None: ...
    def publish(self, state: bytes) -> None: ...
    def post(self, message: Json) -> None: ...
    def finish(self, outcome: Outcome) -> None: ...


class Control(Protocol):
    """What the poller's side sends to a handler's side. No call blocks."""

    can_kill: bool

    def stop(self, reason: StopReason) -> None: ...

    def kill(self) -> None:
        """Ends the handler at once, or else stops it."""

    def acknowledge(self, saves: int, writes: int) -> None:
        """So many checkpoints and chunks of the attempt are stored."""

    def deliver(self, message: Json) -> None: ...

    def close(self) -> None:
        """Nothing more will be stored or answered."""


class Executor(Protocol):
    """Runs handlers."""

    blocked_max: int
    """How many attempts may lend their slots while they wait for other tasks."""

    def offer(self, free: int, promised: int) -> int:
        """Returns how many of the free slots can start a task at once, after the tasks that are yet to start."""
        ...

    def start(self, task: Json, link: Link) -> Control: ...

    def hold_until(self, deadline: float) -> None:
        """The lease now ends at this time of `time.monotonic`."""

    def end_lease(self) -> None:
        """The poller is about to stop all attempts."""

    def close(self) -> None: ...
