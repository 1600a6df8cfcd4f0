"""The main module of a child process. It runs one attempt at a time."""

from __future__ import annotations

import contextlib
import contextvars
import fcntl
import os
import queue
import signal
import sys
import threading
import traceback
from collections.abc import Callable
from typing import Any, cast

from .._running.link import Link
from .._running.run import Run
from . import discovery
from .local_executor import LocalExecutor, allow_deep_values
from .pipe import Pipe, Remote
from .worker_log import configure_logging

_SIGNALS = (signal.SIGTERM, signal.SIGINT)


def main(descriptor: int, lifeline: int) -> None:
    _die_with_parent(lifeline)
    os.set_inheritable(descriptor, False)
    pipe = Pipe(descriptor)
    _leave_signals_to_parent()
    os.register_at_fork(after_in_child=lambda: _detach_fork(pipe))
    with contextlib.suppress(OSError), open("/proc/self/oom_score_adj", "w") as score:
        score.write("500")  # When memory runs out, Linux should kill a handler and not the parent.
    message = pipe.receive()
    if message is None:
        return
    sources, arguments, level = message[2]
    sys.argv = arguments
    discovery.is_child_process = True
    try:
        handlers, hooks = discovery.load_sources(sources)
    except BaseException:
        pipe.send(0, "refuse", traceback.format_exc())
        return
    allow_deep_values()
    configure_logging(level)
    jobs = queue.SimpleQueue[Callable[[], object] | None]()
    executor = LocalExecutor(handlers, hooks=hooks, start_job=jobs.put)
    threading.Thread(target=_serve, args=(pipe, executor, jobs), name="reeve-pipe", daemon=True).start()
    pipe.send(0, "ready")
    # On the main thread, which some libraries require.
    while (job := jobs.get()) is not None:
        contextvars.Context().run(job)


def _serve(pipe: Pipe, executor: LocalExecutor, jobs: queue.SimpleQueue[Any]) -> None:
    current: tuple[int, Run] | None = None
    try:
        while (message := pipe.receive()) is not None:
            number, method, arguments = message
            if method == "exit":
                jobs.put(None)
            elif method == "run":
                current = number, executor.start(arguments[0], cast(Link, Remote(pipe.send, number)))
            elif current is not None and current[0] == number:
                getattr(current[1], method)(*arguments)
    except BaseException:
        traceback.print_exc()
    os.killpg(0, signal.SIGKILL)


def _die_with_parent(lifeline: int) -> None:
    """On Linux, the kernel kills this process group when the parent's end closes, even while native code holds the GIL.

    Elsewhere, `_serve` does so when it reads the end of the pipe.
    """
    os.set_inheritable(lifeline, False)
    set_signal: int | None = getattr(fcntl, "F_SETSIG", None)
    if set_signal is None:
        return
    with contextlib.suppress(OSError):
        fcntl.fcntl(lifeline, set_signal, signal.SIGKILL)
        fcntl.fcntl(lifeline, fcntl.F_SETOWN, -os.getpid())
        fcntl.fcntl(lifeline, fcntl.F_SETFL, os.O_ASYNC)


def _leave_signals_to_parent() -> None:
    """A service manager may signal all processes at once. Not SIG_IGN, which a handler's subprocesses would inherit."""
    for number in _SIGNALS:
        signal.signal(number, lambda _number, _frame: None)
    # The parent blocks these signals at the start, so that none arrives before the handlers above are installed.
    signal.pthread_sigmask(signal.SIG_UNBLOCK, _SIGNALS)


def _detach_fork(pipe: Pipe) -> None:
    """A process that a handler forks must not hide the end of this one, and has to obey `terminate()`."""
    pipe.close()
    for number in _SIGNALS:
        signal.signal(number, signal.SIG_DFL)
