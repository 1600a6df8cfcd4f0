"""The two ways to wait: by blocking the thread, and through asyncio."""

from __future__ import annotations

import asyncio
import contextlib
import socket
import time
from collections.abc import Awaitable, Coroutine
from typing import Any, Protocol, TypeVar

T = TypeVar("T")

RECEIVE_BYTES = 64 * 1024


class Io(Protocol):
    """Each operation raises `OSError`, which includes `TimeoutError`."""

    async def resolve(self, host: str, port: int, seconds: float) -> list[Any]: ...
    async def connect(self, sock: socket.socket, address: Any, seconds: float) -> None: ...
    async def send(self, sock: socket.socket, data: bytes | memoryview, seconds: float) -> None: ...
    async def receive(self, sock: socket.socket, seconds: float) -> bytes: ...
    async def sleep(self, seconds: float) -> None: ...


class BlockingIo:
    """Its coroutines never suspend, so `run_blocking` runs them without an event loop."""

    async def resolve(self, host: str, port: int, seconds: float) -> list[Any]:
        return socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)

    async def connect(self, sock: socket.socket, address: Any, seconds: float) -> None:
        sock.settimeout(seconds)
        sock.connect(address)

    async def send(self, sock: socket.socket, data: bytes | memoryview, seconds: float) -> None:
        sock.settimeout(seconds)
        sock.sendall(data)

    async def receive(self, sock: socket.socket, seconds: float) -> bytes:
        sock.settimeout(seconds)
        return sock.recv(RECEIVE_BYTES)

    async def sleep(self, seconds: float) -> None:
        time.sleep(seconds)  # noqa: ASYNC251


def run_blocking(coroutine: Coroutine[Any, Any, T]) -> T:
    """Runs a coroutine that waits only through `BlockingIo`."""
    try:
        coroutine.send(None)
    except StopIteration as stop:
        return stop.value
    coroutine.close()
    raise AssertionError("A blocking operation has suspended.")


class AsyncIo:
    """Uses plain sockets instead of asyncio's streams, which only their own event loop can close."""

    async def resolve(self, host: str, port: int, seconds: float) -> list[Any]:
        return await wait_for(asyncio.get_running_loop().getaddrinfo(host, port, type=socket.SOCK_STREAM), seconds)

    async def connect(self, sock: socket.socket, address: Any, seconds: float) -> None:
        sock.setblocking(False)
        await wait_for(asyncio.get_running_loop().sock_connect(sock, address), seconds)

    async def send(self, sock: socket.socket, data: bytes | memoryview, seconds: float) -> None:
        await _limit(asyncio.get_running_loop().sock_sendall(sock, data), sock, seconds)

    async def receive(self, sock: socket.socket, seconds: float) -> bytes:
        return await _limit(asyncio.get_running_loop().sock_recv(sock, RECEIVE_BYTES), sock, seconds)

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)


async def wait_for(operation: Awaitable[T], seconds: float | None) -> T:
    """Before Python 3.12, `asyncio.wait_for` swallows a cancellation that arrives together with the result."""
    task = asyncio.ensure_future(operation)
    try:
        done, _ = await asyncio.wait([task], timeout=seconds)
    finally:
        # The operation must let go of its socket before the caller closes it.
        if task.cancel():
            await asyncio.wait([task])
        if not task.cancelled():
            task.exception()  # Otherwise asyncio logs it after a cancellation.
    if not done and task.cancelled():
        raise TimeoutError("timed out")
    return task.result()


async def _limit(operation: Awaitable[T], sock: socket.socket, seconds: float) -> T:
    """Ends an operation by shutting its socket down. Unlike `wait_for`, it needs no task."""
    expired: list[TimeoutError] = []

    def expire() -> None:
        expired.append(TimeoutError("timed out"))
        with contextlib.suppress(OSError):
            sock.shutdown(socket.SHUT_RDWR)

    timer = asyncio.get_running_loop().call_later(seconds, expire)
    try:
        result = await operation
    except OSError:
        if not expired:
            raise
        raise expired[0] from None
    finally:
        timer.cancel()
    if expired:
        raise expired[0]
    return result
