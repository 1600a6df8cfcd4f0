"""A real cluster, whose processes run the bundle."""

from __future__ import annotations

import contextlib
import http.client
import json
import os
import signal
import socket
import ssl
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import TypeVar

from reeve_tasks import Reeve, ReeveError

T = TypeVar("T")

ROOT = Path(__file__).resolve().parents[4]
REEVE = ("node", str(ROOT / "bin/reeve.js"))
RIGHTS = "read,payloads,submit,commands,operate,work,admin"
WAIT_SECONDS = 60


def eventually(read: Callable[[], T | None], what: str) -> T:
    """Polls until `read` returns a true value, and returns it."""
    deadline = time.monotonic() + WAIT_SECONDS
    while not (value := read()):
        assert time.monotonic() < deadline, f"timed out waiting until {what}"
        time.sleep(0.02)
    return value


def find_free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as server:
        return server.getsockname()[1]


class Console:
    """A console process that can be killed, and started again on the same port."""

    scheme = "http"

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self.port = find_free_port()
        self.origin = f"{self.scheme}://127.0.0.1:{self.port}"
        self._spawn()

    @property
    def url(self) -> str:
        return f"{self.origin}/#key={self._cluster.key}"

    def connect(self) -> http.client.HTTPConnection:
        return http.client.HTTPConnection("127.0.0.1", self.port, timeout=WAIT_SECONDS)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def restart(self) -> None:
        self.kill()
        self._spawn()
        self.wait_until_ready()

    def wait_until_ready(self) -> None:
        eventually(self._is_ready, "the console is ready")

    def _spawn(self) -> None:
        self.process = self._cluster.spawn(*REEVE, "console", "--port", str(self.port), "--shared-key")

    def _is_ready(self) -> bool:
        assert self.process.poll() is None, f"the console has exited; see {self._cluster.log}"
        connection = self.connect()
        try:
            connection.request("GET", "/api/v1/schedules", headers={"Authorization": f"Bearer {self._cluster.key}"})
            return connection.getresponse().status == 200
        except OSError:
            return False
        finally:
            connection.close()


class SecureConsole(Console):
    """The console of `reeve serve`, with a certificate from `reeve init`."""

    scheme = "https"

    def connect(self) -> http.client.HTTPConnection:
        context = ssl.create_default_context(cafile=self._cluster.authority)
        return http.client.HTTPSConnection("127.0.0.1", self.port, timeout=WAIT_SECONDS, context=context)

    def _spawn(self) -> None:
        cluster = self._cluster
        cluster.cli("init", str(cluster.authority.parent), "--hosts", "127.0.0.1")
        settings = {
            **dict.fromkeys(("coordinator", "master", "history"), False),
            "connect": cluster.connect,
            "console": {"sharedKey": True},
            "http": {"port": self.port, "cert": str(cluster.authority.parent / "127.0.0.1/tls.pem")},
        }
        (cluster.directory / "console.json").write_text(json.dumps(settings))
        self.process = cluster.spawn(*REEVE, "serve", "--config", "console.json")


class Cluster:
    """A coordinator, a master and a console, without workers. Tests share it, so each uses its own queue."""

    key: str
    """An API key with all rights."""
    console: Console
    """Shared, and behind TLS. A test that kills a console starts its own."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.log = directory / "cluster.log"
        self.authority = directory / "init/ca.pem"
        self.connect = ""
        self._processes: list[subprocess.Popen[bytes]] = []
        self._history: subprocess.Popen[bytes] | None = None

    @property
    def url(self) -> str:
        """The value of REEVE_CONSOLE."""
        return self.console.url

    def start(self) -> None:
        options = ("--port", "0", "--masters", "1", "--workers", "0", "--no-console", "--no-history", "--json")
        up = self.spawn(*REEVE, "up", "--data-dir", str(self.directory / "data"), *options, stdout=subprocess.PIPE)
        assert up.stdout is not None
        line = up.stdout.readline()
        assert line, f"reeve up has failed: {self.log.read_text()}"
        self.connect = json.loads(line)["connect"]
        self.console = SecureConsole(self)
        self.key = self.create_key("tests", RIGHTS)
        self.console.wait_until_ready()

    def stop(self) -> None:
        for process in reversed(self._processes):
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
            if process.stdout is not None:
                process.stdout.close()

    def spawn(
        self, *argv: str, env: dict[str, str] | None = None, stdout: int | None = None
    ) -> subprocess.Popen[bytes]:
        """Starts a process that ends with the cluster at the latest. Its output goes to `log`."""
        # To a `reeve` command, the variable would mean TLS to the coordinator.
        trust = {"REEVE_TLS_CA": str(self.authority)} if argv[0] == sys.executable else {}
        with self.log.open("ab") as log:
            process = subprocess.Popen(
                argv,
                cwd=self.directory,
                env={**self._environment, **trust, **(env or {})},
                stdin=subprocess.DEVNULL,
                stdout=log if stdout is None else stdout,
                stderr=log,
                start_new_session=True,
            )
        self._processes.append(process)
        return process

    def cli(self, *words: str) -> str:
        """Runs a `reeve` command, and returns its standard output."""
        argv = [*REEVE, *words]
        done = subprocess.run(argv, env=self._environment, capture_output=True, text=True, timeout=WAIT_SECONDS)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def create_key(self, name: str, rights: str) -> str:
        return self.cli("token", "create", name, "--may", rights).strip()

    def start_console(self) -> Console:
        console = Console(self)
        console.wait_until_ready()
        return console

    def start_history(self) -> None:
        """Starts the history process unless it runs, and waits until the console accepts large values."""
        self._history = self._history or self.spawn(*REEVE, "history", "--port", "0", "--data-dir", "history")

        def submit_large() -> bool:
            with contextlib.suppress(ReeveError):
                return bool(Reeve(self.url).submit("idle", "x" * 300_000, queue="idle"))
            return False

        eventually(submit_large, "large values are accepted")

    def start_node_worker(self, handlers: Path, queue: str) -> subprocess.Popen[bytes]:
        """Runs a module of the repository, which can import `reeve/handlers`."""
        return self.spawn(*REEVE, "worker", "--handlers", str(handlers), "--queues", queue, "--concurrency", "20")

    @property
    def _environment(self) -> dict[str, str]:
        own = {name: value for name, value in os.environ.items() if not name.startswith("REEVE_")}
        return {**own, "REEVE_CONNECT": self.connect} if self.connect else own
