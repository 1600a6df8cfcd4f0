"""Submits tasks, and emits events. Each gets its id here, which makes its request safe to repeat."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from .._definitions import Handler, find_result_type, to_task_fields
from .._encryption.client_keys import ClientKeys
from .._errors import ReeveError, invalid_argument, quote
from .._events import Emitted, to_emitted
from .._http.transport import Request, Transport
from .._ids import new_task_id
from .._json import dumps
from .._options import check_name, without_none
from .requests import Signal, TaskRequest, encode_signal
from .submit_groups import TASK_BYTES_MAX, SubmitGroups
from .task_calls import TaskCalls
from .tracing import trace_submit

BATCH_DEFAULT, BATCH_MAX = 500, 1_000
BATCH_BYTES_MAX = 1_000_000
"""Below the 1 MiB that nginx accepts by default."""
GENERATED_ID_FOR_MS = 300_000
"""How long a generated id makes its request safe to repeat, however soon its tasks are deleted."""
_SENT_ALONE = frozenset(("signal", "unique", "debounce"))
"""A batch takes no signal, and a task that joins or replaces another must not depend on its neighbours."""


def to_submit(
    handler: Handler[Any, Any] | str, payload: object, options: Mapping[str, object], *, signal: Signal | None
) -> tuple[Mapping[str, Any], dict[str, Any]]:
    """Returns the task with its id, and the body that submits it under that id."""
    task = _with_id(to_task_fields(handler, payload, options))
    body = {name: value for name, value in task.items() if name != "id"}
    if signal is not None:
        if isinstance(handler, Handler) and not handler.is_durable:
            message = f"The handler {handler.name!r} cannot receive a signal."
            raise ReeveError("invalid_task", message, advice="Declare it with @durable_handler.")
        body["signal"] = _to_signal_fields(signal)
    return task, body


async def submit_one(
    groups: SubmitGroups, handler: Handler[Any, Any] | str, task: Mapping[str, Any], body: dict[str, Any]
) -> TaskCalls:
    """Sends the result of `to_submit`."""
    result_type = find_result_type(handler, task)
    keys = groups.transport.keys

    async def send(key_id: str | None) -> dict[str, Any]:
        text = dumps(await keys.encrypt_task(body, task["id"], key_id))
        request = Request("PUT", f"/tasks/{task['id']}", text, is_write=True, headers=headers)
        if headers or len(text) > TASK_BYTES_MAX or not _SENT_ALONE.isdisjoint(body):
            return await groups.transport.call(request)
        item = b'{"id":%b,%b' % (dumps(task["id"]), text[1:])
        return await groups.submit(task.get("queue", "default"), item, request)

    key_id = keys.choose_id(task)
    with trace_submit([task]) as headers:
        try:
            try:
                placed = await send(key_id)
            except ReeveError as error:
                if not _has_other_key(error, key_id):
                    raise
                key_id = error.encryption_key_id
                placed = await send(key_id)
        except ReeveError as error:
            _rename(error)
            if error.outcome_unknown and error.task_id is None:
                error.task_id = task["id"]
            raise
    return TaskCalls(
        groups.transport, placed["taskId"], result_type, {**placed, **without_none(encryptionKeyId=key_id)}
    )


async def submit_many(
    transport: Transport, requests: Sequence[TaskRequest[Any]], *, by: str | None, batch_max: int
) -> list[TaskCalls]:
    """Submits tasks in order. If one is invalid, it submits none."""
    if type(batch_max) is not int or batch_max < 1:
        raise invalid_argument(f"Invalid batch_max {quote(batch_max)}.", "Use a positive integer.")
    tasks = [_with_id(_read_fields(request, index)) for index, request in enumerate(requests)]
    keys = transport.keys
    batches = list(_split([await _format(keys, task) for task in tasks], min(batch_max, BATCH_MAX)))
    submitted: list[dict[str, Any]] = []
    if not tasks:
        return []

    async def post(first: int, texts: list[bytes], *, dry_run: bool) -> list[dict[str, Any]]:
        places = {task["id"]: at for at, task in enumerate(tasks[first : first + len(texts)])}
        while True:
            body = dumps(without_none(dryRun=dry_run, by=by))[:-1] + b',"tasks":[' + b",".join(texts) + b"]}"
            try:
                request = Request("POST", "/tasks/batch", body, is_write=not dry_run, headers=headers)
                return (await transport.call(request))["tasks"]
            except ReeveError as error:
                at = places.pop(error.task_id, None)
                if at is None or not _has_other_key(error, keys.choose_id(tasks[first + at])):
                    raise
                texts[at] = await _format(keys, tasks[first + at], error.encryption_key_id)

    async def send(first: int, texts: list[bytes], *, dry_run: bool) -> list[dict[str, Any]]:
        try:
            return await post(first, texts, dry_run=dry_run)
        except ReeveError as error:
            if error.index is not None:
                _rename(error)
                error.index += first
                error.message = f"Request {error.index}: {error.message}"
            if submitted:
                error.message += f" The first {len(submitted)} tasks were submitted."
            raise

    with trace_submit(tasks) as headers:
        # The console checks a batch before it submits any of it, so the first needs no dry run.
        for first, texts in batches[1:]:
            await send(first, texts, dry_run=True)
        for first, texts in batches:
            submitted += await send(first, texts, dry_run=False)
    pairs = zip(requests, submitted, strict=True)
    return [TaskCalls(transport, placed["taskId"], request.result_type, placed) for request, placed in pairs]


async def post_emit(transport: Transport, fields: dict[str, Any]) -> Emitted:
    """Sends the result of `to_emit_fields`."""
    body = fields if "id" in fields else {**fields, "id": new_task_id(), "idFor": GENERATED_ID_FOR_MS}
    text = dumps(await transport.keys.encrypt_task(body, new_task_id()))
    with trace_submit([]) as headers:
        answer = await transport.call(Request("POST", "/emits", text, is_write=True, headers=headers))
    # Only this call's own try can have used a generated id, before a lost response.
    return to_emitted({**answer, "duplicate": answer["duplicate"] and "id" in fields})


async def _format(keys: ClientKeys, task: Mapping[str, Any], key_id: str | None = None) -> bytes:
    return dumps(await keys.encrypt_task(dict(task), task["id"], key_id))


def _has_other_key(error: ReeveError, key_id: str | None) -> bool:
    """A console without keys compares ciphertext. So after a rotation, a repeated submit needs the task's old key."""
    return error.code == "task_exists" and key_id is not None and error.encryption_key_id not in (None, key_id)


