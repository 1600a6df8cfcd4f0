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
import math
import os
import queue
import random
import secrets
import signal
import socket
import ssl
import sys
import threading
import time
import traceback
import urllib.parse
import uuid
import warnings
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Awaitable, Callable, ClassVar, Dict, Iterator, List, Optional, Tuple, Union, cast

log = logging.getLogger("reeve")
RESULT_BYTES_MAX = STATE_BYTES_MAX = 32 * 1024 * 1024
RESEND_SECONDS = 2  # The pause after the blob store has not taken a value.
HELD_BYTES_MAX = 128 * 1024 * 1024  # Beyond it, a task keeps its slot while its result waits for the blob store.
WRITES_BYTES_MAX = 64 * 1024  # Unacknowledged stream writes per task. Beyond it, a write waits.
FINISHED_MAX = 50  # Finished tasks reported per poll.
POLL_BYTES_MAX = 512 * 1024  # Results, checkpoints and writes per poll. Proxies often refuse more than 1 MiB.
NOTE_MAX = 120
NESTING_MAX = 1000  # Levels of lists and dicts in a value.
DEFERRAL_SECONDS_MAX = 24 * 3600
WAIT_MS = 10_000
CALL_SECONDS = 10.0  # Request timeout, after which the next console is tried.
CALLS_MAX = 4  # Polls in flight.
SUBMIT_SECONDS = 30.0
TRANSFER_SECONDS = 60.0  # An upload or download is repeated after this much silence.
TRANSFERS_MAX = 4  # Uploads and downloads in flight.
BLOCK_BYTES = 64 * 1024
SMALL_BYTES = 4 * 1024  # A smaller value is never the cause of a broken connection.
BLAME_MAX = 20  # See Part.blame().
FULL_CODES = ("queue_full", "coordinator_full")
PROXY_ADVICE = "Raise the proxy's limit on request bodies (client_max_body_size in nginx), or send less."


class ReeveError(Exception):
    """An error response from the API. Match on `code`; the message is for people."""

    def __init__(self, status: int, problem: Dict[str, Any]) -> None:
        super().__init__(" ".join(str(problem[key]) for key in ("code", "detail", "advice") if key in problem))
        self.status, self.code = status, problem.get("code")
        self.task_id: Optional[str] = None  # Pass it as `id` to repeat a failed submit without creating a second task.
        self.retry_after_seconds: Optional[float] = None  # From the Retry-After header.


