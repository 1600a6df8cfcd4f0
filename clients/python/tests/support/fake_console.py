"""A server that answers requests from a script."""

from __future__ import annotations

import contextlib
import json
import socket
import ssl
import threading
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, TypeAlias


@dataclass(frozen=True)
class Received:
    method: str
    path: str
    headers: dict[str, str]
    body: Any
    client_port: int


@dataclass(frozen=True)
class Cut:
    """Sends these bytes, and closes the connection."""

    sent: bytes = b""


SILENCE = b""
Reply: TypeAlias = bytes | Cut | Callable[[Received], bytes]


def respond(status: int, body: object, content_type: str = "application/json", headers: str = "") -> bytes:
    text = json.dumps(body).encode()
    return (
        f"HTTP/1.1 {status} X\r\nContent-Type: {content_type}\r\nContent-Length: {len(text)}\r\n{headers}\r\n".encode()
        + text
    )


def problem(status: int, code: str, headers: str = "", **fields: object) -> bytes:
    return respond(status, {"code": code, "detail": code, **fields}, "application/problem+json", headers)


def accept(request: Received) -> bytes:
    """Answers a submit."""
    if request.path.endswith("/batch"):
        tasks: list[Any] = [] if request.body.get("dryRun") else request.body["tasks"]
        return respond(200, {"tasks": [{"taskId": task["id"]} for task in tasks]})
    return respond(201, {"taskId": request.path.rpartition("/")[2]})


def cut_events(*events: dict[str, Any], rest: bytes = b"") -> Cut:
    lines = b"".join(b"data: %s\n\n" % json.dumps(event).encode() for event in events)
    return Cut(b"HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\nretry: 1000\n\n" + lines + rest)


class FakeConsole:
    """Sends its replies in order, and repeats the last."""

    def __init__(self, *replies: Reply, tls: ssl.SSLContext | None = None) -> None:
        self.requests: list[Received] = []
        self._replies, self._tls = replies, tls
        self._server = socket.create_server(("127.0.0.1", 0), backlog=512)
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self._server.getsockname()[1]}"
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self) -> None:
        with contextlib.suppress(OSError):
            self._server.shutdown(socket.SHUT_RDWR)
        self._server.close()

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                sock, (_, port) = self._server.accept()
                threading.Thread(target=self._serve, args=(sock, port), daemon=True).start()

    def _serve(self, plain: socket.socket, port: int) -> None:
        with (
            contextlib.suppress(OSError),
            self._tls.wrap_socket(plain, server_side=True) if self._tls else plain as sock,
            sock.makefile("rb") as reader,
        ):
            while line := reader.readline().decode():
                fields = (field.decode().partition(":") for field in iter(reader.readline, b"\r\n"))
                headers = {name.lower(): value.strip() for name, _, value in fields}
                body = json.loads(reader.read(int(headers.get("content-length", 0))) or "null")
                method, path, _ = line.split()
                self.requests.append(request := Received(method, path, headers, body, port))
                reply = self._replies[min(len(self.requests), len(self._replies)) - 1]
                if isinstance(reply, Cut):
                    sock.sendall(reply.sent)
                    return
                sock.sendall(reply(request) if callable(reply) else reply)
