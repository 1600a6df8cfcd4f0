"""Handlers that pass a value through every place where Reeve stores one."""

from __future__ import annotations

from typing import Any

from reeve_tasks import Context, DurableContext, durable_handler, handler

from ..support.generated_values import Parcel


@handler
def echo(value: Any) -> Any:
    return value


@handler
def echo_parcels(parcels: list[Parcel]) -> list[Parcel]:
    return parcels


@handler(retries=1, backoff=0.01)
def resume(value: Any, context: Context) -> Any:
    if context.attempt == 1:
        context.save(value)
        raise OSError("The next attempt has only the checkpoint")
    context.stream("values").write(context.saved)
    context.publish(context.saved)
    return context.saved


@durable_handler(retries=1, backoff=0.01)
async def tour(parcels: list[Parcel], context: DurableContext) -> list[list[Parcel]]:
    def stream() -> list[Parcel]:
        context.stream("parcels").write(parcels)
        return parcels

    stepped = await context.step("stream", stream)
    untyped = await context.step("untyped", lambda: [one.anything for one in parcels])
    child = await context.submit(echo_parcels, stepped, child_key="echo", queue=context.queue)
    echoed = await child.result()
    signal = await context.wait_for_signal("more", list[Parcel])
    if context.retries_left:
        raise OSError("The next attempt is a replay")
    context.publish(echoed)
    for parcel, anything in zip(stepped, untyped, strict=True):
        parcel.anything = anything
    return [stepped, echoed, signal.payload]