REQUEST_ERRORS = (OSError, http.client.HTTPException, ReeveError)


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

    def __init__(self, link: Optional[str] = None, submit_seconds: float = SUBMIT_SECONDS) -> None:
        link = link or os.environ.get("REEVE_CONSOLE")
        if not link:
            raise ValueError('No console address. Pass "http://HOST:7338/#key=API_KEY", or set REEVE_CONSOLE to it.')
        urls, _, self._key = link.strip().partition("#key=")
        self._urls = [urllib.parse.urlsplit(url.strip("/ ")) for url in urls.split(",")]
        self._submit_seconds = submit_seconds
        self._index = self._resets = 0
        self._local = threading.local()  # One connection per thread.

    def submit(
        self, handler: str, payload: Any = None, *, submit_seconds: Optional[float] = None, **options: Any
    ) -> str:
        """Submits a task. Options are those of the HTTP API: queue="images", retries=3.

        Returns the id of the task, or of the task that already holds its `unique` key. Retries for `submit_seconds`,
        and then raises a ReeveError. A full queue raises one at once, with the code "queue_full".
        """
        # A client-generated id makes the request idempotent.
        task_id = str(options.pop("id", None) or new_task_id())
        text = encode_json({"handler": handler, "payload": payload, **options})
        seconds = self._submit_seconds if submit_seconds is None else submit_seconds
        try:
            return str(self._put_task(f"/tasks/{urllib.parse.quote(task_id, safe='')}", text, seconds)["taskId"])
        except ReeveError as error:
            error.task_id = task_id
            raise

    def _put_task(self, path: str, text: bytes, seconds: float) -> Any:
        deadline, pause = time.monotonic() + seconds, 0.1
        # The console answers only when the blob store has taken a large payload.
        silence = TRANSFER_SECONDS if len(text) > BLOCK_BYTES else CALL_SECONDS
        while True:
            try:
                return self.send("PUT", path, text, silence, deadline=deadline)
            except REQUEST_ERRORS as error:
                if is_permanent(error) or code_of(error) in FULL_CODES:
                    raise
                if time.monotonic() + pause >= deadline:
                    if code_of(error) is not None:
                        raise
                    detail = f"The submit of {len(text)} bytes was not confirmed within {seconds:g} s: {error!r}."
                    advice = "The task may exist. To retry safely, pass the task_id of this error as id."
                    raise ReeveError(504, {"code": "deadline_exceeded", "detail": detail, "advice": advice}) from error
                log.warning("submit failed, retrying in %.1f s: %r", pause, error)
            time.sleep(pause)
            pause = min(5.0, pause * 1.5)

    def insist(self, method: str, path: str, body: Any, enough: Optional[threading.Event] = None) -> Any:
        """Retries a request with backoff until it succeeds, fails permanently, or `enough` is set."""
        pause, enough = 0.1, enough or threading.Event()
        while not enough.wait(pause - 0.1):
            try:
                return self.call(method, path, body)
            except REQUEST_ERRORS as error:
                if is_permanent(error):
                    raise
                log.warning("request failed, retrying in %.1f s: %r", pause, error)
            pause = min(5.0, pause * 1.5)
        return None

    def call(self, method: str, path: str, body: Any = None, seconds: float = CALL_SECONDS) -> Any:
        """Sends one request. If the console is unavailable, the next request goes to the next console."""
        return self.send(method, path, b"" if body is None else encode_json(body), seconds)

    def send(
        self, method: str, path: str, text: bytes, seconds: float, *, deadline: float = math.inf, fail_over: bool = True
    ) -> Any:
        """Like `call`, for encoded JSON. It gives up after `seconds` of silence, or at the monotonic `deadline`."""
        index = self._index
        if getattr(self._local, "index", None) != index:
            url = self._urls[index % len(self._urls)]
            kind = http.client.HTTPSConnection if url.scheme == "https" else http.client.HTTPConnection
            self._local.index, self._local.connection = index, kind(url.netloc)
        connection: http.client.HTTPConnection = self._local.connection

        def limit_silence() -> None:
            connection.timeout = max(0.001, min(seconds, deadline - time.monotonic()))
            if connection.sock is not None:
                connection.sock.settimeout(connection.timeout)

        def blocks() -> Iterator[bytes]:  # A socket's timeout covers one whole send.
            for start in range(0, len(text), BLOCK_BYTES):
                yield text[start : start + BLOCK_BYTES]
                limit_silence()

        headers = {"Authorization": f"Bearer {self._key}", "Content-Type": "application/json"}
        try:
            limit_silence()
            try:
                connection.request(method, f"/api/v1{path}", blocks(), {**headers, "Content-Length": str(len(text))})
            except (BrokenPipeError, ConnectionResetError):  # A proxy may have answered before it hung up.
                if connection.sock is None:
                    raise
            response = connection.getresponse()
            received = response.read()
        except (OSError, http.client.HTTPException) as error:
            connection.close()
            # A single reset may only be a stale keep-alive connection, so give the same console one more chance.
            self._resets += fail_over
            if fail_over and (not is_reset(error) or self._resets > 1):
                self._fail_over(index)
            raise
        self._resets = 0
        try:
            answer = json.loads(received or "{}")
        except ValueError:
            answer = None
        if response.status < 300 and answer is not None:
            return answer
        refusal = to_error(response, answer, len(text))
        # No other console has room or a blob store either.
        if fail_over and refusal.status >= 500 and refusal.code not in (*FULL_CODES, "blob_store_unavailable"):
            self._fail_over(index)
        raise refusal

    def _fail_over(self, index: int) -> None:
        if self._index == index:  # Otherwise another thread has already switched.
            self._index, self._resets = index + 1, 0


