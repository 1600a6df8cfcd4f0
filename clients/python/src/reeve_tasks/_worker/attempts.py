"""The attempts that a worker holds: what the next poll says about them, and what its response changes."""

from __future__ import annotations

import math
import time
from collections.abc import Callable
from dataclasses import dataclass, field

from .._json import dumps
from .._running.link import Json
from .attempt import SUCCESS_LOG_LENGTH_MAX, Attempt
from .consoles import RequestError
from .live_log import KEPT_BYTES, URGENT_BYTES
from .part import SMALL_BYTES, Part

POLL_BYTES_MAX = 512 * 1024
"""Of the values in one poll. Proxies often refuse more than 1 MiB."""
FINISHED_MAX = 50
HELD_BYTES_MAX = 128 * 1024 * 1024
"""Beyond it, an attempt keeps its slot while its result waits for the blob store."""
RESEND_SECONDS = 2.0
"""The pause after the blob store has not taken a value."""
CALLS_BYTES_PLAIN = 256
"""Up to this size, the report of an attempt's calls is not treated as a value."""
WAIT_MS, RESEND_WAIT_MS, PROGRESS_WAIT_MS = 10_000, 1_000, 1_000


@dataclass
class Poll:
    room: int
    free: int
    is_bare: bool
    """It carries no values."""
    inline_bytes_max: float
    wait_ms: int = WAIT_MS
    running: list[bytes] = field(default_factory=list[bytes])
    finished: list[bytes] = field(default_factory=list[bytes])
    carried: dict[Attempt, list[Part]] = field(default_factory=dict[Attempt, list[Part]])
    """The values in it, which are resent until a poll that carries them is answered."""
    calls: dict[Attempt, Json] = field(default_factory=dict[Attempt, Json])
    output: dict[Attempt, int] = field(default_factory=dict[Attempt, int])
    """The offset up to which it carries each log."""
    output_bytes: int = 0
    held_bytes: int = 0
    blocked: int = 0
    unstarted: int = 0

    def carry(self, attempt: Attempt, part: Part) -> None:
        self.carried.setdefault(attempt, []).append(part)
        self.room -= part.size

    def carry_output(self, attempt: Attempt, offset: int, text: bytes) -> bytes:
        member = b'"output":' + dumps({"from": offset, "text": text.decode()})
        self.output[attempt] = offset + len(text)
        self.room, self.output_bytes = self.room - len(member), self.output_bytes + len(member)
        return member

    def has_room(self, size: int) -> bool:
        """The first value always fits."""
        return not self.is_bare and (size <= self.room or not self.carried)


