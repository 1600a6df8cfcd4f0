"""Runs each attempt in a child process that has no other attempt, so that it can be killed, or crash, alone."""

from __future__ import annotations

import contextlib
import json
import logging
import math
import os
import queue
import signal
import socket
import subprocess
import sys
import threading
import time
from collections import deque
from collections.abc import Callable, Mapping
from typing import Any

from .._definitions import Handler
from .._errors import ReeveError
from .._running.link import Json, Link, Outcome, StopReason
from .._running.outcome import to_failure, to_stopped
from .._running.task_log import log
from .discovery import Sources
from .pipe import Pipe
from .watchdog import Watchdog

KILL_SECONDS = 1.0
"""How long a stopped handler has to return."""
EXIT_SECONDS = 2.0
SPARE_SECONDS = 60.0
"""How long a process that was started for a lent slot is kept."""
RESTART_SECONDS, RESTART_SECONDS_MAX = 0.5, 30.0
"""The pause after a process has failed to load the handlers."""

_BOOT = (
    "import json, sys; sys.path[:] = json.loads(sys.argv[3]); "
    "from reeve_tasks._worker.child import main; main(int(sys.argv[1]), int(sys.argv[2]))"
)


class Job:
    """An attempt in a child process. It is a `Control`."""

    can_kill = True

    def __init__(self, number: int, task: Json, link: Link, *, ends_as_taken: bool) -> None:
        self.number, self.link = number, link
        self.ends_as_taken = ends_as_taken
        """Whether `taken` is its normal end, as for a durable attempt while the lease holds."""
        self.child: Child | None = None
        self.stop_reason: StopReason | None = None
        self.outbox = queue.SimpleQueue[tuple[Any, ...] | None]()
        """Bounded by what the handler has asked for."""
        self.outbox.put(("run", task))

    def stop(self, reason: StopReason) -> None:
        self.stop_reason = reason
        self.outbox.put(("stop", reason))
        timer = threading.Timer(KILL_SECONDS, lambda: self.child and self.child.kill(self))
        timer.daemon = True
        timer.start()

    def kill(self) -> None:
        self.stop_reason = self.stop_reason or "failed"
        if self.child is not None:
            self.child.kill(self)

    def acknowledge(self, saves: int, writes: int) -> None:
        self.outbox.put(("acknowledge", saves, writes))

    def deliver(self, message: Json) -> None:
        self.outbox.put(("deliver", message))

    def close(self) -> None:
        self.outbox.put(("close",))


class Child:
    """One process, with a thread that reads from it and one that writes: a process that holds the GIL does not read."""

    def __init__(self, pool: ProcessExecutor, setup: tuple[Any, ...]) -> None:
        self.job: Job | None = None
        self.is_ready = False
        self.idle_since = 0.0
        self.refusal = ""
        self.ended = threading.Event()
        self._pool, self._setup = pool, setup
        self._process: subprocess.Popen[bytes] | None = None
        self._is_killed = False
        self._lock = threading.Lock()
        self._jobs = queue.SimpleQueue[Job | None]()
        threading.Thread(target=self._live, name="reeve-child", daemon=True).start()

    def assign(self, job: Job) -> None:
        self.job, job.child = job, self
        self._jobs.put(job)

    def retire(self, seconds: float = EXIT_SECONDS) -> None:
        """Lets an idle process run its exit handlers."""
        self._jobs.put(None)
        timer = threading.Timer(seconds, self.kill)
        timer.daemon = True
        timer.start()

    def kill(self, job: Job | None = None) -> None:
        """Kills the process and those that its handlers have started. With a job, only while that one runs."""
        with self._lock:
            if job is not None and job is not self.job:
                return
            self._is_killed = True
            if self._process is not None:
                with contextlib.suppress(ProcessLookupError, PermissionError):
                    os.killpg(self._process.pid, signal.SIGKILL)

    def _live(self) -> None:
        try:
            exit_code = self._supervise()
        except (OSError, RuntimeError) as error:
            self.refusal, exit_code = str(error), 1
        self._pool.on_exit(self, _describe_exit(exit_code))
        self._jobs.put(None)
        self.ended.set()

    def _supervise(self) -> int:
        signal.pthread_sigmask(signal.SIG_BLOCK, (signal.SIGTERM, signal.SIGINT))
        with contextlib.ExitStack() as stack:
            own, other = (stack.enter_context(end) for end in socket.socketpair())
            reading, writing = os.pipe()
            stack.callback(os.close, writing)
            with other, open(reading, "rb"):
                descriptors = (other.fileno(), reading)
                path = json.dumps([str(one) for one in sys.path])
                command = [sys.executable, "-u", "-c", _BOOT, *map(str, descriptors), path]
                process = subprocess.Popen(
                    command, stdin=subprocess.DEVNULL, pass_fds=descriptors, start_new_session=True
                )
            self._process = process
            self._pool.watchdog.add(process.pid)
            try:
                own.setblocking(True)
                if not self._is_killed:
                    self._talk(own)
            finally:
                self._pool.watchdog.remove(process.pid)
                # Its exit code is already set if it has closed the pipe by exiting.
                with contextlib.suppress(subprocess.TimeoutExpired):
                    process.wait(0 if self._is_killed else 0.2)
                self.kill()
                with self._lock:
                    self._process = None
            return process.wait()

    def _talk(self, own: socket.socket) -> None:
        threading.Thread(target=self._write, args=(Pipe(os.dup(own.fileno())),), daemon=True).start()
        with contextlib.closing(Pipe(os.dup(own.fileno()))) as pipe:
            while (message := pipe.receive()) is not None:
                number, method, arguments = message
                job = self.job
                if method == "ready":
                    self._pool.on_idle(self)
                elif method == "refuse":
                    self.refusal = arguments[0]
                elif job is not None and job.number == number and method == "finish":
                    self._finish(job, arguments[0])
                elif job is not None and job.number == number:
                    getattr(job.link, method)(*arguments)

    def _finish(self, job: Job, outcome: Outcome) -> None:
        with self._lock:
            self.job, is_killed = None, self._is_killed
        job.outbox.put(None)
        # A cancelled coroutine may leave a thread or a subprocess behind.
        if is_killed or not (job.stop_reason is None or (job.stop_reason == "taken" and job.ends_as_taken)):
            self.retire(KILL_SECONDS)
        else:  # First, so that the poll with the outcome also offers the slot.
            self._pool.on_idle(self)
        job.link.finish(outcome)

    def _write(self, pipe: Pipe) -> None:
        with contextlib.closing(pipe), contextlib.suppress(OSError):
            pipe.send(0, "setup", *self._setup)
            while (job := self._jobs.get()) is not None:
                while (message := job.outbox.get()) is not None:
                    pipe.send(job.number, *message)
            pipe.send(0, "exit")


