"""Reeve worker for Python: a single file with no dependencies. Copy it into your project.

    from reeve_worker import Reeve, Worker

    worker = Worker(Reeve("http://127.0.0.1:7338/#key=reeve_..."), queues=["python"])

    @worker.handler
    def add(payload, task):
        return payload["a"] + payload["b"]

    worker.run()

    Each `def` handler runs in its own thread. All `async def` handlers share one event loop.
"""

import asyncio
import datetime
import http.client
import inspect
import json
import logging
import os
import queue
import secrets
import signal
import socket
import threading
import time
import traceback
import urllib.parse
import uuid
import warnings
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Awaitable, Callable, Dict, List, Optional, Tuple, Union

log = logging.getLogger("reeve")
RESULT_BYTES_MAX = STATE_BYTES_MAX = 32 * 1024 * 1024
RESEND_SECONDS = 2  # The pause after the blob store has not taken a value.
WRITES_BYTES_MAX = 64 * 1024  # Unacknowledged stream writes per task. Beyond it, a write waits.
FINISHED_MAX = 50  # Finished tasks reported per poll.
POLL_BYTES_MAX = 512 * 1024  # A poll takes no further results and checkpoints once it has this many bytes of them.
NOTE_MAX = 120
DEFERRAL_SECONDS_MAX = 24 * 3600
WAIT_MS = 10_000
CALL_SECONDS = 10.0  # Request timeout, after which the next console is tried.
CALLS_MAX = 4  # Polls in flight.


class ReeveError(Exception):
    """An error response from the API. Match on `code`; the message is for people."""

    def __init__(self, status: int, problem: Dict[str, Any]) -> None:
        super().__init__(" ".join(str(problem[key]) for key in ("code", "detail", "advice") if key in problem))
        self.status, self.code = status, problem.get("code")


class Failure(Exception):
    """Raise this in a handler to prevent retries (again="never") or to delay the next attempt."""

    def __init__(self, message: str, again: Optional[str] = None, try_after_seconds: float = 0) -> None:
        super().__init__(message)
        self.retry_hint: Dict[str, Any] = {"again": "never"} if again == "never" else {}
        if try_after_seconds > 0:
            self.retry_hint["tryAfterMs"] = round(try_after_seconds * 1000)


class RetryAfter(Failure):
    """Raise this in a handler to run the task again later, without using up a retry.

    `delay` is a number of seconds, a timedelta, a duration such as "30s", or the value of a Retry-After header.
    Without one, the task's backoff applies. `key`, one of the task's keys or its family, is paused for as long.
    """

    def __init__(
        self,
        delay: Union[float, str, datetime.timedelta, None] = None,
        key: Optional[str] = None,
        message: str = "The handler asked to run again later",
    ) -> None:
        super().__init__(message)
        self.retry_hint = {"again": "later"}
        if isinstance(delay, str):
            self.retry_hint["retryAfter"] = delay[:200]
        elif delay is not None:
            seconds = delay.total_seconds() if isinstance(delay, datetime.timedelta) else delay
            self.retry_hint["tryAfterMs"] = round(min(max(seconds, 0), DEFERRAL_SECONDS_MAX) * 1000)
        if key is not None:
            self.retry_hint["holdKey"] = str(key)[:1000]


