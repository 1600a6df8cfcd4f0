"""The handlers of the tests of events."""

from __future__ import annotations

from dataclasses import dataclass

from reeve_tasks import Context, DurableContext, Event, durable_handler, handler

QUEUE = "events"


@dataclass
class User:
    email: str


signed_up = Event("python.signed-up", User)


@handler(event=signed_up, queue=QUEUE)
def welcome(user: User) -> str:
    return user.email


@handler(queue=QUEUE, retries=1, backoff="1ms")
def announce(email: str, context: Context) -> str:
    emitted = context.emit_blocking(signed_up, User(f"{email} {context.attempt}"))
    if context.attempt == 1:
        raise RuntimeError("after the emit")
    return emitted.tasks.get("welcome", "")


@handler(queue=QUEUE)
async def announce_twice(_: None, context: Context) -> None:
    await context.emit(signed_up, User("first"))
    await context.emit(signed_up, User("second"))


@durable_handler(queue=QUEUE)
async def announce_durably(email: str, context: DurableContext) -> str:
    emitted = await context.emit(signed_up, User(f"{email} 1"), key="only")
    await context.sleep("pause", "2100ms")
    return emitted.tasks.get("welcome", "")
