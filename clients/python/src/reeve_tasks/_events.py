"""Declares events. A producer and a worker import the same declaration."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Generic, TypedDict, TypeVar, overload

from ._durations import Duration, to_ms
from ._errors import ReeveError, quote
from ._json import InvalidValueError
from ._options import check_name, to_wire_options
from ._values.codec import UNKNOWN_TYPE, encode

P = TypeVar("P")

ID_LENGTH_MAX = 256


class EmitOptions(TypedDict, total=False):
    """The options of an emit. Its tasks take all others from their handlers."""

    id: str | None
    """An emit that repeats the id of an earlier one of the same event creates no task."""
    id_for: Duration | None
    """How long the id is remembered at least. Default: 24 hours."""
    tags: Mapping[str, str] | None
    fairness_key: str | int | None
    sensitive: Sequence[str] | None
    encryption_key_id: str | None


class Event(Generic[P]):
    """An event that producers emit and handlers subscribe to: `signed_up = Event("user.signed-up", User)`."""

    @overload
    def __init__(self, name: str, payload: type[P], *, sensitive: Sequence[str] = ()) -> None: ...
    @overload
    def __init__(self: Event[Any], name: str, payload: object = ..., *, sensitive: Sequence[str] = ()) -> None: ...
    def __init__(self, name: str, payload: object = UNKNOWN_TYPE, *, sensitive: Sequence[str] = ()) -> None:
        """`payload` is the type of each emit. The `sensitive` paths are masked in all its tasks."""
        self.name: str = to_event_name(name)
        self.payload_type: Any = payload
        self.sensitive: Sequence[str] = to_wire_options({"sensitive": sensitive})["sensitive"]

    def __repr__(self) -> str:
        return f"<Event {self.name}>"


@dataclass(frozen=True)
class Emitted:
    """The result of an emit."""

    tasks: Mapping[str, str]
    """The id of each subscriber's task, by handler. For a duplicate, those of the first emit."""
    duplicate: bool
    """Whether an earlier emit had the same id, so that this one has created nothing."""


def to_event_name(event: object) -> str:
    return event.name if isinstance(event, Event) else check_name(event, "event")


def to_emit_fields(event: Event[Any] | str, payload: object, options: Mapping[str, Any]) -> dict[str, Any]:
    """Returns an emit as the HTTP API takes it. Raises `invalid_task`."""
    declared = event if isinstance(event, Event) else Event(event)
    own = {name: value for name, value in options.items() if name not in ("id", "id_for")}
    fields = to_wire_options(own, EmitOptions.__optional_keys__)
    if declared.sensitive:
        fields["sensitive"] = [*declared.sensitive, *fields.get("sensitive", ())]
    if options.get("id") is not None:
        fields["id"] = require_emit_key(options["id"], "id")
    if options.get("id_for") is not None:
        if "id" not in fields:
            raise ReeveError("invalid_task", "`id_for` requires an `id`.")
        fields["idFor"] = to_ms(options["id_for"], "id_for", code="invalid_task")
    try:
        return {"event": declared.name, "payload": encode(payload, declared.payload_type), **fields}
    except InvalidValueError as error:
        raise ReeveError("invalid_task", f"Invalid payload for event {declared.name!r}: {error}.") from error


def require_emit_key(key: object, name: str) -> str:
    if isinstance(key, str) and 0 < len(key) <= ID_LENGTH_MAX:
        return key
    advice = f"Use a string of 1 to {ID_LENGTH_MAX} characters."
    raise ReeveError("invalid_task", f"Invalid {name} {quote(key)} of an emit.", advice=advice)


def to_emitted(answer: Mapping[str, Any]) -> Emitted:
    return Emitted({task["handler"]: task["taskId"] for task in answer["tasks"]}, answer["duplicate"])