class Reeve:
    """An HTTP API client. List several consoles for failover: "http://a:7338,http://b:7338/#key=..."."""

    def __init__(self, link: Optional[str] = None) -> None:
        link = link or os.environ.get("REEVE_CONSOLE")
        if not link:
            raise ValueError('No console address. Pass "http://HOST:7338/#key=API_KEY", or set REEVE_CONSOLE to it.')
        urls, _, self._key = link.strip().partition("#key=")
        self._urls = [urllib.parse.urlsplit(url.strip("/ ")) for url in urls.split(",")]
        self._index = self._resets = 0
        self._local = threading.local()  # One connection per thread.

    def submit(self, handler: str, payload: Any = None, **options: Any) -> str:
        """Submits a task and returns its id. Options are those of the HTTP API: queue="images", retries=3."""
        # A client-generated UUIDv7 makes the request idempotent.
        high = time.time_ns() // 1_000_000 << 16 | 7 << 12 | secrets.randbits(12)
        task_id = str(uuid.UUID(int=high << 64 | 2 << 62 | secrets.randbits(62)))
        self.insist("PUT", f"/tasks/{task_id}", {"handler": handler, "payload": payload, **options})
        return task_id

    def insist(self, method: str, path: str, body: Any, enough: Optional[threading.Event] = None) -> Any:
        """Retries a request with backoff until it succeeds, fails permanently, or `enough` is set."""
        pause, enough = 0.1, enough or threading.Event()
        while not enough.wait(pause - 0.1):
            try:
                return self.call(method, path, body)
            except (OSError, http.client.HTTPException, ReeveError) as error:
                if is_permanent(error):
                    raise
                log.warning("request failed, retrying in %.1f s: %r", pause, error)
            pause = min(5.0, pause * 1.5)

    def call(self, method: str, path: str, body: Any = None, seconds: float = CALL_SECONDS) -> Any:
        """Sends one request. If the console is unavailable, the next request goes to the next console."""
        text = None if body is None else json.dumps(body, ensure_ascii=False).encode(errors="replace")
        index = self._index
        if getattr(self._local, "index", None) != index:
            url = self._urls[index % len(self._urls)]
            kind = http.client.HTTPSConnection if url.scheme == "https" else http.client.HTTPConnection
            self._local.index, self._local.connection = index, kind(url.netloc)
        connection: http.client.HTTPConnection = self._local.connection
        connection.timeout = seconds
        if connection.sock is not None:
            connection.sock.settimeout(seconds)
        try:
            headers = {"Authorization": f"Bearer {self._key}", "Content-Type": "application/json"}
            connection.request(method, f"/api/v1{path}", text, headers)
            response = connection.getresponse()
            received = response.read()
        except (OSError, http.client.HTTPException) as error:
            connection.close()
            # A single reset may only be a stale keep-alive connection, so give the same console one more chance.
            was_reset = isinstance(error, (ConnectionResetError, BrokenPipeError, http.client.HTTPException))
            self._resets += 1
            if not was_reset or self._resets > 1:
                self._fail_over(index)
            raise
        self._resets = 0
        status = response.status
        try:
            answer = json.loads(received or "{}")
        except ValueError:
            answer = None
        if status < 300 and answer is not None:
            return answer
        if status < 400:  # A redirect or a web page comes from a proxy, not from a console.
            status = 502
        if status >= 500:
            self._fail_over(index)
        raise ReeveError(status, answer if answer and isinstance(answer, dict) else {"detail": f"HTTP {response.status}"})

    def _fail_over(self, index: int) -> None:
        if self._index == index:  # Otherwise another thread has already switched.
            self._index, self._resets = index + 1, 0


def is_permanent(error: Exception) -> bool:
    return isinstance(error, ReeveError) and error.status not in (408, 429) and error.status < 500


def to_json_value(value: Any, what: str, bytes_max: int) -> Any:
    """Validates a value as JSON. An invalid value must fail its own task: the API would reject the whole poll."""
    try:
        text = json.dumps(value, ensure_ascii=False, allow_nan=False, separators=(",", ":"))
        value = json.loads(text, parse_int=parse_safe_int)
    except (TypeError, ValueError, RecursionError) as error:
        raise Failure(f"The {what} cannot be serialized as JSON: {error}", "never") from error
    size = len(text.encode(errors="replace"))
    if size > bytes_max:
        advice = "Store it elsewhere and keep a reference to it."
        raise Failure(f"The {what} is {size} bytes; the limit is {bytes_max}. {advice}", "never")
    return value


def parse_safe_int(digits: str) -> int:
    if abs(int(digits)) > 2**53:
        raise ValueError(f"the integer {digits[:200]} exceeds 2**53 and would lose precision. Use a string.")
    return int(digits)