class Attempts:
    """Only the poller's thread uses it."""

    def __init__(self, *, slots: int, blocked_max: int, upload: Callable[[Attempt, Part], None]) -> None:
        self._slots, self._blocked_max, self._upload = slots, blocked_max, upload
        self._by_id: dict[str, Attempt] = {}
        self._replaced: list[Attempt] = []
        """Those whose handlers still run, although the next attempt of their task has arrived."""
        self._call_parts: dict[Attempt, Part] = {}
        self._poll_bytes_max = POLL_BYTES_MAX
        """Shrinks when polls fail, until the value at fault travels alone."""
        self._output_id: str | None = None

    def add(self, attempt: Attempt) -> None:
        if (earlier := self._by_id.get(attempt.id)) is not None:
            earlier.abandon()
            self._replaced.append(earlier)
        self._by_id[attempt.id] = attempt

    def find(self, task_id: str) -> Attempt | None:
        return self._by_id.get(task_id)

    def list_all(self) -> list[Attempt]:
        """Also forgets those that have neither a handler nor anything to report."""
        self._replaced = [one for one in self._replaced if one.end is None]
        for one in [one for one in self._by_id.values() if one.is_over and one.end and not one.failure]:
            del self._by_id[one.id]
        return [*self._by_id.values(), *self._replaced]

    def build_poll(self, *, is_bare: bool, inline_bytes_max: float) -> Poll:
        self.list_all()
        free = self._slots - sum(one.slots for one in self._replaced)
        poll = Poll(self._poll_bytes_max, free, is_bare, inline_bytes_max)
        now = time.monotonic()
        for attempt in self._by_id.values():
            if attempt.give_up_at <= now:
                attempt.give_up()
            elif (due_at := min(attempt.give_up_at, attempt.check_step_timeouts(), attempt.check_hang(now))) < math.inf:
                poll.wait_ms = min(poll.wait_ms, math.ceil((due_at - now) * 1000))
            self._report(poll, attempt)
        poll.free = max(0, poll.free)
        self.resume_while_free()
        return poll

    def resume_while_free(self) -> None:
        """Gives the free slots to the attempts whose waits are over. Polls do not offer those slots to new tasks."""
        resuming = [one for one in self._by_id.values() if one.is_resuming]
        if resuming:
            used = sum(one.uses_slot for one in (*self._by_id.values(), *self._replaced))
            for attempt in resuming[: max(0, self._slots - used)]:
                attempt.resume()

    def acknowledge(self, poll: Poll, unstored: list[str]) -> None:
        """Forgets the values of an answered poll, and the attempts that it has finished."""
        if poll.carried:
            self._grow_polls()
        for attempt, parts in poll.carried.items():
            self._call_parts.pop(attempt, None)
            self._move_to_back(attempt)
            is_stored = attempt.id not in unstored
            if not is_stored:
                attempt.resend_at = time.monotonic() + RESEND_SECONDS
            if not parts[-1].is_end:
                checkpoint = next((part for part in parts if part.kind == "checkpoint" and is_stored), None)
                attempt.acknowledge(sum(part.is_write for part in parts), checkpoint)
            elif is_stored and attempt.end is not None:
                del self._by_id[attempt.id]
            elif is_stored:  # The handler keeps its slot until it returns.
                attempt.failure = None
        self._call_parts = {one: part for one, part in self._call_parts.items() if not one.is_over and not one.end}

    def acknowledge_output(self, poll: Poll, output_id: str | None) -> None:
        """A console that has taken the worker over lacks the earlier output, so it gets the end of each log again."""
        for attempt, offset in poll.output.items():
            attempt.output.acknowledge(offset)
        if poll.output and not poll.carried:
            self._grow_polls()
        if output_id != self._output_id:
            self._output_id = output_id
            for attempt in self._by_id.values():
                attempt.output.rewind()

    def isolate(self, poll: Poll, error: RequestError, renewals: int) -> None:
        """After a failed poll, halves the next one, or blames the only value in it."""
        parts = [(attempt, part) for attempt, own in poll.carried.items() for part in own]
        if (len(parts) > 1 or poll.output_bytes > SMALL_BYTES) and (error.code is None or error.is_refusal):
            self._poll_bytes_max = (sum(part.size for _, part in parts) + poll.output_bytes) // 2
        elif len(parts) == 1:
            attempt, part = parts[0]
            failure = part.blame(error, renewals)
            if failure is not None and part is attempt.failure:
                if part.size <= len(dumps(failure)) + 1000:  # Not even a short error gets through.
                    raise error.error
                attempt.failure = attempt.to_failure_part(failure)
            elif failure is not None:
                attempt.abandon(failure)
        for attempt in poll.carried:
            self._move_to_back(attempt)

    def _report(self, poll: Poll, attempt: Attempt) -> None:
        members, writes, is_waiting = [attempt.identity], list[bytes](), False
        last: Part | None = None
        for part in attempt.list_unsent():
            is_waiting = self._waits_for_store(attempt, part, poll.inline_bytes_max)
            size = part.size + (attempt.output.due_bytes if part.is_end else 0)
            if is_waiting or not poll.has_room(size) or (part.is_end and len(poll.finished) == FINISHED_MAX):
                poll.wait_ms = min(poll.wait_ms, RESEND_WAIT_MS)
                break
            poll.carry(attempt, part)
            poll.wait_ms, last = 0, part
            (writes if part.is_write else members).append(part.text)
        if writes:
            members.append(b'"writes":[{%b}]' % b"},{".join(writes))
        if last is not None and last.is_end:
            if last.kind == "result" and (log := attempt.format_success_log()):
                members.append(log)
                poll.room -= len(log)
            members += self._report_last_output(poll, attempt)
            poll.finished.append(b"{%b}" % b",".join(members))
            poll.free -= attempt.slots if attempt.end is None else 0
            return
        progress, is_changing = attempt.report_progress()
        if progress:
            members.append(progress)
        if is_changing:
            poll.wait_ms = min(poll.wait_ms, PROGRESS_WAIT_MS)
        members += self._report_output(poll, attempt)
        poll.free -= attempt.slots
        poll.unstarted += 0 if attempt.is_started else attempt.slots
        if attempt.end is None:
            members += self._report_calls(poll, attempt)
        elif is_waiting:
            members.append(b'"uploading":true')
            poll.held_bytes += attempt.end.size + (attempt.saving.size if attempt.saving else 0)
            poll.free += attempt.slots if poll.held_bytes <= HELD_BYTES_MAX else 0
        poll.running.append(b"{%b}" % b",".join(members))

    def _report_output(self, poll: Poll, attempt: Attempt) -> list[bytes]:
        if self._output_id is None or not attempt.expect_output():
            return []
        poll.wait_ms = min(poll.wait_ms, PROGRESS_WAIT_MS)
        if poll.is_bare or poll.room <= 0:
            return []
        # Half, so that the attempts after this one have room too.
        offset, text = attempt.output.take(poll.room // 2)
        if attempt.output.due_bytes >= URGENT_BYTES:
            poll.wait_ms = 0
        return [poll.carry_output(attempt, offset, text)]

    def _report_last_output(self, poll: Poll, attempt: Attempt) -> list[bytes]:
        """Without it, the console drops what it has of the log, and readers get the stored tail."""
        output = attempt.output
        is_stored_whole = not output.is_started and output.due_bytes < SUCCESS_LOG_LENGTH_MAX
        if self._output_id is None or is_stored_whole or output.due_bytes > poll.room:
            return []
        if output.due_bytes + KEPT_BYTES <= poll.room:
            output.rewind()  # In case this poll is the first to reach another console.
        return [poll.carry_output(attempt, *output.take(poll.room))]

    def _report_calls(self, poll: Poll, attempt: Attempt) -> list[bytes]:
        report = attempt.report_calls(0 if poll.is_bare else max(poll.room, 0 if poll.carried else 1))
        if report is None:
            return []
        text = attempt.format_calls(report)
        if len(text) > CALLS_BYTES_PLAIN and not poll.has_room(len(text)):
            poll.wait_ms = 0
            report = attempt.report_calls(0) or {}
            text = b'"exchange":' + dumps(report)
        elif len(text) > CALLS_BYTES_PLAIN:
            # The same part until a poll is answered, because it counts the failures.
            part = self._call_parts.setdefault(attempt, Part("call", text))
            part.replace(text)
            poll.carry(attempt, part)
        poll.calls[attempt] = report
        is_lending = attempt.is_blocked and poll.blocked < self._blocked_max
        attempt.has_lent_slot = is_lending or attempt.is_resuming
        if not is_lending:
            return [text]
        poll.blocked, poll.free = poll.blocked + 1, poll.free + 1
        return [text, b'"blocked":true']

    def _waits_for_store(self, attempt: Attempt, part: Part, inline_bytes_max: float) -> bool:
        """Whether a poll cannot carry a value yet. Starts the upload of a large one."""
        if part.kind != "result" and part.kind != "checkpoint":
            return False
        if not part.is_uploading and part.size > inline_bytes_max:
            part.is_uploading = True
            self._upload(attempt, part)
        return (part.is_uploading and not part.is_uploaded) or time.monotonic() < attempt.resend_at

    def _grow_polls(self) -> None:
        self._poll_bytes_max = min(POLL_BYTES_MAX, self._poll_bytes_max * 5 // 4 + 1024)

    def _move_to_back(self, attempt: Attempt) -> None:
        """Lets the values of other attempts go first."""
        self._by_id[attempt.id] = self._by_id.pop(attempt.id)
