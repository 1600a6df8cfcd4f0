"""Checks that a value arrives as it was sent. It is stricter than `==`, for which 1 is 1.0, and zones are alike."""

from __future__ import annotations

import dataclasses
import datetime
import decimal
import enum
from collections.abc import Mapping
from typing import Any, cast

from .._json import InvalidValueError, at, class_of, is_model
from .times import find_zone_name
from .writer import NATIVE_TYPES, is_record

_MISSING = object()
_CAUSES = (
    "Its class is built again on arrival, so a validator must leave its own output unchanged, and each field must be "
    "read under the name that it is written with (use `alias`, and neither `exclude` nor `init=False`)"
)


class ChangedValueError(InvalidValueError):
    """Its message has no values, because an error is visible to people who may not read payloads."""


def require_same(sent: Any, arrived: Any, *, is_open: bool = False) -> None:
    """With `is_open`, a class that has arrived as plain data passes, because the reader's annotation may restore it."""
    cls = class_of(sent)
    if cls is not type(arrived):
        return _require_conversion(sent, arrived, is_open=is_open)
    if cls is str or cls is int or sent is arrived:
        if sent is not arrived and sent != arrived:
            raise _changed()
        return None

    def check(member: object, counterpart: object) -> None:
        require_same(member, counterpart, is_open=is_open)

    if is_record(cls):
        members, counterparts = _list_fields(sent), _list_fields(arrived)
        for name in members | counterparts:
            at(name, check, members.get(name, _MISSING), counterparts.get(name, _MISSING))
        if is_model(cls) and not cls.__pydantic_root_model__:
            for name in sorted(sent.model_fields_set ^ arrived.model_fields_set):
                raise ChangedValueError(f"whether it is set would change. {_CAUSES}", [name])
    elif isinstance(sent, list | tuple | Mapping | set | frozenset):
        for step, member, counterpart in _pair_members(sent, arrived):
            at(step, check, member, counterpart)
    elif not _is_same_scalar(sent, arrived):
        raise _changed()
    return None


def _require_conversion(sent: Any, arrived: Any, *, is_open: bool) -> None:
    """An annotation may widen an integer, and build a record from the dict that is its input."""
    given, built = class_of(sent), class_of(arrived)
    if given is int and built in (float, decimal.Decimal) and sent == arrived:
        return
    if (given is dict) if is_record(built) else (is_open and given not in NATIVE_TYPES):
        return
    if sent is _MISSING or arrived is _MISSING or sent is None or arrived is None:
        raise _changed()
    advice = f"name its class in the annotation, or pass a {built.__name__}"
    if is_record(built):
        advice = "name its class in the annotation, and tell classes apart by a Literal field"
    raise ChangedValueError(f"this {given.__name__} would arrive as {built.__name__}; {advice}")


def _list_fields(record: Any) -> dict[str, Any]:
    if is_model(class_of(record)):
        fields: dict[str, Any] = {name: getattr(record, name, _MISSING) for name in class_of(record).model_fields}
        return {**fields, **(record.__pydantic_extra__ or {}), **(record.__pydantic_private__ or {})}
    return {field.name: getattr(record, field.name, _MISSING) for field in dataclasses.fields(record)}


def _pair_members(sent: Any, arrived: Any) -> list[tuple[object, object, object]]:
    if len(sent) != len(arrived):
        raise _changed()
    if isinstance(arrived, Mapping):
        pairs = zip(sent.items(), cast("Mapping[Any, Any]", arrived).items(), strict=True)
        return [(one[0], one[part], other[part]) for one, other in pairs for part in (0, 1)]
    if isinstance(arrived, set | frozenset):
        members = cast("set[Any]", arrived)
        # A member without an equal is paired with any that is left, so that the error names what has changed.
        equals, left = {one: one for one in members}, iter(members - sent)
        return [(index, one, equals[one] if one in equals else next(left)) for index, one in enumerate(sent)]
    return list(zip(range(len(sent)), sent, arrived, strict=True))


def _is_same_scalar(sent: Any, arrived: Any) -> bool:
    if isinstance(sent, float | decimal.Decimal):
        return str(sent) == str(arrived)
    if isinstance(sent, datetime.datetime | datetime.time):
        first, second = ((one.replace(tzinfo=None), one.utcoffset(), find_zone_name(one)) for one in (sent, arrived))
        return first == second
    # An object that a validator creates, and that has no equality, cannot be compared.
    has_equality = isinstance(sent, enum.Enum) or class_of(sent).__eq__ is not object.__eq__
    return not has_equality or bool(sent == arrived)


def _changed() -> ChangedValueError:
    return ChangedValueError(f"it would arrive with another value. {_CAUSES}")