def new_task_id() -> str:
    """Returns a UUIDv7."""
    high = time.time_ns() // 1_000_000 << 16 | 7 << 12 | secrets.randbits(12)
    return str(uuid.UUID(int=high << 64 | 2 << 62 | secrets.randbits(62)))


def encode_json(value: Any) -> bytes:
    """UTF-8 has no lone surrogates, so they become JSON escapes."""
    return json.dumps(value, ensure_ascii=False, separators=(",", ":")).encode(errors="backslashreplace")


def to_error(response: http.client.HTTPResponse, answer: Any, sent_bytes: int) -> ReeveError:
    """Converts a console's problem details, or a proxy's page."""
    fields = cast(Dict[str, Any], answer if isinstance(answer, dict) else {})
    problem: Dict[str, Any] = fields if isinstance(fields.get("code"), str) else {}
    if response.status == 413 and problem.get("code") != "too_large":
        detail = f"A proxy refused a request of {sent_bytes} bytes with HTTP 413."
        problem = {"code": "too_large", "detail": detail, "advice": PROXY_ADVICE}
    problem.setdefault("detail", f"HTTP {response.status}")
    # A redirect or a web page comes from a proxy, not from a console.
    error = ReeveError(502 if response.status < 400 else response.status, problem)
    retry_after = response.getheader("Retry-After", "")
    error.retry_after_seconds = float(retry_after) if retry_after.isdecimal() else None
    return error


def code_of(error: Exception) -> Optional[str]:
    return error.code if isinstance(error, ReeveError) else None


def is_permanent(error: Exception) -> bool:
    return isinstance(error, ReeveError) and error.status not in (408, 429) and error.status < 500


def is_reset(error: Exception) -> bool:
    return isinstance(error, (ConnectionResetError, BrokenPipeError, ssl.SSLEOFError, http.client.HTTPException))


def is_refusal(error: Exception) -> bool:
    """Whether the request failed because of its content."""
    return code_of(error) in ("too_large", "invalid_argument")


def to_json_value(value: Any, what: str, bytes_max: int) -> Any:
    """Validates a value as JSON, and returns a copy that the handler cannot change."""
    try:
        text = json.dumps(value, ensure_ascii=False, allow_nan=False, separators=(",", ":"))
        value = json.loads(text, parse_int=parse_safe_int)
        if text.count("[") + text.count("{") > NESTING_MAX:
            check_nesting(value)
    except (TypeError, ValueError, RecursionError) as error:
        raise Failure(f"The {what} cannot be serialized as JSON: {error}", "never") from error
    size = len(text.encode(errors="backslashreplace"))
    if size > bytes_max:
        advice = "Store it elsewhere and keep a reference to it."
        raise Failure(f"The {what} is {size} bytes; the limit is {bytes_max}. {advice}", "never")
    return value


def check_nesting(value: Any) -> None:
    level: List[Any] = [value]
    for _ in range(NESTING_MAX + 1):
        containers: List[Any] = [one for one in level if isinstance(one, (dict, list))]
        if not containers:
            return
        level = [item for one in containers for item in (one.values() if hasattr(one, "values") else one)]
    raise ValueError(f"it is nested more than {NESTING_MAX} levels deep")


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


