"""The poller's side of an attempt's calls. It keeps whatever the next console would need to continue.

The handler's side posts `start`, `calls`, `forget`, `begin`, `pause`, `log` and `try`.
It receives `answer`, `run` and `stop`.
"""

from __future__ import annotations

import itertools
import math
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field

from .._json import dumps
from .._running.link import Json
from .log_tail import LogTail

START_CALL = 0
OPEN_CALLS_MAX, OPEN_BYTES_MAX = 5_000, 16 * 1024 * 1024
"""Further calls of a plain handler are sent when earlier ones have their answers."""
HANG_SECONDS = 1.0
"""How long a stopped try has to react. A console abandons it after two seconds, and asks for the next one."""
QUIET_MESSAGES = ("begin", "pause", "log")
"""They need no poll. The first two start and stop the clock of a try's timeout."""

_Sized = tuple[Json, int]


@dataclass
class _Try:
    timeout: float
    began: float = math.inf
    """Since when its code has been running. While it waits for its first turn on the event loop, it cannot time out."""
    writes: list[_Sized] = field(default_factory=list[_Sized])
    log: LogTail = field(default_factory=LogTail)
    end: _Sized | None = None
    sent: int = 0
    is_end_sent: bool = False
    stop: str | None = None
    stopped_at: float = math.inf
    has_noticed_stop: bool = False
    is_pending: bool = True
    """Its function is due, and has not been called."""
    has_timed_out: bool = False

    def set_clock(self, now: float, *, is_running: bool) -> None:
        self.timeout -= now - min(self.began, now)
        self.is_pending, self.began = False, now if is_running else math.inf


class _Room:
    """The first item always fits, unless there is no room at all."""

    def __init__(self, size: int) -> None:
        self._left, self._is_empty = size, size > 0
        self.is_exceeded = False

    def take(self, size: int) -> bool:
        self.is_exceeded = self.is_exceeded or (size > self._left and not self._is_empty)
        self._left, self._is_empty = self._left - size, False
        return not self.is_exceeded


