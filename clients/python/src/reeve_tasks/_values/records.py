"""What the stored form says about the dataclasses and models that were built from it."""

from __future__ import annotations

import dataclasses
from collections.abc import Callable, Mapping
from typing import Any, cast

from .._errors import quote
from .._json import InvalidValueError, at, class_of, is_model
from .forms import read_entries, read_items, read_unset
from .writer import is_record, list_model_keys


def restore_unset(value: object, form: object) -> None:
    """Marks the fields as unset that were so in the sender's models."""

    def restore(record: Any, stored: Any) -> None:
        if is_model(class_of(record)) and (unset := read_unset(stored)):
            names = list_model_keys(class_of(record))
            record.model_fields_set.difference_update(names.get(key) for key in unset)

    _visit(value, form, restore)


def refuse_renamed(value: object, form: object) -> None:
    """A field may be added or removed. With both at once, a default may stand in for a value under its old name."""

    def check(record: Any, stored: Any) -> None:
        keys, known = [key for key, _ in read_entries(stored) or ()], _list_readable_keys(record)
        if is_model(cls := class_of(record)):
            given = {*record.model_fields_set, *map(list_model_keys(cls).get, read_unset(stored))}
            missing = [name for name, field in cls.model_fields.items() if name not in given and not field.exclude]
        else:
            given = {known.get(key) for key in keys}
            missing = [field.name for field in dataclasses.fields(record) if field.init and field.name not in given]
        if missing and (unknown := [key for key in keys if key not in known]):
            problem = f"it would get its default, while {cls.__name__} has no field for the stored {quote(unknown[0])}"
            raise InvalidValueError(problem, missing[:1])

    _visit(value, form, check)


def _list_readable_keys(record: Any) -> dict[str, str]:
    """Returns the names of the fields, by each key that may fill one."""
    cls = class_of(record)
    keys = {name: name for name in (cls.model_fields if is_model(cls) else cls.__dataclass_fields__)}
    for name, field in getattr(cls, "__pydantic_fields__", {}).items():
        for alias in getattr(field.validation_alias, "choices", [field.validation_alias]):
            keys[getattr(alias, "path", [alias])[0] or name] = name
    return keys


def _visit(value: Any, form: Any, visit: Callable[[Any, Any], None]) -> None:
    """Calls `visit` with each record and its stored form. It skips what a validator has given another shape."""
    cls = class_of(value)
    if not isinstance(form, dict | list):
        return
    if getattr(cls, "__pydantic_root_model__", False):
        _visit(value.root, form, visit)
    elif is_record(cls) and (entries := read_entries(form)) is not None:
        visit(value, form)
        names = _list_readable_keys(value)
        for key, member in entries:
            if isinstance(key, str) and key in names:
                at(key, _visit, getattr(value, names[key], None), member, visit)
    elif isinstance(value, Mapping):
        members = cast("Mapping[Any, Any]", value)
        stored = list(read_entries(form) or ())
        by_key = {key: member for key, member in stored if isinstance(key, str)}
        for index, (key, member) in enumerate(members.items() if len(members) == len(stored) else ()):
            at(key, _visit, member, by_key.get(key, stored[index][1]), visit)
    elif issubclass(cls, list | tuple) and (items := read_items(form)) is not None and len(items[1]) == len(value):
        for index, member in enumerate(value):
            at(index, _visit, member, items[1][index], visit)
