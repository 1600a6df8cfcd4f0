"""The poller's side of an attempt: what its handler has sent, until a console acknowledges it."""

from __future__ import annotations

import math
import threading
import time
from collections.abc import Callable

from .._calls.exchange import QUIET_MESSAGES, Exchange
from .._encryption.keyring import Keyring
from .._errors import ReeveError
from .._json import dumps
from .._running.link import Control, Json, Outcome, StopReason
from .._running.outcome import find_deferral, to_stopped
from .._running.task_log import log
from .encryption import Inbox, TaskCipher
from .live_log import LiveLog
from .part import Part, to_members

STOP_SECONDS = 1.5
"""A console waits two seconds for a stopped attempt. One that is reported in time keeps its log."""
LOG_LENGTH_MAX, SUCCESS_LOG_LENGTH_MAX = 16 * 1024 + 1, 1024 + 1
"""Just above what a console stores, so that it marks the cut."""


class Attempt:
    """It is a `Link`, whose methods the handler's side calls. The poller calls the others."""

    def __init__(self, task: Json, wake: Callable[[], None], keyring: Keyring) -> None:
        self.id: str = task["taskId"]
        self.fence: int = task["fence"]
        self.identity = b'"taskId":%b,"fence":%d' % (dumps(self.id), self.fence)
        self.is_once = "once" in task
        self.holds_limits = "holdsLimits" in task
        self.slots = 1
        """0 if another attempt of its bundle counts for both."""
        self.has_lent_slot = False
        """Another task may be using its slot."""
        self.end: Part | None = None
        """Set when the handler has returned."""
        self.failure: Part | None = None
        """Reported before the handler has returned, or in place of a value that cannot be transferred."""
        self.is_over = False
        """The attempt has lost its task, or has failed. Its values are dropped."""
        self.stop_reason: StopReason | None = None
        self.give_up_at = math.inf
        self.resend_at = 0.0
        self.saving: Part | None = None
        """The checkpoint that is being sent."""
        self.cipher = cipher = TaskCipher(task, keyring)
        self.output = LiveLog(None if cipher.key_id is None else cipher.encrypt_log)
        self._inbox = Inbox(cipher, self._send, self._refuse)
        self._has_control = threading.Event()
        self._wake = wake
        self._lock = threading.Lock()
        self._control: Control | None = None
        self._state: Part | None = None
        self._writes: list[Part] = []
        self._published: bytes | None = None
        self._exchange: Exchange | None = None
        self._formatted: tuple[Json | None, bytes] = None, b""
        self._undelivered: list[Json] = []
        """The messages that would continue its handler, while it waits for a slot."""
        self._is_end_held = False
        """A handler that was given up has ended. The console still has to suspend the task."""
        self._serial = self._saves = self._stored_saves = self._stored_chunks = 0
        self._log = ""
        self._progress = self._reported_progress = b""
        self._is_progress_due = False
        """Whether a poll will follow soon anyway."""
        self._is_output_due = False

    def progress(self, fraction: float, note: str) -> None:
        self._progress = to_members({"progress": fraction, "note": self.cipher.encrypt_text(note)})
        if not self._is_progress_due:
            self._is_progress_due = True
            self._wake()

    def log(self, text: str) -> None:
        with self._lock:
            self._log = (self._log + text)[-LOG_LENGTH_MAX:]
        if self.output.add(text) or not self._is_output_due:
            self._is_output_due = True
            self._wake()

    def save(self, state: bytes) -> None:
        state = self.cipher.encrypt_json(state)
        with self._lock:
            if self._is_open():
                self._saves += 1
                self._state = Part("checkpoint", b'"save":' + state, self._saves)
        self._wake()

    def write(self, stream: str, chunk: bytes) -> None:
        chunk = self.cipher.encrypt_json(chunk)
        with self._lock:
            if self._is_open():
                text = b'"serial":%d,"stream":%b,"value":%b' % (self._serial, dumps(stream), chunk)
                self._writes.append(Part("chunk", text))
                self._serial += 1
        self._wake()

    def publish(self, state: bytes) -> None:
        state = self.cipher.encrypt_json(state)
        with self._lock:
            if self._is_open():
                self._published = state
        self._wake()

    def post(self, message: Json) -> None:
        if message["type"] == "calls":
            try:
                message = {**message, "calls": [self.cipher.encrypt_child(call) for call in message["calls"]]}
            except ReeveError as error:
                self._refuse(message["calls"][-1], error)
                return
            self._inbox.expect(message["calls"][-1])
        with self._lock:
            if self._is_open():
                self._exchange = self._exchange or Exchange(encrypt=self.cipher.encrypt_fields)
                self._exchange.post(message)
        if message["type"] not in QUIET_MESSAGES:
            self._wake()

    def finish(self, outcome: Outcome) -> None:
        with self._lock:
            if self.stop_reason is None and self._exchange is not None and self._exchange.is_hung:
                self._is_end_held = True
            elif self.stop_reason == "draining" and self._exchange is not None and self._exchange.has_deferred_try:
                pass  # The console has to receive that try first, and then ends the attempt. Otherwise `give_up` does.
            elif self.stop_reason == "draining" and (deferral := find_deferral(outcome)) is not None:
                self.end = self.to_failure_part(self._with_log(deferral))
            # Discard the result of a handler that was told to stop, because it may be partial.
            elif self.stop_reason is not None and (isinstance(outcome, bytes) or self.stop_reason == "draining"):
                self.end = self.to_failure_part(self._describe_stop())
            elif isinstance(outcome, bytes):
                self.end = Part("result", b'"result":' + self.cipher.encrypt_json(outcome))
            else:
                self.end = self.to_failure_part(self._with_log(outcome))
        self._wake()

    @property
    def is_started(self) -> bool:
        return self._control is not None or self.end is not None

    @property
    def is_blocked(self) -> bool:
        """Whether it only waits for another task."""
        return self._exchange is not None and self._is_open() and self._exchange.is_blocked

    @property
    def is_resuming(self) -> bool:
        """Whether its wait is over, and it needs a slot."""
        return bool(self._undelivered) and self._is_open()

    @property
    def uses_slot(self) -> bool:
        return self.slots > 0 and self.end is None and (self.is_over or not self.has_lent_slot)

    @property
    def has_news(self) -> bool:
        """Whether the handler has ended, or waits for a poll."""
        if self.end is not None or self._saves > self._stored_saves:
            return True
        return self._exchange is not None and not self.is_over and self._exchange.has_news

    @property
    def is_left_to_primary(self) -> bool:
        """An at-most-once task that a shutdown has interrupted may have run, so it must not be handed back."""
        return self.is_once and self.stop_reason == "draining"

    def format_success_log(self) -> bytes:
        """Apart from the result, which may be uploaded."""
        tail = self.cipher.encrypt_log(self._log[-SUCCESS_LOG_LENGTH_MAX:], SUCCESS_LOG_LENGTH_MAX)
        return to_members({"log": tail}) if tail else b""

    def start(self, begin: Callable[[], Control]) -> None:
        """Starts the handler, unless the attempt was stopped while its inputs were downloaded."""
        if self.stop_reason is not None:
            self.finish(to_stopped())
        else:
            self._control = begin()
            self._has_control.set()

    def to_failure_part(self, failure: Json) -> Part:
        return Part("error", to_members(self.cipher.encrypt_fields(failure)))

    def await_key(self, error: ReeveError) -> None:
        """Hands the task back. It waits for a worker that has the key, and uses no retry."""
        log.warning("task %s waits for its encryption key: %s", self.id, error)
        report: Json = {"missingKey": error.encryption_key_id or True}
        if self._has_control.is_set():
            self.abandon(report)
        else:
            self.finish(report)

    def _refuse(self, call: Json, error: ReeveError) -> None:
        """The key of a child or a signal is missing. A replay could not repeat an error, so a durable task waits."""
        self._has_control.wait()
        if self._exchange is not None and self._exchange.is_durable:
            self.await_key(error)
        else:
            facts = {"code": error.code, "message": error.message, "advice": error.advice}
            self._send({"type": "answer", "id": call["id"], "error": facts})

    def _send(self, message: Json) -> None:
        if self._control is not None:
            self._control.deliver(message)

    def list_unsent(self) -> list[Part]:
        """Returns what the console has yet to acknowledge, in the order in which it must arrive."""
        with self._lock:
            if self.is_over:
                return [] if self.failure is None else [self.failure]
            if self._published is not None and not any(part.kind != "chunk" for part in self._writes):
                self._writes.append(
                    Part("published state", b'"serial":%d,"value":%b' % (self._serial, self._published))
                )
                self._serial, self._published = self._serial + 1, None
            # Finish the current upload before a newer checkpoint, or a handler that saves often would never get one
            # stored.
            if self.saving is None or not self.saving.is_uploading:
                self.saving = self._state
            parts = self._writes + ([self.saving] if self.saving else [])
            is_complete = self.saving is self._state and self._published is None
            return [*parts, self.end] if self.end and is_complete and not self.is_left_to_primary else parts

    def report_progress(self) -> tuple[bytes, bool]:
        """Also returns whether it keeps changing. Then the poll has to be short, because no change will end it."""
        self._is_progress_due = False
        earlier, self._reported_progress = self._reported_progress, self._progress
        is_changing = earlier != self._reported_progress
        if is_changing:
            self._is_progress_due = True
        return self._reported_progress, is_changing

    def expect_output(self) -> bool:
        """Returns whether there is output to send. Then the poll has to be short, because no further line ends it."""
        self._is_output_due = False
        is_due = not self.is_over and self.output.due_bytes > 0
        if is_due:
            self._is_output_due = True
        return is_due

    def check_step_timeouts(self) -> float:
        """Stops the steps that are overdue. Returns when the next one is."""
        with self._lock:
            exchange, control = self._exchange, self._control
            if exchange is None or control is None or not self._is_open():
                return math.inf
            messages, next_at = exchange.stop_overdue()
        for message in messages:
            control.deliver(message)
        return next_at

    def check_hang(self, now: float) -> float:
        """Gives up a durable handler whose step ignores its stop. Otherwise returns when that may be due."""
        with self._lock:
            exchange, control = self._exchange, self._control
            if exchange is None or control is None or self.stop_reason is not None or not self._is_open():
                return math.inf
            if (hang_at := exchange.find_hang_time(can_kill=control.can_kill)) > now:
                return hang_at
            exchange.give_up()
            # Under the lock, so that a step either has announced its begin, or finds the attempt stopped.
            control.kill()
        cause = "its process is killed" if control.can_kill else "the event loop is blocked"
        log.warning("a step of task %s has not stopped in time, and %s; the task continues by a replay", self.id, cause)
        return math.inf

    def report_calls(self, room: int) -> Json | None:
        with self._lock:
            return None if self._exchange is None or self.is_over else self._exchange.report(room)

    def format_calls(self, report: Json) -> bytes:
        """Every poll lists all attempts, and most repeat their last report."""
        if report != self._formatted[0]:
            self._formatted = report, b'"exchange":' + dumps(report)
        return self._formatted[1]

    def answer_calls(self, report: Json | None, answer: Json | None) -> None:
        with self._lock:
            messages = [] if self._exchange is None or self.is_over else self._exchange.answered(report, answer)
        self._undelivered += messages
        is_stopped = self.stop_reason is not None or any(message["type"] == "stop" for message in messages)
        if is_stopped or self.is_blocked or not self.has_lent_slot:
            self._deliver()

    def resume(self) -> None:
        """Continues the handler, which has a slot again."""
        self.has_lent_slot = False
        self._deliver()

    def _deliver(self) -> None:
        messages, self._undelivered = self._undelivered, []
        for message in messages:
            self._inbox.put(message)

    def acknowledge(self, writes: int, checkpoint: Part | None) -> None:
        with self._lock:
            self._stored_chunks += sum(part.kind == "chunk" for part in self._writes[:writes])
            del self._writes[:writes]
            if checkpoint is not None:
                self._stored_saves, self.saving = checkpoint.number, None
                if self._state is checkpoint:
                    self._state = None
            control, saves, chunks = self._control, self._stored_saves, self._stored_chunks
        if control is not None:
            control.acknowledge(saves, chunks)

    def stop(self, reason: StopReason) -> None:
        """Asks the handler to stop. Its checkpoints are still stored."""
        with self._lock:
            if self.stop_reason is not None or self.end is not None:
                return
            self.stop_reason, self.give_up_at, control = reason, time.monotonic() + STOP_SECONDS, self._control
        if self._is_end_held:
            self.finish(to_stopped())
        elif control is not None:
            control.stop(reason)
            self._deliver()

    def give_up(self) -> None:
        """Reports a handler that ignores its stop. It keeps its slot until it returns.

        The report would free the limits that the task holds, so such a task runs on, unless its handler is killed.
        """
        self.give_up_at = math.inf
        if self.end is not None or self.is_left_to_primary:
            return
        can_kill = self._control is not None and self._control.can_kill
        is_durable = self._exchange is not None and self._exchange.is_durable
        if self.holds_limits and self.stop_reason in ("cancelled", "timed_out") and not can_kill and not is_durable:
            log.warning("task %s has not stopped in time; it keeps its limits until its handler returns", self.id)
            self.log("WARNING reeve: The handler ignores its stop. The task keeps its limits until it returns.\n")
        else:
            self.abandon(self._describe_stop())

    def abandon(self, failure: Json | None = None) -> None:
        """Stops the handler, and drops its values. Without a failure, nothing is reported."""
        self.stop("taken" if failure is None else "failed")
        with self._lock:
            if self.is_over:
                return
            self.failure = None if failure is None else self.to_failure_part(failure)
            self.is_over, self.give_up_at, control = True, math.inf, self._control
        if control is not None:
            control.close()
        self._wake()

    def _is_open(self) -> bool:
        return self.end is None and not self.is_over

    def _describe_stop(self) -> Json:
        return self._with_log({"returned": True} if self.stop_reason == "draining" else to_stopped())

    def _with_log(self, fields: Json) -> Json:
        return {**fields, "log": self._log} if self._log else fields