class Part:
    """One value that travels between a task and a console. If it cannot, only that task fails."""

    CODES: ClassVar[Dict[str, str]] = {
        "result": "result_invalid",
        "checkpoint": "state_invalid",
        "stream write": "stream_invalid",
        "payload": "payload_invalid",
        "error": "handler_failed",
    }

    def __init__(self, what: str, fields: Dict[str, Any]) -> None:
        self.what, self.fields, self.size = what, fields, len(encode_json(fields))
        self.is_uploading = self.is_uploaded = False
        self._blame, self._blamed_at = 0, -1

    def blame(self, error: Exception, renewals: int) -> Optional["Part"]:
        """Judges a failed request that carried only this value. Returns the task's failure if the value is the cause.

        A refusal is certain. Other failures count only while polls succeed: five resets or twenty gateway errors.
        """
        if not is_refusal(error):
            is_small = self.size < SMALL_BYTES
            if code_of(error) is not None or renewals == self._blamed_at or (is_small and not is_permanent(error)):
                return None
            self._blame, self._blamed_at = self._blame + (4 if is_reset(error) or is_permanent(error) else 1), renewals
            if self._blame < BLAME_MAX:
                return None
        cause = str(error) if is_refusal(error) else f"Its requests keep failing with {error!r}, and others succeed."
        advice = "" if is_refusal(error) else " Check the limits and timeouts of the proxy in front of the console."
        message = f"The {self.what} cannot be transferred: {cause}{advice}"[:1000]
        return to_failure(self.CODES[self.what], message, {"again": "never"} if is_refusal(error) else {})