_loop_lock = threading.Lock()
_loop: Optional[asyncio.AbstractEventLoop] = None


def shared_loop() -> asyncio.AbstractEventLoop:
    """Returns the event loop of all async handlers. It is shared so that they can share clients and pools."""
    global _loop
    with _loop_lock:
        if _loop is None:
            _loop = asyncio.new_event_loop()
            threading.Thread(target=_loop.run_forever, daemon=True).start()
        return _loop


class Task:
    """The context of one attempt, passed to the handler."""

    def __init__(self, received: Dict[str, Any], wake: threading.Event) -> None:
        self.id: str = received["taskId"]
        self.attempt: int = received["attempt"]
        self.deferrals: int = received.get("deferrals", 0)  # Earlier attempts that raised RetryAfter.
        self.shard: Any = received.get("shard")  # {"index": 0, "count": 64} for a sharded task.
        self.saved: Any = received.get("saved")  # The checkpoint saved by an earlier attempt.
        self.stopped = threading.Event()  # Set on cancellation, timeout or lease loss. Check it in long handlers.
        self.report: Dict[str, Any] = {"taskId": received["taskId"], "fence": received["fence"]}
        self.state: Dict[str, Any] = {}  # The latest checkpoint.
        self.resend_at = 0.0
        self.acknowledged = self.state  # The latest checkpoint that a console has acknowledged.
        self.end: Optional[Dict[str, Any]] = None
        self._wake = wake
        self.writes: List[Tuple[Dict[str, Any], int]] = []  # Unacknowledged stream writes, with their sizes.
        self._serial = self._writes_bytes = 0
        self._has_room = threading.Condition()

    def progress(self, fraction: float, note: str = "") -> None:
        """Reports progress, from 0 to 1."""
        if float(fraction) > 1.000001:
            warnings.warn("progress above 1 is shown as 100%. Pass a fraction, such as 0.5 for 50%.", stacklevel=2)
        self.report = {**self.report, "progress": min(1.0, max(0.0, float(fraction))), "note": str(note)[:NOTE_MAX]}

    def save(self, state: Any) -> None:
        """Saves a checkpoint for the next attempt. It is durable once the next poll is acknowledged."""
        self.state = {"save": to_json_value(state, "state", STATE_BYTES_MAX)}
        self._wake.set()

    def write(self, stream: str, chunk: Any) -> None:
        """Appends a JSON value to a stream of the task. Waits while many chunks are not stored yet."""
        self._add_write({"stream": str(stream)[:200], "value": to_json_value(chunk, "chunk", WRITES_BYTES_MAX)})

    def publish(self, state: Any) -> None:
        """Replaces the task's published state."""
        self._add_write({"value": to_json_value(state, "state", WRITES_BYTES_MAX)})

    def _add_write(self, write: Dict[str, Any]) -> None:
        size = len(json.dumps(write, ensure_ascii=False).encode(errors="replace")) + 24
        with self._has_room:
            while self._writes_bytes > WRITES_BYTES_MAX and not self.stopped.is_set():
                self._has_room.wait(0.1)
            if self._writes_bytes > WRITES_BYTES_MAX or self.end is not None:
                raise Failure("The stream was not written: the attempt was stopped or has ended.")
            self.writes.append(({"serial": self._serial, **write}, size))
            self._serial, self._writes_bytes = self._serial + 1, self._writes_bytes + size
        self._wake.set()

    def acknowledge_writes(self, count: int) -> None:
        with self._has_room:
            self._writes_bytes -= sum(size for _, size in self.writes[:count])
            del self.writes[:count]
            self._has_room.notify_all()

    def run(self, handler: Callable[[Any, "Task"], Any], payload: Any) -> None:
        try:
            result = handler(payload, self)
            if inspect.isawaitable(result):
                result, raised = asyncio.run_coroutine_threadsafe(self._await(result), shared_loop()).result()
                if raised is not None:
                    raise raised
            end = {"result": to_json_value(result, "result", RESULT_BYTES_MAX)}
        except BaseException as error:  # Includes sys.exit().
            message, stack = f"{type(error).__name__}: {error}", traceback.format_exc()
            end = {"error": {"message": message[:4000], "stack": stack[-8000:]}}
            end.update(error.retry_hint if isinstance(error, Failure) else {})
        self.end = {"taskId": self.report["taskId"], "fence": self.report["fence"], **end}
        self._wake.set()

    async def _await(self, awaitable: Awaitable[Any]) -> Tuple[Any, Optional[BaseException]]:
        """Awaits an async handler, and cancels it when `stopped` is set. Returns its result and its exception."""

        async def settle() -> Tuple[Any, Optional[BaseException]]:
            try:
                return await awaitable, None
            except BaseException as error:  # An escaping sys.exit() would stop the shared loop.
                return None, error

        running = asyncio.ensure_future(settle())
        while not running.done() and not self.stopped.is_set():
            await asyncio.wait([running], timeout=0.1)
        running.cancel()
        return await running


