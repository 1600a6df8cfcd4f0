"""The events of a task."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any, Generic, Literal, TypeAlias, TypeVar

from .._definitions import decode_result
from .._errors import ReeveError
from .._json import InvalidValueError
from .._values.codec import decode

T = TypeVar("T")


@dataclass(frozen=True)
class Chunk(Generic[T]):
    """A value that the handler has written to a stream. Pass the `id` of any event as `after` to resume behind it."""

    id: str
    stream: str
    value: T
    step: str | None = None


@dataclass(frozen=True)
class Reset:
    """An attempt or a step runs again. Earlier chunks with this stream and step are void; without both, all are."""

    id: str
    stream: str | None = None
    step: str | None = None


@dataclass(frozen=True)
class Published:
    """The latest published state. It is None if a fresh retry has removed it."""

    id: str
    value: Any


@dataclass(frozen=True)
class Waits:
    """The open signal waits, as the HTTP API lists them."""

    id: str
    waits: list[dict[str, Any]]


@dataclass(frozen=True)
class State:
    """Whether the unfinished task is waiting or running."""

    id: str
    state: Literal["waiting", "running"]


@dataclass(frozen=True)
class Finished(Generic[T]):
    """The last event. It is meant for end users, so it has only the code of an error."""

    id: str
    outcome: Literal["succeeded", "failed", "cancelled", "lost", "expired"]
    result: T | None = None
    error_code: str | None = None


TaskEvent: TypeAlias = Chunk[Any] | Reset | Published | Waits | State | Finished[T]


def to_event(
    wire: dict[str, Any],
    task_id: str,
    *,
    chunk_type: object = Any,
    published_type: object = Any,
    result_type: object = Any,
) -> Any:
    """Returns None for a type of event that a newer console has added."""
    event_id = wire["id"]
    match wire["type"]:
        case "chunk":
            chunk = _decode(wire, f"A chunk of the stream {wire['stream']!r}", task_id, chunk_type)
            return Chunk(event_id, wire["stream"], chunk, wire.get("step"))
        case "reset":
            return Reset(event_id, wire.get("stream"), wire.get("step"))
        case "published":
            annotation = Any if wire.get("value") is None else published_type
            return Published(event_id, _decode(wire, "The published state", task_id, annotation))
        case "waits":
            return Waits(event_id, wire["waits"])
        case "state":
            return State(event_id, wire["state"])
        case "finished" if wire["outcome"] == "succeeded":
            return Finished(event_id, "succeeded", decode_result(task_id, wire.get("result"), result_type))
        case "finished":
            return Finished[Any](event_id, wire["outcome"], None, wire.get("error", {}).get("code"))
        case _:
            return None


def _decode(wire: dict[str, Any], what: str, task_id: str, annotation: object) -> Any:
    try:
        return decode(wire.get("value"), annotation)
    except InvalidValueError as error:
        message = f"{what} does not match its type: {error}."
        raise ReeveError("stream_invalid", message, task_id=task_id) from error
