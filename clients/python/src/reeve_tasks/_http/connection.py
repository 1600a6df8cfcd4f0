"""HTTP/1.1 on one connection, with or without TLS. The standard library has no such client for asyncio."""

from __future__ import annotations

import re
import socket
import ssl
from collections.abc import Callable
from typing import TypeVar

from .deadline import Deadline
from .io import RECEIVE_BYTES, Io
from .target import Console

T = TypeVar("T")

SILENCE_SECONDS = 10.0
"""A console that is silent for this long counts as down, so that the deadline leaves time for another."""
SEND_BYTES = 64 * 1024
HEAD_BYTES_MAX = 64 * 1024


class Connection:
    """Every method raises `OSError` if the connection fails, goes silent or does not speak HTTP."""

    def __init__(self, io: Io, sock: socket.socket) -> None:
        self._io, self._socket = io, sock
        self._tls: ssl.SSLObject | None = None
        self._buffer = bytearray()
        self._left: int | None = 0
        """The unread bytes of the body or of its current chunk. None if the body ends with the connection."""
        self._has_chunks = self._is_kept = False
        self.deadline = Deadline()
        self.silence = SILENCE_SECONDS
        self.status = 0
        self.headers: dict[str, str] = {}

    @classmethod
    async def open(cls, io: Io, console: Console, tls: ssl.SSLContext | None, deadline: Deadline) -> Connection:
        addresses = await io.resolve(console.host, console.port, deadline.limit(SILENCE_SECONDS))
        failure = OSError("the host has no address")
        for family, kind, protocol, _, address in addresses:
            connection = None
            try:
                sock = socket.socket(family, kind, protocol)
                connection = cls(io, sock)
                connection.deadline = deadline
                sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                await io.connect(sock, address, deadline.limit(SILENCE_SECONDS / min(len(addresses), 3)))
                if tls is not None and console.is_secure:
                    await connection._start_tls(tls, console.host)
                return connection
            except BaseException as error:
                if connection is not None:
                    connection.close()
                if isinstance(error, ssl.SSLError) or not isinstance(error, OSError):
                    raise
                failure = error
        raise failure

    @property
    def is_reusable(self) -> bool:
        return self._is_kept and self._left == 0 and not self._has_chunks and not self._buffer

    def is_stale(self) -> bool:
        """Whether the server has closed an idle connection."""
        self._socket.setblocking(False)
        try:
            self._socket.recv(1, socket.MSG_PEEK)
        except OSError as error:
            return not isinstance(error, BlockingIOError)
        return True

    def close(self) -> None:
        """Sends nothing, so a forked process can close its copy."""
        self._is_kept = False
        self._socket.close()

    def __del__(self) -> None:
        self._socket.close()

    async def send(self, message: bytes) -> None:
        self._is_kept, self.status = False, 0
        view = memoryview(message)
        # Send in blocks, so that the timeout applies to each and a slow link is not mistaken for a silent one.
        for start in range(0, len(view), SEND_BYTES):
            block = view[start : start + SEND_BYTES]
            if self._tls is not None:
                self._tls.write(block)
                block = self._outgoing.read()
            await self._io.send(self._socket, block, self.deadline.limit(self.silence))

    async def read_head(self) -> None:
        """Sets `status` and `headers`."""
        while self.status < 200:
            first, *lines = (await self._read_until(b"\r\n\r\n")).split("\r\n")
            match = re.match(r"HTTP/1\.([01]) ([0-9]{3})", first)
            if match is None:
                raise ConnectionError("the response is not HTTP")
            fields = (line.partition(":") for line in lines)
            self.status, self.headers = int(match[2]), {name.lower(): value.strip() for name, _, value in fields}
            self._is_kept = match[1] == "1" and "close" not in self.headers.get("connection", "").lower()
        self._has_chunks, self._left = False, 0
        if self.status in (204, 304):
            return
        if "chunked" in self.headers.get("transfer-encoding", "").lower():
            self._has_chunks = True
        else:
            length = self.headers.get("content-length")
            self._left = None if length is None else _parse_length(length, 10)

    async def read(self) -> bytes:
        """Returns the next part of the body, or nothing at its end."""
        if self._has_chunks and self._left == 0:
            # The line break that ends the previous chunk comes first.
            line = await self._read_until(b"\r\n") or await self._read_until(b"\r\n")
            self._left = _parse_length(line.partition(";")[0], 16)
            if self._left == 0:
                while await self._read_until(b"\r\n"):
                    pass
                self._has_chunks = False
        if self._left == 0:
            return b""
        if not self._buffer and not await self._fill() and self._left is not None:
            raise ConnectionError("the response is incomplete")
        part = bytes(self._buffer[: self._left])
        del self._buffer[: len(part)]
        if self._left is not None:
            self._left -= len(part)
        return part

    async def read_all(self, bytes_max: int) -> bytes:
        """Returns the body, or about its first `bytes_max` bytes."""
        body = bytearray()
        while len(body) <= bytes_max and (part := await self.read()):
            body += part
        return bytes(body)

    async def _read_until(self, separator: bytes) -> str:
        while (end := self._buffer.find(separator)) < 0:
            if len(self._buffer) > HEAD_BYTES_MAX:
                raise ConnectionError("the response is not HTTP")
            if not await self._fill():
                raise ConnectionError("the connection was closed")
        text = self._buffer[:end].decode("latin-1")
        del self._buffer[: end + len(separator)]
        return text

    async def _fill(self) -> bool:
        tls = self._tls
        if tls is None:
            data = await self._receive()
        else:
            try:
                data = await self._drive_tls(lambda: tls.read(RECEIVE_BYTES))
            except (ssl.SSLEOFError, ssl.SSLZeroReturnError):
                data = b""
        self._buffer += data
        return bool(data)

    async def _receive(self) -> bytes:
        return await self._io.receive(self._socket, self.deadline.limit(self.silence))

    async def _start_tls(self, context: ssl.SSLContext, host: str) -> None:
        self._incoming, self._outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self._tls = context.wrap_bio(self._incoming, self._outgoing, server_hostname=host)
        await self._drive_tls(self._tls.do_handshake)

    async def _drive_tls(self, operation: Callable[[], T]) -> T:
        """Exchanges records until the operation completes. Records that are left over go out with the next send."""
        while True:
            try:
                return operation()
            except ssl.SSLWantReadError:
                pass
            if self._outgoing.pending:
                await self._io.send(self._socket, self._outgoing.read(), self.deadline.limit(self.silence))
            if data := await self._receive():
                self._incoming.write(data)
            else:
                self._incoming.write_eof()


def _parse_length(text: str, base: int) -> int:
    if not re.fullmatch("[0-9]{1,15}" if base == 10 else "[0-9a-fA-F]{1,15}", text.strip()):
        raise ConnectionError("the response has an invalid length")
    return int(text, base)
