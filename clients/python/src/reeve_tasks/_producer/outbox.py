"""The rows of an outbox table. Building one needs no connection."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING, Any, NamedTuple, TypeVar, overload
from uuid import UUID

from .._definitions import Handler
from .._encryption.client_keys import ClientKeys
from .._encryption.keyring import Encryption, open_keyring, require_key_id
from .._errors import ReeveError
from .._events import EmitOptions, Event, to_emit_fields
from .._http.io import run_blocking
from .._ids import new_task_id, parse_task_id
from .._json import to_value
from .._options import TaskOptions, check_name, without_none
from .requests import Signal, encode_signal
from .submit import to_submit
from .tracing import trace_submit

if TYPE_CHECKING:
    from typing_extensions import Unpack

P = TypeVar("P")

ROW_VERSION = 1
ROW_BYTES_MAX = 32 * 1024 * 1024


class OutboxRow(NamedTuple):
    """The values of the two columns that an application inserts. Pass it as the parameters of the `INSERT`."""

    id: str
    """From `outbox_row()`, the id of the task. That of a signal or an event names only the row."""
    request: str
    """JSON in ASCII, which no character set of a connection can change."""


@overload
def outbox_row(
    handler: Handler[P, Any],
    payload: P,
    *,
    signal: Signal | None = None,
    encryption: Encryption | None = None,
    **options: Unpack[TaskOptions],
) -> OutboxRow: ...
@overload
def outbox_row(
    handler: Handler[None, Any],
    *,
    signal: Signal | None = None,
    encryption: Encryption | None = None,
    **options: Unpack[TaskOptions],
) -> OutboxRow: ...
@overload
def outbox_row(
    handler: str,
    payload: object = None,
    *,
    signal: Signal | None = None,
    encryption: Encryption | None = None,
    **options: Unpack[TaskOptions],
) -> OutboxRow: ...
def outbox_row(
    handler: Handler[Any, Any] | str,
    payload: object = None,
    *,
    signal: Signal | None = None,
    encryption: Encryption | None = None,
    **options: Any,
) -> OutboxRow:
    """Returns the row that submits a task once its transaction has committed. It takes the arguments of `submit()`.

    `encryption` defaults to REEVE_ENCRYPTION_KEY_FILE and REEVE_ENCRYPTION_KEY_ID.
    """
    task, body = to_submit(handler, payload, options, signal=signal)
    body = run_blocking(_open_keys(encryption).encrypt_task(body, task["id"]))
    with trace_submit([task]) as trace:
        return OutboxRow(task["id"], _to_request({**body, **trace}, "invalid_task"))


def signal_row(
    task_id: str | UUID,
    name: str,
    payload: object = None,
    *,
    id: str | None = None,
    wait: str | None = None,
    by: str | None = None,
    encryption: Encryption | None = None,
    encryption_key_id: str | None = None,
) -> OutboxRow:
    """Returns the row that sends a signal once its transaction has committed, also to the task of an earlier row.

    Its payload is encrypted with `encryption_key_id`, or else with the default key.
    """
    keys = _open_keys(encryption)
    if encryption_key_id is not None:
        require_key_id(encryption_key_id, "`encryption_key_id`")
    signal = {"name": check_name(name, "signal"), "payload": encode_signal(payload)}
    signal = run_blocking(keys.encrypt_signal(signal, encryption_key_id or keys.keyring.default_id))
    fields = {
        "task": parse_task_id(task_id),
        "signal": signal | to_value(without_none(id=id, wait=wait, by=by), "signal"),
    }
    return OutboxRow(new_task_id(), _to_request(fields, "invalid_argument"))


@overload
def event_row(
    event: Event[P], payload: P, *, encryption: Encryption | None = None, **options: Unpack[EmitOptions]
) -> OutboxRow: ...
@overload
def event_row(
    event: str, payload: object = None, *, encryption: Encryption | None = None, **options: Unpack[EmitOptions]
) -> OutboxRow: ...
def event_row(
    event: Event[Any] | str, payload: object = None, *, encryption: Encryption | None = None, **options: Any
) -> OutboxRow:
    """Returns the row that emits an event once its transaction has committed. It takes the arguments of `emit()`."""
    row_id = new_task_id()
    fields = run_blocking(_open_keys(encryption).encrypt_task(to_emit_fields(event, payload, options), row_id))
    with trace_submit([]) as trace:
        return OutboxRow(row_id, _to_request({**fields, **trace}, "invalid_task"))


def _open_keys(encryption: Encryption | None) -> ClientKeys:
    return ClientKeys(open_keyring(encryption), is_blocking=True)


def _to_request(fields: dict[str, Any], code: str) -> str:
    request = json.dumps({"v": ROW_VERSION, **fields}, allow_nan=False, separators=(",", ":"))
    if len(request) <= ROW_BYTES_MAX:
        return request
    message = f"The row has {len(request)} bytes; the limit is {ROW_BYTES_MAX}."
    raise ReeveError(code, message, advice="Store the data elsewhere and pass its address.")
