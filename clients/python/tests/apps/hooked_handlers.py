"""Handlers with middleware and an error hook, which write to the file that a task's tag names."""

from __future__ import annotations

import asyncio
import contextvars
from collections.abc import Generator, Sequence
from typing import Any

from reeve_tasks import (
    BatchContext,
    Context,
    DoNotRetry,
    DurableContext,
    FailedAttempt,
    RetryAfter,
    TaskContext,
    batch_handler,
    durable_handler,
    error_hook,
    handler,
    middleware,
)

tenant = contextvars.ContextVar[str]("tenant")


def note(tags: Any, line: str) -> None:
    with open(tags["file"], "a") as file:
        file.write(f"{line}\n")


@middleware
def outer(context: TaskContext, payload: Any) -> Generator[None, Any, Any]:
    if isinstance(payload, list):
        tenant.set("acme")
        return (yield)
    if payload == "cached":
        return "from the cache"
    tenant.set("acme")
    try:
        yield
    except KeyError:
        return "recovered"
    except OSError:
        note(context.tags, "seen")
    finally:
        note(context.tags, "outer")


@middleware
def inner(context: TaskContext, payload: Any) -> Generator[None, Any, Any]:
    result = yield
    if not isinstance(payload, list):
        note(context.tags, "inner")
    if payload == "twice":
        yield
    return result.upper() if payload == "upper" else None


@error_hook
async def report(error: BaseException, attempt: FailedAttempt) -> None:
    await asyncio.sleep(0)
    note(attempt.tags, f"{type(error).__name__} {attempt.code} {attempt.will_retry}")
    raise RuntimeError("The reporter is down")


def act(what: str) -> str:
    errors = {"key": KeyError(), "io": OSError(), "final": DoNotRetry("no"), "later": RetryAfter(1)}
    if what in errors:
        raise errors[what]
    return tenant.get()


@handler
def blocking(what: str) -> str:
    return act(what)


@handler
async def awaiting(what: str, context: Context) -> str:
    if what == "hang":
        context.progress(0, "started")
        await asyncio.Event().wait()
    return act(what)


@durable_handler
async def resuming(what: str, context: DurableContext) -> str:
    name = await context.step("read", lambda: act(""))
    return act(what) and name


@batch_handler(size=2)
async def hanging(_: Sequence[None], context: BatchContext) -> None:
    context.progress(0, "started")
    await asyncio.Event().wait()


@batch_handler(size=2, wait="1s")
def bundled(whats: Sequence[str]) -> list[str | Exception]:
    return [DoNotRetry("no") if what == "final" else act(what) for what in whats]
