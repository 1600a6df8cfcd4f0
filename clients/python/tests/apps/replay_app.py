"""Handlers that note each effect in the file that their payload names."""

from __future__ import annotations

import os
from collections.abc import Generator
from dataclasses import dataclass
from decimal import Decimal
from typing import Any

from reeve_tasks import Context, DoNotRetry, DurableContext, durable_handler, error_hook, handler, middleware

QUEUE = "replay"
CHANGE = os.environ.get("CHANGE")


@dataclass
class Receipt:
    amount: Decimal


def note(ledger: str, effect: str) -> None:
    with open(ledger, "a") as file:
        print(effect, file=file)


@middleware
def announce(context: Any, payload: Any) -> Generator[None, Any, None]:
    print(f"middleware {os.environ.get('REEVE_REPLAY')}")
    yield


@error_hook
def alert(error: BaseException, attempt: Any) -> None:
    print("error hook")


@handler(queue=QUEUE)
def label(_: None) -> str:
    return "a box"


@handler(queue=QUEUE)
def pack(ledger: str, context: Context) -> str:
    note(ledger, "pack")
    context.save("packed")
    if CHANGE == "child":
        context.submit_blocking(label, child_key="another")
    return context.submit_blocking(label).result()


@durable_handler(queue=QUEUE)
async def order(ledger: str, context: DurableContext) -> str:
    def charge() -> Receipt:
        note(ledger, "charge")
        return Receipt(Decimal("5.10"))

    async def ship() -> str:
        note(ledger, "ship")
        if CHANGE != "fixed":
            raise DoNotRetry("no address")
        return "shipped"

    name = "pay" if CHANGE == "renamed" else "charge"
    receipt = await context.step(name, charge, undo=lambda _: note(ledger, "refund"))
    await context.sleep("pause", "10ms")
    approval = await context.wait_for_signal("approve")
    await context.race([context.wait_for_signal("recall"), context.sleep("hold", "10ms")])
    box = await (await context.submit(pack, ledger, child_key="pack")).result()
    if CHANGE == "fixed":
        breakpoint()
    context.log(f"paid {receipt.amount!r}")
    return f"{await context.step('ship', ship)} {box} for {approval and approval.payload}"