def _read_fields(request: object, index: int) -> Mapping[str, Any]:
    if isinstance(request, TaskRequest):
        return request.fields
    advice = "Write TaskRequest(handler, payload)."
    raise ReeveError("invalid_task", f"Request {index} is not a TaskRequest.", index=index, advice=advice)


def _split(texts: Sequence[bytes], count_max: int) -> Iterator[tuple[int, list[bytes]]]:
    """Yields each batch with the index of its first task."""
    first = size = 0
    for index, text in enumerate(texts):
        if index > first and (index - first == count_max or size + len(text) > BATCH_BYTES_MAX):
            yield first, list(texts[first:index])
            first, size = index, 0
        size += len(text) + 1
    yield first, list(texts[first:])


def _with_id(fields: Mapping[str, Any]) -> Mapping[str, Any]:
    return fields if "id" in fields else {**fields, "id": new_task_id()}


def _to_signal_fields(signal: object) -> dict[str, Any]:
    if not isinstance(signal, Signal):
        raise invalid_argument(f"Invalid signal {quote(signal)}.", 'Write signal=Signal("approve", payload).')
    payload = encode_signal(signal.payload, "invalid_task")
    return {"name": check_name(signal.name, "signal"), "payload": payload, **without_none(id=signal.id, by=signal.by)}


def _rename(error: ReeveError) -> None:
    """The HTTP API calls a task of the wrong shape an invalid argument, and the SDK an invalid task."""
    if error.code == "invalid_argument":
        error.code = "invalid_task"