class Exchange:
    """Does no I/O, and is not thread-safe."""

    def __init__(
        self, clock: Callable[[], float] = time.monotonic, encrypt: Callable[[Json], Json] = lambda fields: fields
    ) -> None:
        """`encrypt` gets each call, write and end once."""
        self._clock, self._encrypt = clock, encrypt
        self.has_news = False
        """Whether the handler has posted something since the last report."""
        self.is_hung = False
        """Whether the handler's side is given up."""
        self.is_durable = False
        self._kept: dict[int, _Sized] = {}
        """All calls of a durable handler, because a console replays them. Of a plain one, those without an answer."""
        self._unsent: dict[int, _Sized] = {}
        self._awaited: dict[int, bool] = {}
        """With whether the call lends the attempt's slot."""
        self._tries: dict[str, _Try] = {}

    @property
    def is_blocked(self) -> bool:
        """Whether the attempt only waits."""
        return not self._tries and any(self._awaited.values())

    @property
    def has_deferred_try(self) -> bool:
        return any(state.end is not None and state.end[0].get("again") == "later" for state in self._tries.values())

    def post(self, message: Json) -> None:
        if self.is_hung:
            return
        if message["type"] in QUIET_MESSAGES:
            if (state := self._tries.get(message["id"])) is None:
                return
            if message["type"] == "log":
                state.log.add(message["line"])
            else:
                state.set_clock(self._clock(), is_running=message["type"] == "begin")
            return
        self.has_news = True
        if message["type"] == "start":
            self.is_durable, self._awaited[START_CALL] = True, False
        elif message["type"] == "calls":
            for call in message["calls"]:
                self._kept[call["id"]] = self._unsent[call["id"]] = self._measure(call)
            if "blocks" in message:
                self._awaited[message["calls"][-1]["id"]] = message["blocks"]
        elif message["type"] == "forget":
            self._settle(message["id"])
        elif (state := self._tries.get(message["id"])) is not None and state.end is None:
            # A message without a write is its end, or the answer to its stop.
            state.writes += map(self._measure, message["writes"] or state.log.take())
            if state.is_pending and state.stop == "timed_out":
                state.stopped_at = -math.inf  # Blocking code has used up its time.
                return
            state.end = self._measure(message["end"]) if "end" in message else None
            state.has_noticed_stop = state.stop is not None

    def stop_overdue(self) -> tuple[list[Json], float]:
        """Stops the tries that have reached their timeouts. Returns messages for the handler, and the next timeout."""
        messages: list[Json] = []
        now, next_at = self._clock(), math.inf
        for id, state in self._tries.items():
            if state.end is not None or state.stop is not None or self.is_hung:
                continue
            if (due_at := min(state.began, now) + state.timeout) > now:
                next_at = min(next_at, due_at)
            else:
                state.stop, state.stopped_at, state.has_timed_out = "timed_out", now, True
                messages.append({"type": "stop", "id": id, "stop": "timed_out"})
        return messages, next_at

    def find_hang_time(self, *, can_kill: bool) -> float:
        """When the handler's side has to be given up, unless its stopped tries react.

        A thread that cannot be killed is left running, as long as the event loop can begin the next try. A parallel
        step ends first, because it would otherwise run beside its own repeat.
        """
        open_tries = [state for state in self._tries.values() if state.end is None and not self.is_hung]
        if not can_kill and any(state.stop is None and not state.is_pending for state in open_tries):
            return math.inf
        times = (state.stopped_at for state in open_tries if can_kill or not state.has_noticed_stop)
        return min(times, default=math.inf) + HANG_SECONDS

    def give_up(self) -> None:
        """Ends the tries that have run and were stopped. The console repeats the others without counting them."""
        self.is_hung = self.has_news = True
        for state in self._tries.values():
            if state.end is None:
                state.writes += map(self._measure, state.log.take())
            if state.end is None and state.stop is not None and not state.is_pending:
                state.end = self._measure(describe_stopped_try(state.stop))

    def report(self, room: int) -> Json | None:
        """Returns the field `exchange` of a poll, with about `room` bytes of calls and results."""
        self.has_news = False
        left = _Room(room)
        waiting = [number for number in self._awaited if number not in self._unsent]
        unsent = self._unsent.values() if self.is_durable else self._admit(waiting)
        calls = [call for call, _ in itertools.takewhile(lambda sized: left.take(sized[1]), unsent)]
        waiting += (call["id"] for call in calls if call["id"] in self._awaited)
        tries = [_report_try(id, state, left) for id, state in self._tries.items() if not state.is_end_sent]
        fields = {"calls": calls, "waiting": waiting, "tries": tries, "more": left.is_exceeded}
        fields["hung"] = self.is_hung and not left.is_exceeded
        return {name: value for name, value in fields.items() if value}

    def answered(self, report: Json | None, answer: Json | None) -> list[Json]:
        """Takes the response to the poll that has carried `report`. Returns the messages for the handler's side."""
        report, answer = report or {}, answer or {}
        for call in report.get("calls", ()):
            self._unsent.pop(call["id"], None)
        for reported in report.get("tries", ()):
            if (state := self._tries.get(reported["id"])) is not None:
                state.sent = reported["from"] + len(reported["writes"])
                state.is_end_sent = "end" in reported
        if answer.get("resend"):
            self._unsent, self.has_news = dict(self._kept), True
            for state in self._tries.values():
                state.sent, state.is_end_sent = 0, False
        if self.is_hung:
            return []
        messages = [{"type": "answer", **one} for one in answer.get("answers", ()) if self._settle(one["id"])]
        for request in answer.get("tries", ()):
            messages += self._request(request)
        return messages

    def _measure(self, fields: Json) -> _Sized:
        encrypted = self._encrypt(fields)
        return encrypted, len(dumps(encrypted))

    def _admit(self, waiting: list[int]) -> Iterator[_Sized]:
        """The unsent calls of a plain handler for which the console has room."""
        if not self._unsent:
            return
        held = sum(self._kept[number][1] for number in waiting)
        for sized in itertools.islice(self._unsent.values(), OPEN_CALLS_MAX - len(waiting)):
            # A large call must not wait for small ones, which may be waits for children.
            if held >= OPEN_BYTES_MAX:
                return
            held += sized[1]
            yield sized

    def _settle(self, number: int) -> bool:
        """Returns whether the handler was waiting for this call."""
        if self._awaited.pop(number, None) is None:
            return False
        if self.is_durable:
            # A durable handler's answer means that the outcomes of all tries are recorded.
            self._tries.clear()
        else:
            del self._kept[number]
            self._unsent.pop(number, None)
        return True

    def _request(self, request: Json) -> list[Json]:
        messages: list[Json] = []
        state = self._tries.get(request["id"])
        if state is None:
            state = self._tries[request["id"]] = _Try(request.get("timeoutMs", math.inf) / 1000)
            if "stop" in request:  # It will not begin, or it was abandoned during an earlier call.
                state.end, self.has_news = self._measure(describe_stopped_try(request["stop"])), True
            else:
                messages.append({"type": "run", **request})
        elif "stop" in request and state.stop is None:
            messages.append({"type": "stop", **request})
        if "stop" in request and state.stop is None:
            state.stop, state.stopped_at = request["stop"], self._clock()
        state.sent, state.is_end_sent = 0, False
        return messages


def describe_stopped_try(reason: str) -> Json:
    name, code = ("TimeoutError", "timed_out") if reason == "timed_out" else ("AbortError", "aborted")
    return {"error": {"name": name, "code": code, "message": f"The step was stopped: {reason}"}}


def _report_try(id: str, state: _Try, room: _Room) -> Json:
    unsent = state.writes[state.sent :]
    writes = [write for write, _ in itertools.takewhile(lambda sized: room.take(sized[1]), unsent)]
    report: Json = {"id": id, "from": state.sent, "writes": writes}
    if state.has_timed_out:
        report["timedOut"] = True
    if state.stop is not None:
        report["stopping"] = True
    if state.end is not None and room.take(state.end[1]):
        report["end"] = state.end[0]
    return report