def to_failure(code: str, message: str, retry_hint: Dict[str, Any]) -> Part:
    return Part("error", {"error": {"code": code, "message": message}, **retry_hint})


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
        self.state: Optional[Part] = None  # The latest checkpoint.
        self.saving: Optional[Part] = None  # The checkpoint that is being sent.
        self.acknowledged: Optional[Part] = None  # The latest checkpoint that a console has acknowledged.
        self.writes: List[Part] = []  # Unacknowledged stream writes.
        self.end: Optional[Part] = None  # Set when the handler has returned.
        self.failure: Optional[Part] = None  # Reported in place of a value that cannot be transferred.
        self.is_over = False  # The attempt has lost its task, or failed. Its values are dropped.
        self.resend_at = 0.0
        self._wake = wake
        self._serial = self._writes_bytes = 0
        self._has_room = threading.Condition()

    def progress(self, fraction: float, note: str = "") -> None:
        """Reports progress, from 0 to 1."""
        if float(fraction) > 1.000001:
            warnings.warn("progress above 1 is shown as 100%. Pass a fraction, such as 0.5 for 50%.", stacklevel=2)
        self.report = {**self.report, "progress": min(1.0, max(0.0, float(fraction))), "note": str(note)[:NOTE_MAX]}

    def save(self, state: Any) -> None:
        """Saves a checkpoint for the next attempt. It is durable once the next poll is acknowledged."""
        self.state = Part("checkpoint", {"save": to_json_value(state, "state", STATE_BYTES_MAX)})
        self._wake.set()

    def write(self, stream: str, chunk: Any) -> None:
        """Appends a JSON value to a stream of the task. Waits while many chunks are not stored yet."""
        self._add_write({"stream": str(stream)[:200], "value": to_json_value(chunk, "chunk", WRITES_BYTES_MAX)})

    def publish(self, state: Any) -> None:
        """Replaces the task's published state."""
        self._add_write({"value": to_json_value(state, "state", WRITES_BYTES_MAX)})

    def _add_write(self, write: Dict[str, Any]) -> None:
        with self._has_room:
            while self._writes_bytes > WRITES_BYTES_MAX and not self.stopped.is_set():
                self._has_room.wait(0.1)
            if self._writes_bytes > WRITES_BYTES_MAX or self.end is not None:
                raise Failure("The stream was not written: the attempt was stopped or has ended.")
            part = Part("stream write", {"serial": self._serial, **write})
            self.writes.append(part)
            self._serial, self._writes_bytes = self._serial + 1, self._writes_bytes + part.size
        self._wake.set()

    def acknowledge_writes(self, count: int) -> None:
        with self._has_room:
            self._writes_bytes -= sum(part.size for part in self.writes[:count])
            del self.writes[:count]
            self._has_room.notify_all()

    def list_unsent(self) -> List[Part]:
        """Returns what the console has yet to acknowledge, in the order in which it must arrive."""
        end = self.end  # First, because the handler may still write and save until it is set.
        if self.failure is not None:
            return [self.failure]
        if self.is_over:
            return [to_failure("handler_failed", "The attempt was stopped", {})] if end else []
        state = self.state
        # An upload continues although there is a later checkpoint, or none might ever be stored.
        if self.saving is None or not (self.saving.is_uploading or self.saving.is_uploaded):
            self.saving = None if state is self.acknowledged else state
        if self.saving is None:
            return self.writes + ([end] if end else [])
        return self.writes + [self.saving] + ([end] if end and self.saving is state else [])

    def abandon(self, failure: Optional[Part] = None) -> None:
        """Stops the handler, and drops its values."""
        if not self.is_over:
            self.failure, self.is_over = failure, True
        self.stopped.set()
        self._wake.set()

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
        self.finish(Part("result" if "result" in end else "error", end))

    def finish(self, end: Part) -> None:
        self.end = end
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
        self._path = self._lease = ""
        self._inline_bytes_max = math.inf  # A larger value gets its own request, unless the console is too old.
        self._poll_bytes_max = POLL_BYTES_MAX  # Shrinks when polls fail, until the value at fault travels alone.
        self._renewals = 0
        self._transfers = threading.Semaphore(TRANSFERS_MAX)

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
        # Before Python 3.12, each level of JSON counts as a call, and one deep payload would make a poll unreadable.
        sys.setrecursionlimit(max(sys.getrecursionlimit(), 2 * NESTING_MAX))
        if threading.current_thread() is threading.main_thread():
            # A signal can interrupt this thread while it holds an event's lock, so another thread calls drain().
            signals: queue.SimpleQueue[int] = queue.SimpleQueue()

            def drain_on_signal() -> None:
                signals.get()
                self.drain()

            threading.Thread(target=drain_on_signal, daemon=True).start()
            for number in (signal.SIGTERM, signal.SIGINT):
                signal.signal(number, lambda number, _: signals.put(number))
        identity: Dict[str, Any] = {"host": socket.gethostname(), "pid": os.getpid(), "slots": self._slots}
        while not self._draining.is_set():
            sent = time.monotonic()
            registration = {"handlers": list(self._handlers), **identity, **self._options}
            received = self._reeve.insist("POST", "/workers", registration, self._draining)
            if received is None:
                return
            log.info("worker %s is registered", received["workerId"])
            with ThreadPoolExecutor(CALLS_MAX) as calls:
                try:
                    self._path = f"/workers/{received['workerId']}"
                    self._poll_loop(calls, self._renew(received, sent), received["leaseMs"] / 1000)
                finally:  # The lease is gone. Stop the running tasks without waiting for the polls in flight.
                    for task in self._tasks.values():
                        task.abandon()
                    self._tasks = {}

    def _renew(self, answer: Dict[str, Any], sent: float) -> float:
        """Takes over the lease of a response, and returns when it expires."""
        self._lease, self._inline_bytes_max = answer["lease"], answer.get("inlineBytesMax", math.inf)
        self._renewals += 1
        return sent + float(answer["leaseMs"]) / 1000

    def _poll_loop(self, calls: ThreadPoolExecutor, until: float, lease_seconds: float) -> None:
        """Polls until the worker has drained or its lease expires."""
        in_flight: List[Any] = []
        has_failed = False
        while time.monotonic() < until:
            self._wake.clear()
            if self._draining.is_set() and (not self._tasks or time.monotonic() > self._drain_deadline):
                calls.submit(self._reeve.call, "DELETE", self._path, {"lease": self._lease})
                return
            sent = time.monotonic()
            left = max(0.1, until - sent)
            # After a failure, a poll without values secures the lease. Chance keeps the polls with values from
            # always meeting the same dead console behind a load balancer.
            is_bare = has_failed and (left < lease_seconds / 2 or random.random() < 0.5)
            turn, carried = self._build_poll(is_bare)
            in_flight = [call for call in in_flight if not call.done()]
            # Keep the timeout short enough that the lease survives a failover to the next console.
            turn["waitMs"] = min(turn["waitMs"], round(left * 1000 / 3))
            if len(in_flight) == CALLS_MAX - 1 or has_failed:
                turn["waitMs"] = 0
            call = calls.submit(self._reeve.call, "POST", f"{self._path}/turn", turn, left / 2)
            in_flight.append(call)
            self._newest = call
            # Only the newest poll may wake the loop. Otherwise each superseded poll would trigger another.
            call.add_done_callback(lambda done: self._wake.set() if done is self._newest else None)
            # A long poll is superseded when there is news to report.
            if turn["waitMs"] > 0 and self._wake.wait(until - sent) and not call.done():
                continue
            try:
                answer = call.result(max(0.0, until - time.monotonic()))
            except Exception as error:
                if code_of(error) == "worker_gone":
                    return
                if code_of(error) is not None and is_permanent(error) and not (carried and is_refusal(error)):
                    raise
                has_failed = True
                log.info("poll failed, retrying: %r", error)
                self._isolate(carried, error)
                time.sleep(0.01 if is_refusal(error) else 0.2)
            else:
                has_failed, until = False, self._renew(answer, sent)
                self._acknowledge(carried, answer.get("unstored", []))
                self._apply_response(answer)

    def _build_poll(self, is_bare: bool) -> Tuple[Dict[str, Any], Dict[Task, List[Part]]]:
        """Builds the next poll request. Also returns the values in it, which are resent until acknowledged."""
        room, wait_ms, held_bytes, free = self._poll_bytes_max, WAIT_MS, 0, self._slots
        running: List[Dict[str, Any]] = []
        finished: List[Dict[str, Any]] = []
        carried: Dict[Task, List[Part]] = {}
        has_transfers = self._inline_bytes_max < math.inf
        for task in self._tasks.values():
            unsent = task.list_unsent()
            update: Dict[str, Any] = {"taskId": task.id, "fence": task.report["fence"]}
            is_waiting = is_finished = False
            for part in unsent:
                is_waiting = self._waits_for_store(task, part)
                is_last = part.what in ("result", "error")
                is_full = (carried and part.size > room) or (is_last and len(finished) == FINISHED_MAX)
                if is_waiting or is_bare or is_full:
                    wait_ms = min(wait_ms, 1000)
                    break
                carried.setdefault(task, []).append(part)
                room, is_finished = room - part.size, is_last
                if part.what == "stream write":
                    update.setdefault("writes", []).append(part.fields)
                else:
                    update.update(part.fields)
            if is_finished:
                finished.append(update)
                continue
            running.append({**task.report, **update})
            free -= 1
            if is_waiting and task.end is not None and has_transfers:
                running[-1]["uploading"] = True
                held_bytes += task.end.size + (task.saving.size if task.saving else 0)
                free += held_bytes <= HELD_BYTES_MAX
        turn: Dict[str, Any] = {"lease": self._lease, "running": running, "finished": finished}
        turn.update(free=max(0, free), waitMs=0 if carried else wait_ms)
        if has_transfers:
            turn["downloads"] = True
        if self._draining.is_set():
            turn.update(phase="draining", free=0, waitMs=min(1000, turn["waitMs"]))
        return turn, carried

    def _waits_for_store(self, task: Task, part: Part) -> bool:
        """Whether a poll cannot carry a value yet. Starts the upload of a large one."""
        if part.what not in ("result", "checkpoint"):
            return False
        if not (part.is_uploading or part.is_uploaded) and part.size > self._inline_bytes_max:
            part.is_uploading = True
            threading.Thread(target=self._upload, args=(task, part), daemon=True).start()
        return (part.is_uploading and not part.is_uploaded) or time.monotonic() < task.resend_at

    def _isolate(self, carried: Dict[Task, List[Part]], error: Exception) -> None:
        """After a failed poll, halves the next one, or blames the only value in it."""
        parts = [(task, part) for task, own in carried.items() for part in own]
        if len(parts) > 1 and (code_of(error) is None or is_refusal(error)):
            self._poll_bytes_max = sum(part.size for _, part in parts) // 2
        elif len(parts) == 1:
            task, part = parts[0]
            failure = part.blame(error, self._renewals)
            if failure is not None and task.is_over:  # Not even a short error gets through.
                raise error
            if failure is not None:
                task.abandon(failure)
        for task in carried:
            self._move_to_back(task)

    def _acknowledge(self, carried: Dict[Task, List[Part]], unstored: List[str]) -> None:
        """Forgets the values of an answered poll, and the tasks that it has finished."""
        if carried:
            self._poll_bytes_max = min(POLL_BYTES_MAX, self._poll_bytes_max * 5 // 4 + 1024)
        for task, parts in carried.items():
            self._move_to_back(task)
            is_finished = parts[-1].what in ("result", "error")
            if not is_finished:
                task.acknowledge_writes(sum(part.what == "stream write" for part in parts))
            if task.id in unstored:
                task.resend_at = time.monotonic() + RESEND_SECONDS
            elif is_finished and task.end is not None:
                del self._tasks[task.id]
            elif is_finished:  # The handler keeps its slot until it returns.
                task.failure = None
            elif parts[-1].what == "checkpoint":
                task.acknowledged, task.saving = parts[-1], None

    def _move_to_back(self, task: Task) -> None:
        """Lets the values of other tasks go first."""
        self._tasks[task.id] = self._tasks.pop(task.id)

    def _apply_response(self, answer: Dict[str, Any]) -> None:
        """Stops aborted tasks and starts new ones."""
        for stop in answer["stop"]:
            task = self._tasks.get(stop["taskId"])
            if task is not None and stop["why"] == "taken" and not task.is_over:
                task.abandon()
            elif task is not None:
                task.stopped.set()
        for received in answer["tasks"]:
            task = self._tasks[received["taskId"]] = Task(received, self._wake)
            threading.Thread(target=self._run_task, args=(task, received), daemon=True).start()

    def _run_task(self, task: Task, received: Dict[str, Any]) -> None:
        for field, what in (("payload", "payload"), ("saved", "checkpoint")):
            reference = received.get(f"{field}Reference")
            if reference is None:
                continue
            part = Part(what, {})
            part.size = RESULT_BYTES_MAX  # It is only known to be large.
            answer = self._transfer(task, part, "download", {"reference": reference})
            if answer is None or task.stopped.is_set():
                return task.finish(to_failure("handler_failed", "The attempt was stopped", {}))
            received[field] = answer["value"]
        task.saved = received.get("saved")
        return task.run(self._handlers[received["handler"]], received.get("payload"))

    def _upload(self, task: Task, part: Part) -> None:
        ((field, value),) = part.fields.items()
        body = {"lease": self._lease, "taskId": task.id, "fence": task.report["fence"], "of": field, "value": value}
        answer = self._transfer(task, part, "upload", body)
        if answer is None:
            return
        if "reference" in answer:
            part.fields = {f"{field}Reference": answer["reference"]}
            part.size = len(answer["reference"])
        part.is_uploaded = True
        self._wake.set()

    def _transfer(self, task: Task, part: Part, route: str, body: Dict[str, Any]) -> Any:
        """Repeats an upload or a download until it succeeds. Returns None if the attempt is over first."""
        path, text, pause = f"{self._path}/{route}", encode_json(body), 0.25
        while not task.is_over:
            try:
                with self._transfers:
                    return self._reeve.send("POST", path, text, TRANSFER_SECONDS, fail_over=False)
            except REQUEST_ERRORS as error:
                is_missing = code_of(error) == "blob_missing"
                failure = (
                    to_failure("blob_missing", str(error), {}) if is_missing else part.blame(error, self._renewals)
                )
                if failure is not None:
                    task.abandon(failure)
                    break
                log.warning("%s for task %s failed, retrying in %.1f s: %r", route, task.id, pause, error)
            time.sleep(pause)
            pause = min(5.0, pause * 2)
        return None
