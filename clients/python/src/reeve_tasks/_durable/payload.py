"""Gives every replay the payload with which its task began, whatever defaults and validators would make of it today."""

from __future__ import annotations

import contextlib
import copy
import dataclasses
import types
import typing
from typing import Any, cast

from .._codec import decode
from .._json import InvalidValueError, is_model, to_json
from .._worker.link import Json


def find_changes(data: Any, value: Any) -> Json | None:
    """Describes how a validated value differs from its JSON: by `members`, or as a whole `value`."""
    members = _list_members(value)
    if members is None:
        try:
            form = to_json(value)
        except InvalidValueError:  # Only the validation can build it.
            return None
        return None if form == data else {"value": form}
    is_list = _is_a(value, list)
    given = _list_members(data) if isinstance(data, list if is_list else dict) else None
    is_replaced = given is None or (not _is_record(type(value)) and given.keys() != members.keys())
    base = dict[Any, Any]() if given is None or is_replaced else given
    found = {str(key): find_changes(base.get(key, ...), member) for key, member in members.items()}
    changes = {key: one for key, one in found.items() if one is not None}
    if is_replaced:
        return {"value": _apply([None] * len(members) if is_list else {}, {"members": changes})}
    return {"members": changes} if changes else None


def restore(data: object, changes: Json | None, annotation: Any) -> Any:
    """Raises `InvalidValueError` if the recorded data does not fit the types, whatever the validators say."""
    recorded = _apply(copy.deepcopy(data), changes)
    try:
        # A validator may not accept its own output.
        value = decode(copy.deepcopy(data), annotation)
    except InvalidValueError as error:
        try:
            value = _build(recorded, annotation)
        except InvalidValueError:
            raise error from None
    return _overwrite(value, recorded, annotation)


def _apply(data: Any, changes: Json | None) -> Any:
    if changes is None or "value" in changes:
        return data if changes is None else changes["value"]
    is_list = _is_a(data, list)
    for key, one in changes["members"].items():
        if is_list:
            data[int(key)] = _apply(data[int(key)], one)
        else:
            data[key] = _apply(data.get(key), one)
    return data


def _overwrite(value: Any, recorded: Any, annotation: Any) -> Any:
    """Replaces the parts of a value that differ from the record. A part whose type has changed stays as it is."""
    if find_changes(recorded, value) is None:
        return value
    if not _is_record(cls := cast("type[Any]", type(value))):
        members, given = _list_members(value), _list_members(recorded)
        if members is not None and given is not None and members.keys() == given.keys():
            for key, member in members.items():
                value[key] = _overwrite(member, given[key], _find_member_type(annotation, key))
            return value
        with contextlib.suppress(InvalidValueError, TypeError):
            value = _build(recorded, annotation)
        return value
    for name, hint in _read_fields(cls).items():
        if _is_a(recorded, dict) and name in recorded and hasattr(value, name):
            object.__setattr__(value, name, _overwrite(getattr(value, name), recorded[name], hint))
    return value


def _build(data: Any, annotation: Any) -> Any:
    """Like `decode`, but without the validators of models and dataclasses."""
    cls = _strip(annotation)
    if _is_a(data, list) and typing.get_origin(cls) is list:
        return [_build(item, _find_member_type(cls, 0)) for item in data]
    if not _is_a(data, dict) or not _is_record(cls):
        return decode(data, annotation if data is None else cls)
    values = {name: _build(data[name], hint) for name, hint in _read_fields(cls).items() if name in data}
    value: Any = cls.model_construct(**values) if is_model(cls) else cls.__new__(cls)
    for field in () if is_model(cls) else dataclasses.fields(cls):
        factory = field.default_factory
        default = field.default if field.name in values or factory is dataclasses.MISSING else factory()
        if (member := values.get(field.name, default)) is not dataclasses.MISSING:
            object.__setattr__(value, field.name, member)
    for name in _read_fields(cls):
        if not hasattr(value, name):
            raise InvalidValueError("it is required", [name])
    return value


def _strip(annotation: Any) -> Any:
    """Removes `Annotated` and `Optional`."""
    origin, arguments = typing.get_origin(annotation), typing.get_args(annotation)
    others = [one for one in arguments if one is not types.NoneType]
    is_optional = origin in (typing.Union, types.UnionType) and len(others) == 1
    return _strip(others[0]) if is_optional or origin is typing.Annotated else annotation


def _find_member_type(annotation: Any, key: Any) -> Any:
    container = _strip(annotation)
    if hasattr(container, "__required_keys__"):
        return typing.get_type_hints(container).get(key, Any)
    return (typing.get_args(container) or (Any,))[-1]


def _is_a(value: object, cls: type[object]) -> bool:
    """Unlike `isinstance`, it leaves the static type of JSON data at `Any`."""
    return type(value) is cls


def _is_record(cls: Any) -> bool:
    return _is_class(cls) and (dataclasses.is_dataclass(cls) or is_model(cls))


def _is_class(value: object) -> bool:
    return isinstance(value, type)


def _read_fields(cls: Any) -> dict[str, Any]:
    if is_model(cls):
        return {name: field.annotation for name, field in cls.model_fields.items()}
    hints = typing.get_type_hints(cls, localns={cls.__name__: cls})
    return {field.name: hints[field.name] for field in dataclasses.fields(cls)}


def _list_members(value: Any) -> dict[Any, Any] | None:
    cls = cast(Any, type(value))
    if _is_a(value, list):
        return dict(enumerate(cast("list[Any]", value)))
    if _is_a(value, dict):
        return value if all(type(key) is str for key in value) else None
    names = cls.model_fields if is_model(cls) else None
    if names is None and _is_record(cls):
        names = [field.name for field in dataclasses.fields(cls)]
    return None if names is None else {name: getattr(value, name) for name in names if hasattr(value, name)}
