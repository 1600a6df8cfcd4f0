"""A console in memory that speaks the worker protocol, with faults that a test can inject."""

from __future__ import annotations

import contextlib
import itertools
import json
import threading
from collections.abc import Callable, Generator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

Json = dict[str, Any]

WAIT_SECONDS = 60
INLINE_BYTES_MAX = 100_000


class Refusal(Exception):
    """Raise it in `intercept`. Without a code it is a proxy's page, and with status 0 a closed connection."""

    def __init__(self, status: int, code: str | None = None, detail: str = "") -> None:
        self.status, self.code, self.detail = status, code, detail


class MemoryConsole:
    def __init__(self) -> None:
        self.requests: list[tuple[str, Json]] = []
        """The last part of the path and the body of each accepted request."""
        self.intercept: Callable[[str, Json], None] = lambda _route, _body: None
        self.finished: dict[str, Json] = {}
        self.running: dict[str, Json] = {}
        self.saves: dict[str, Any] = {}
        self.writes: dict[str, dict[int, Json]] = {}
        self.blobs: dict[str, Any] = {}
        self.output: dict[str, bytes] = {}
        self.output_id = "first"
        self.unstored: set[str] = set()
        self.lease_ms = 30_000
        self._queue: list[Json] = []
        self._stops: dict[str, str] = {}
        self._numbers = itertools.count(1)
        self._newest = 0
        self._changed = threading.Condition()
        self._server = ThreadingHTTPServer(("127.0.0.1", 0), _build_handler(self))
        self.origin = f"http://127.0.0.1:{self._server.server_port}"
        self.url = f"{self.origin}/#key=test"
        threading.Thread(target=self._server.serve_forever, args=(0.01,), daemon=True).start()

    def close(self) -> None:
        self._server.shutdown()
        self._server.server_close()

    def add(self, handler: str, payload: object = None, **fields: object) -> str:
        number = next(self._numbers)
        task = {"taskId": f"task-{number}", "fence": number, "attempt": 1, "queue": "default", "submittedAt": 0}
        with self.changing():
            self._queue.append({**task, "handler": handler, "payload": payload, **fields})
        return f"task-{number}"

    def stop(self, task_id: str, why: str) -> None:
        with self.changing():
            self._stops[task_id] = why

    def until(self, condition: Callable[[], object]) -> None:
        with self._changed:
            assert self._changed.wait_for(condition, WAIT_SECONDS), self.requests[-3:]

    def outcome(self, task_id: str) -> Json:
        self.until(lambda: task_id in self.finished)
        return self.finished[task_id]

    def run(self, handler: str, payload: object = None, **fields: object) -> Json:
        return self.outcome(self.add(handler, payload, **fields))

    def progress(self, task_id: str) -> str:
        """Waits until the task has reported progress, and returns its note."""
        self.until(lambda: "note" in self.running.get(task_id, {}))
        return self.running[task_id]["note"]

    def bodies(self, route: str) -> list[Json]:
        return [body for name, body in self.requests if name == route]

    @contextlib.contextmanager
    def changing(self) -> Generator[None]:
        with self._changed:
            try:
                yield
            finally:
                self._changed.notify_all()

    def serve(self, route: str, body: Json) -> Json:
        with self.changing():
            self.intercept(route, body)
            self.requests.append((route, body))
            lease: Json = {"lease": "0", "leaseMs": self.lease_ms, "inlineBytesMax": INLINE_BYTES_MAX}
            lease["outputId"] = self.output_id
            if route == "workers":
                return {**lease, "workerId": f"w{len(self.bodies('workers'))}"}
            if route == "upload":
                reference = f"blob-{next(self._numbers)}"
                self.blobs[reference] = body["value"]
                return {"reference": reference}
            if route == "download":
                return {"value": self.blobs[body["reference"]]}
            return {**lease, **self._turn(body)} if route == "turn" else {}

    def _turn(self, body: Json) -> Json:
        number = self._newest = next(self._numbers)
        self.running = {one["taskId"]: one for one in body["running"]}
        unstored: list[str] = []
        for one in body["running"] + body["finished"]:
            task_id = one["taskId"]
            self.writes.setdefault(task_id, {}).update({write["serial"]: write for write in one.get("writes", ())})
            if output := one.get("output"):
                known = self.output.get(task_id, b"").ljust(output["from"], b"?")
                text = output["text"].encode()
                self.output[task_id] = known[: output["from"]] + text + known[output["from"] + len(text) :]
            if task_id in self.unstored and ("save" in one or "result" in one):
                unstored.append(task_id)
                continue
            if "save" in one or "saveReference" in one:
                self.saves[task_id] = one["save"] if "save" in one else self.blobs[one["saveReference"]]
            if one in body["finished"]:
                self.finished[task_id] = one
                self._stops[task_id] = "taken"
        self._changed.notify_all()
        # As in a real console, the lease shows which response the worker has used.
        used, _, known = body["lease"].partition(" ")
        self._queue = [task for task in self._queue if int(used) not in task.get("sentIn", ())]

        def list_stops() -> list[Json]:
            return [{"taskId": one, "why": self._stops[one]} for one in self.running if one in self._stops]

        def has_news() -> object:
            is_new_stop = any(json.dumps(stop) not in known for stop in list_stops())
            return self._newest != number or (self._queue and body["free"]) or is_new_stop

        # Short, so that progress is reported soon.
        self._changed.wait_for(has_news, min(body["waitMs"] / 1000, 0.05))
        tasks = self._queue[: body["free"]] if self._newest == number else []
        for task in tasks:
            task.setdefault("sentIn", []).append(number)
        stops = list_stops()
        return {"lease": f"{number} {json.dumps(stops)}", "tasks": tasks, "stop": stops, "unstored": unstored}


def _build_handler(console: MemoryConsole) -> type[BaseHTTPRequestHandler]:
    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        disable_nagle_algorithm = True

        def do_POST(self) -> None:
            body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            route = "leave" if self.command == "DELETE" else self.path.rpartition("/")[2]
            try:
                self._respond(200, "application/json", console.serve(route, body))
            except Refusal as refusal:
                if refusal.status == 0:
                    self.close_connection = True
                elif refusal.code is None:
                    self._respond(refusal.status, "text/html", "A page")
                else:
                    self._respond(
                        refusal.status, "application/problem+json", {"code": refusal.code, "detail": refusal.detail}
                    )

        do_DELETE = do_POST

        def log_message(self, format: str, *args: Any) -> None:
            pass

        def _respond(self, status: int, kind: str, value: object) -> None:
            text = json.dumps(value).encode()
            head = f"HTTP/1.1 {status} X\r\nContent-Type: {kind}\r\nContent-Length: {len(text)}\r\n\r\n"
            with contextlib.suppress(OSError):
                self.wfile.write(head.encode() + text)

    return Handler