class Worker:
    """Polls a console for tasks and runs up to `slots` of them concurrently."""

    def __init__(self, reeve: Reeve, slots: int = 4, drain_seconds: float = 30, **options: Any) -> None:
        self._reeve, self._slots, self._drain_seconds = reeve, slots, drain_seconds
        self._options = options  # Fields of POST /workers: queues=["python"], name, labels, leaseMs.
        self._handlers: Dict[str, Callable[[Any, Task], Any]] = {}
        self._tasks: Dict[str, Task] = {}
        self._wake = threading.Event()
        self._draining = threading.Event()
        self._drain_deadline = 0.0
        self._newest: Any = None

    def handler(self, function: Callable[[Any, Task], Any]) -> Callable[[Any, Task], Any]:
        """Registers a `def` or `async def` function as the handler with that name."""
        if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
            raise TypeError(f"Handler {function.__name__} is a generator. Use return instead of yield.")
        self._handlers[function.__name__] = function
        return function

    def drain(self) -> None:
        """Starts a graceful shutdown: accepts no new tasks, and makes `run` return when the running ones finish."""
        self._drain_deadline = self._drain_deadline or time.monotonic() + self._drain_seconds
        self._draining.set()
        self._wake.set()

    def run(self) -> None:
        """Processes tasks until SIGTERM, SIGINT or `drain`."""
        if threading.current_thread() is threading.main_thread():
            # A signal can interrupt this thread while it holds an event's lock, so another thread calls drain().
            signals: Any = queue.SimpleQueue()
            threading.Thread(target=lambda: signals.get() and self.drain(), daemon=True).start()
            for number in (signal.SIGTERM, signal.SIGINT):
                signal.signal(number, lambda number, _: signals.put(number))
        identity = {"host": socket.gethostname(), "pid": os.getpid(), "slots": self._slots, **self._options}
        while not self._draining.is_set():
            sent = time.monotonic()
            registration = {"handlers": list(self._handlers), **identity}
            received = self._reeve.insist("POST", "/workers", registration, self._draining)
            if received is None:
                return
            log.info("worker %s is registered", received["workerId"])
            with ThreadPoolExecutor(CALLS_MAX) as calls:
                try:
                    until = sent + received["leaseMs"] / 1000
                    self._poll_loop(calls, f"/workers/{received['workerId']}", received["lease"], until)
                finally:  # The lease is gone. Stop the running tasks without waiting for the polls in flight.
                    for task in self._tasks.values():
                        task.stopped.set()
                    self._tasks = {}

    def _poll_loop(self, calls: ThreadPoolExecutor, path: str, lease: str, until: float) -> None:
        """Polls until the worker has drained or its lease expires."""
        in_flight: List[Any] = []
        is_reachable = True
        while time.monotonic() < until:
            self._wake.clear()
            if self._draining.is_set() and (not self._tasks or time.monotonic() > self._drain_deadline):
                calls.submit(self._reeve.call, "DELETE", path, {"lease": lease})
                return
            (turn, states), sent = self._build_poll(lease), time.monotonic()
            in_flight = [call for call in in_flight if not call.done()]
            # Keep the timeout short enough that the lease survives a failover to the next console.
            left = max(0.1, until - sent)
            turn["waitMs"] = min(turn["waitMs"], round(left * 1000 / 3))
            if len(in_flight) == CALLS_MAX - 1 or not is_reachable:
                turn["waitMs"] = 0
            call = calls.submit(self._reeve.call, "POST", f"{path}/turn", turn, left / 2)
            in_flight.append(call)
            self._newest = call
            # Only the newest poll may wake the loop. Otherwise each superseded poll would trigger another.
            call.add_done_callback(lambda done: self._wake.set() if done is self._newest else None)
            # A poll that carries results returns immediately. A long poll is superseded when there is news to report.
            is_awaited = turn["finished"] or turn["waitMs"] == 0
            if not is_awaited and self._wake.wait(until - sent) and not call.done():
                continue
            try:
                answer = call.result(max(0.0, until - time.monotonic()))
            except Exception as error:
                if isinstance(error, ReeveError) and error.status == 410:
                    return
                if is_permanent(error):
                    raise
                is_reachable = False
                log.info("poll failed, retrying: %r", error)
                time.sleep(0.2)
            else:
                is_reachable = True
                lease, until = answer["lease"], sent + answer["leaseMs"] / 1000
                for task_id, state in states.items():
                    task = self._tasks.pop(task_id)
                    if task_id not in answer.get("unstored", []):
                        task.acknowledged = state
                    self._tasks[task_id] = task  # Move it to the back, so that other tasks' checkpoints go first.
                self._apply_response(turn, answer)

    def _build_poll(self, lease: str) -> Tuple[Dict[str, Any], Dict[str, Any]]:
        """Builds the next poll request. Also returns the checkpoints in it, which are resent until acknowledged."""
        room, running, finished, states = POLL_BYTES_MAX, [], [], {}
        for task in self._tasks.values():
            end, state = task.end, task.state  # The task's thread may change these concurrently.
            writes = [write for write, _ in task.writes[:]]
            end = None if writes else end  # The result follows when the writes are stored.
            update = {**({} if state is task.acknowledged else state), **(end or {})}
            if writes:
                update["writes"] = writes
            if room <= 0 or time.monotonic() < task.resend_at or (end and len(finished) == FINISHED_MAX):
                running.append(task.report)
                continue
            room -= len(json.dumps(update, ensure_ascii=False).encode(errors="replace")) if update else 0
            if "save" in update or writes:
                states[task.id] = state
            if end:
                finished.append(update)
            else:
                running.append({**task.report, **update})
        report = {"lease": lease, "running": running, "finished": finished}
        wait_ms = 0 if states else WAIT_MS
        if self._draining.is_set():
            return {**report, "phase": "draining", "free": 0, "waitMs": min(1000, wait_ms)}, states
        return {**report, "free": max(0, self._slots - len(running)), "waitMs": wait_ms}, states

    def _apply_response(self, turn: Dict[str, Any], answer: Dict[str, Any]) -> None:
        """Applies a poll response: forgets acknowledged tasks, stops aborted ones and starts new ones."""
        for report in turn["running"]:
            self._tasks[report["taskId"]].acknowledge_writes(len(report.get("writes", ())))
        unstored = answer.get("unstored", [])
        for task_id in unstored:
            self._tasks[task_id].resend_at = time.monotonic() + RESEND_SECONDS
        for end in turn["finished"]:
            if end["taskId"] not in unstored:
                del self._tasks[end["taskId"]]
        for stop in answer["stop"]:
            if stop["taskId"] in self._tasks:
                self._tasks[stop["taskId"]].stopped.set()
        for received in answer["tasks"]:
            task = self._tasks[received["taskId"]] = Task(received, self._wake)
            work = (self._handlers[received["handler"]], received.get("payload"))
            threading.Thread(target=task.run, args=work, daemon=True).start()
