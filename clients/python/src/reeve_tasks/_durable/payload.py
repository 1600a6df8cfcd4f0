"""Reads the payload of a durable task, which every replay has to get alike."""

from __future__ import annotations

from typing import Any, cast

from .._json import InvalidValueError
from .._running.link import Json
from .._running.outcome import MESSAGE_LENGTH_MAX
from .._values.codec import decode_repeatable
from .session import Session


def read_payload(session: Session, start: Json, form: object, annotation: object) -> object:
    """Only a task that has not begun can fail because of its payload."""
    try:
        return decode_repeatable(add_recorded_defaults(form, start.get("payload", {}).get("changes")), annotation)
    except InvalidValueError as error:
        if start["hasBegun"]:
            session.hand_back("the payload", error)
        session.fail("payload_invalid", f"Invalid payload: {error}."[:MESSAGE_LENGTH_MAX])


def add_recorded_defaults(form: Any, changes: Json | None) -> Any:
    """A task that began in release 1 has a record of the fields that defaults have filled, such as a generated id."""
    members: Json = (changes or {}).get("members", {})
    if members and isinstance(form, list):
        return [add_recorded_defaults(one, members.get(str(at))) for at, one in enumerate(cast("list[Any]", form))]
    if members and isinstance(form, dict):
        given = {key: add_recorded_defaults(one, members.get(key)) for key, one in cast(Json, form).items()}
        return given | {key: one["value"] for key, one in members.items() if key not in given and "value" in one}
    return form