class ProcessExecutor:
    """Keeps a process for each slot. An attempt that waits for another task keeps its process, but lends its slot."""

    def __init__(
        self, sources: Sources, handlers: Mapping[str, Handler[Any, Any]], *, size: int, wake: Callable[[], None]
    ) -> None:
        self.watchdog = Watchdog()
        self._handlers = handlers
        self.blocked_max = max(32, 4 * size)
        self._setup = (sources, list(sys.argv), logging.root.level)
        self._size, self._wake = size, wake
        self._lock = threading.RLock()
        self._children: set[Child] = set()
        self._starting: set[Child] = set()
        self._idle: list[Child] = []
        self._waiting = deque[Job]()
        """Jobs whose process has ended between the poll that offered it and the response."""
        self._jobs = 0
        self._restart_at, self._restart_pause = 0.0, RESTART_SECONDS
        self._start_error = ""
        self._is_open, self._is_closed = False, False

    def open(self, is_cancelled: Callable[[float], bool]) -> None:
        """Waits until all processes have loaded the handlers. `is_cancelled` waits for at most so many seconds."""
        self.offer(self._size, 0)
        while self._starting and not self._start_error and not is_cancelled(0.02):
            pass
        if self._start_error:
            raise ReeveError("worker_options_invalid", f"A child process cannot load the handlers: {self._start_error}")
        self._is_open = True

    def offer(self, free: int, promised: int) -> int:
        with self._lock:
            promised += len(self._waiting)
            long_ago = time.monotonic() - SPARE_SECONDS
            while len(self._idle) > max(self._size, free + promised) and self._idle[0].idle_since < long_ago:
                self._idle.pop(0).retire()
            if time.monotonic() >= self._restart_at and not self._is_closed:
                for _ in range(free + promised - len(self._idle) - len(self._starting)):
                    child = Child(self, self._setup)
                    self._children.add(child)
                    self._starting.add(child)
            return max(0, min(free, len(self._idle) - promised))

    def start(self, task: Json, link: Link) -> Job:
        with self._lock:
            self._jobs += 1
            handler = self._handlers.get(task["handler"]) or self._handlers["*"]
            job = Job(self._jobs, task, link, ends_as_taken=handler.is_durable)
            if self._idle:
                self._idle.pop().assign(job)
            else:
                self._waiting.append(job)
                self.offer(0, 0)
            return job

    def hold_until(self, deadline: float) -> None:
        self.watchdog.set_deadline(deadline + KILL_SECONDS)

    def end_lease(self) -> None:
        self.watchdog.set_deadline(math.inf)
        with self._lock:
            for child in self._children:
                if (job := child.job) is not None:
                    job.ends_as_taken = False

    def close(self) -> None:
        with self._lock:
            self._is_closed = True
            children, idle, self._idle = list(self._children), self._idle, []
        for child in children:
            if child in idle:
                child.retire()
            else:
                child.kill()
        end = time.monotonic() + EXIT_SECONDS + 1
        for child in children:
            child.ended.wait(max(0, end - time.monotonic()))
        self.watchdog.close()

    def on_idle(self, child: Child) -> None:
        with self._lock:
            is_new, child.is_ready = not child.is_ready, True
            if is_new:
                self._starting.discard(child)
                self._restart_pause = RESTART_SECONDS
            while self._waiting and self._waiting[0].stop_reason:
                self._waiting.popleft().link.finish(to_stopped())
            if self._waiting:
                child.assign(self._waiting.popleft())
            else:
                child.idle_since = time.monotonic()
                self._idle.append(child)
        if is_new:
            self._wake()

    def on_exit(self, child: Child, how: str) -> None:
        with self._lock:
            if not child.is_ready and not self._is_closed:
                self._start_error = child.refusal.strip() or f"it {how}"
                if self._is_open:
                    log.error("a child process cannot load the handlers, retrying: %s", self._start_error)
                self._restart_at = time.monotonic() + self._restart_pause
                self._restart_pause = min(RESTART_SECONDS_MAX, self._restart_pause * 2)
            self._children.discard(child)
            self._starting.discard(child)
            if child in self._idle:
                self._idle.remove(child)
            job, child.job = child.job, None
        if job is not None:
            job.outbox.put(None)
            if job.stop_reason is None and not self._is_closed:
                log.warning("the process of a handler %s", how)
            job.link.finish(to_failure("handler_exited", f"The handler's process {how}"))
        self._wake()


def _describe_exit(code: int) -> str:
    if code >= 0:
        return f"exited with code {code}"
    name = next((one.name for one in signal.Signals if one == -code), f"signal {-code}")
    return f"was killed by {name}" + (", perhaps because memory ran out" if -code == signal.SIGKILL else "")
