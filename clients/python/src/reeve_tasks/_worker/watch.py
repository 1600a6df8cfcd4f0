"""`--watch`: runs the worker in a child process, and replaces that when a file that it has imported changes."""

from __future__ import annotations

import contextlib
import importlib.util
import json
import os
import site
import socket
import subprocess
import sys
import sysconfig
import threading
import time
import traceback
from collections.abc import Callable, Sequence

from .._running.task_log import log
from .shutdown import handle_signals

CHANNEL = "REEVE_WATCH_CHANNEL"
"""The variable with the descriptor through which a worker reports that it has loaded, and sees its watcher end."""
POLL_SECONDS = 0.2


class Watcher:
    def __init__(self, arguments: Sequence[str]) -> None:
        self._command = [sys.executable, "-m", "reeve_tasks", *arguments]
        self._versions: dict[str, int | None] = {}
        self._workers: dict[subprocess.Popen[bytes], socket.socket] = {}
        self._is_stopping = False

    def run(self) -> int:
        """Returns the exit code of the worker, when that ends by itself or after a signal."""
        with handle_signals(self._stop):
            current, _ = self._start()
            while current.poll() is None:
                time.sleep(POLL_SECONDS)
                for worker in [one for one in self._workers if one.poll() is not None]:
                    self._workers.pop(worker).close()
                if not self._is_stopping and self._take_changes():
                    current = self._replace(current)
            for worker in list(self._workers):
                worker.wait()
        return abs(current.returncode)

    def _replace(self, current: subprocess.Popen[bytes]) -> subprocess.Popen[bytes]:
        successor, has_loaded = self._start()
        if not has_loaded:
            log.error("cannot load the changed handlers; the old code keeps running")
        if not has_loaded or self._is_stopping:
            return current
        current.terminate()
        log.info("reloaded the handlers; running tasks finish on the old code")
        return successor

    def _start(self) -> tuple[subprocess.Popen[bytes], bool]:
        ours, theirs = socket.socketpair()
        started_ns, environment = time.time_ns(), {**os.environ, CHANNEL: str(theirs.fileno())}
        with theirs:
            # In a session of its own, so that Ctrl-C reaches it once, through this process.
            worker = subprocess.Popen(
                self._command, env=environment, pass_fds=[theirs.fileno()], start_new_session=True
            )
        self._workers[worker] = ours
        if self._is_stopping:
            worker.terminate()
        with ours.makefile("rb") as reader:
            has_loaded, paths = json.loads(reader.readline() or "[false, []]")
        for path in paths:
            version = _read_version(path)
            # A file that was saved during the import may have been read before that.
            self._versions[path] = None if version and started_ns <= version <= time.time_ns() else version
        return worker, has_loaded

    def _take_changes(self) -> bool:
        changed = {path: now for path, known in self._versions.items() if (now := _read_version(path)) != known}
        self._versions.update(changed)
        for path in changed:
            # Python would reuse the bytecode after an edit within the same second that keeps the size.
            with contextlib.suppress(OSError):
                os.remove(importlib.util.cache_from_source(path))
        return bool(changed)

    def _stop(self) -> None:
        self._is_stopping = True
        for worker in list(self._workers):
            worker.terminate()


def report_load(descriptor: int, *, on_orphaned: Callable[[], object] | None, error: BaseException | None) -> None:
    """Tells the watcher whether the handlers have loaded, and from which of the application's files."""
    paths = [getattr(module, "__dict__", {}).get("__file__") for module in list(sys.modules.values())]
    if error is not None:
        paths += [
            getattr(error, "filename", None),
            *(one.filename for one in traceback.extract_tb(error.__traceback__)),
        ]
    libraries = (sysconfig.get_path("stdlib"), *site.getsitepackages(), site.getusersitepackages())
    own = {path for path in paths if isinstance(path, str) and path.endswith(".py") and not path.startswith(libraries)}
    os.set_inheritable(descriptor, False)
    channel = socket.socket(fileno=descriptor)
    channel.sendall(f"{json.dumps([error is None, sorted(own)])}\n".encode())

    def await_end() -> None:
        with channel:
            channel.recv(1)
        if on_orphaned is not None:
            on_orphaned()

    threading.Thread(target=await_end, name="reeve-watcher", daemon=True).start()


def _read_version(path: str) -> int | None:
    try:
        return os.stat(path).st_mtime_ns
    except OSError:
        return None
