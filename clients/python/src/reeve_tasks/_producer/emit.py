"""Emits events."""

from __future__ import annotations

from typing import Any

from .._events import Emitted, to_emitted
from .._http.transport import Request, Transport
from .._ids import new_task_id
from .._json import dumps
from .tracing import trace_submit

GENERATED_ID_FOR_MS = 300_000
"""How long a generated id makes its request safe to repeat, however soon its tasks are deleted."""


async def post_emit(transport: Transport, fields: dict[str, Any]) -> Emitted:
    """Sends the result of `to_emit_fields`."""
    body = fields if "id" in fields else {**fields, "id": new_task_id(), "idFor": GENERATED_ID_FOR_MS}
    text = dumps(await transport.keys.encrypt_task(body, new_task_id()))
    with trace_submit([]) as headers:
        answer = await transport.call(Request("POST", "/emits", text, is_write=True, headers=headers))
    # Only this call's own try can have used a generated id, before a lost response.
    return to_emitted({**answer, "duplicate": answer["duplicate"] and "id" in fields})
