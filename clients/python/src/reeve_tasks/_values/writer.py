"""Writes the stored form of a value."""

from __future__ import annotations

import base64
import dataclasses
import datetime
import decimal
import enum
import functools
import math
import pathlib
import uuid
from collections.abc import Callable, Iterable, Mapping
from typing import Any, cast

from .._json import INTEGER_MAX, InvalidValueError, at, class_of, dumps, is_model
from .forms import COLLECTION_TAGS, TAG
from .times import write_time

NATIVE_TYPES: frozenset[type[Any]] = frozenset(
    {type(None), bool, int, float, str, bytes, list, tuple, set, frozenset, dict, decimal.Decimal, uuid.UUID}
    | {datetime.datetime, datetime.date, datetime.time, datetime.timedelta}
)
"""They arrive without an annotation."""

_INDEX_MAX = 2**32 - 2
"""JavaScript sorts the keys up to this number before all others."""


class _UnsupportedError(InvalidValueError):
    pass


def is_record(cls: type[Any]) -> bool:
    return hasattr(cls, "__dataclass_fields__") or is_model(cls)


def list_model_keys(cls: Any) -> dict[str, str]:
    """Returns the names of a model's fields, by the keys under which Pydantic writes them."""
    return {field.serialization_alias or name: name for name, field in cls.model_fields.items()}


class Writer:
    """With `is_exact`, it also tags the types that only Python has. Otherwise an annotation has to restore them."""

    def __init__(self, *, is_exact: bool, write_record: Callable[[Any], Any] | None = None) -> None:
        self._is_exact, self._write_record = is_exact, write_record
        self.needs_annotation = False
        """Whether it has written something that no tag restores."""

    def write(self, value: Any, source: Any = None) -> Any:
        """For a part of a model's dump, `source` is that part of the model. Raises `InvalidValueError`."""
        cls: Any = type(value)  # pyright: ignore[reportUnknownVariableType]
        if cls is str or cls is bool or value is None or (cls is int and -INTEGER_MAX <= value <= INTEGER_MAX):
            return value
        if source is not None and getattr(class_of(source), "__pydantic_root_model__", False):
            return self.write(value, source.root)
        if cls not in NATIVE_TYPES:
            self.needs_annotation = True
            if isinstance(value, enum.Enum):
                return self.write(value.value)
            if is_record(cls):
                return (self._write_record or self._write_own_fields)(value)
        if isinstance(value, float):
            return self._write_float(float(value))
        if isinstance(value, int):
            return _write_integer(int(value))
        if isinstance(value, dict | Mapping):
            return self._write_mapping(cast("Mapping[Any, Any]", value), source)
        if isinstance(value, list | tuple | set | frozenset):
            return self._write_collection(value, source)
        return self._write_scalar(value)

    def _write_scalar(self, value: object) -> Any:
        if isinstance(value, str):
            return str.__str__(value)
        if isinstance(value, bytes | bytearray):
            return _tag("bytes", base64.b64encode(value).decode())
        if isinstance(value, datetime.time) and value.tzinfo is not None:  # JavaScript has no such type.
            self.needs_annotation = True
            return value.isoformat()
        if isinstance(value, datetime.date | datetime.time | datetime.timedelta):
            return _tag(*write_time(value))
        if isinstance(value, decimal.Decimal):
            if not value.is_finite():
                raise InvalidValueError("a Decimal must be finite; use None or a float")
            return self._tag_if_exact("Decimal", str(value))
        if isinstance(value, uuid.UUID):
            return self._tag_if_exact("UUID", str(value))
        if isinstance(value, pathlib.PurePath):
            return str(value)
        if hasattr(value, "get_secret_value"):
            raise InvalidValueError("a secret would be stored as asterisks; pass a reference to it")
        raise _UnsupportedError(f"a {type(value).__name__} cannot be stored; use a dataclass, a dict or a list")

    def _write_float(self, value: float) -> Any:
        if not math.isfinite(value):
            return _tag("number", "NaN" if math.isnan(value) else "Infinity" if value > 0 else "-Infinity")
        if value == 0 and math.copysign(1, value) < 0:
            return _tag("number", "-0")
        # JavaScript would write it as an integer.
        return self._tag_if_exact("float", int(value)) if value.is_integer() and abs(value) <= INTEGER_MAX else value

    def _write_collection(self, value: Any, source: Any) -> Any:
        sources = _pair(source if isinstance(source, list | tuple) else None, len(value))  # pyright: ignore[reportUnknownArgumentType]
        items = [at(index, self.write, *pair) for index, pair in enumerate(zip(value, sources, strict=True))]
        if isinstance(value, list):
            return items
        if isinstance(value, tuple):
            return self._tag_if_exact(COLLECTION_TAGS[tuple], items)
        # The order of a set differs between processes, and a repeated submit must have the same payload.
        cls = frozenset if self._is_exact and isinstance(value, frozenset) else set
        return _tag(COLLECTION_TAGS[cls], sorted(items, key=dumps))

    def _write_mapping(self, value: Mapping[Any, Any], source: Any) -> Any:
        if source is not None and is_model(class_of(source)):
            return self._write_model(value, source)
        if source is not None and dataclasses.is_dataclass(source):
            sources = [getattr(source, str(key), None) for key in value]
        else:
            members = cast("Mapping[Any, Any]", source).values() if isinstance(source, Mapping) else None
            sources = _pair(members, len(value))
        return _join(
            [
                (key if type(key) is str else self.write(key), at(key, self.write, member, one))
                for (key, member), one in zip(value.items(), sources, strict=True)
            ]
        )

    def _write_own_fields(self, record: Any) -> Any:
        if not is_model(class_of(record)):
            names = (field.name for field in dataclasses.fields(record))
            return _join([(name, at(name, self.write, getattr(record, name, None))) for name in names])
        try:
            return self.write(_dump(record), record)
        except _UnsupportedError:  # The dump is not a dict of fields.
            return self.write(_dump(record, mode="json"), record)

    def _write_model(self, dump: Mapping[Any, Any], model: Any) -> Any:
        """All fields are written, because a default may be generated, or unknown to the reader."""
        names, pairs = list_model_keys(class_of(model)), list[tuple[Any, Any]]()
        for key, member in dump.items():
            name = names.get(key, key)
            source = model.__dict__.get(name)
            try:
                form = at(name, self.write, member, source)
            except _UnsupportedError:  # Such as a URL, which Pydantic converts only for JSON.
                member = at(name, functools.partial(_dump, model, mode="json", include={name})).get(key)
                form = at(name, self.write, member, source)
            pairs.append((self.write(key), form))
        fields = _join(pairs)
        unset = [key for key, name in names.items() if key in dump and name not in model.model_fields_set]
        return {**fields, TAG: {"unset": unset}} if unset and TAG not in fields else fields

    def _tag_if_exact(self, tag: str, form: object) -> Any:
        return _tag(tag, form) if self._is_exact else form


def _tag(tag: str, form: object) -> dict[str, Any]:
    return {TAG: tag, "value": form}


def _write_integer(value: int) -> Any:
    try:
        return value if -INTEGER_MAX <= value <= INTEGER_MAX else _tag("bigint", str(value))
    except ValueError:
        raise InvalidValueError("the integer has more digits than Python converts to text; use bytes") from None


def _pair(sources: Any, count: int) -> Iterable[Any]:
    return sources if sources is not None and len(sources) == count else [None] * count


def _join(pairs: list[tuple[Any, Any]]) -> dict[str, Any]:
    """Returns an object, unless JavaScript would change its keys or their order."""
    if not all(type(key) is str for key, _ in pairs):
        return _tag("Map", [list(pair) for pair in pairs])
    fields = dict(pairs)
    if len(fields) != len(pairs):
        raise InvalidValueError("two of its keys would be stored as the same string")
    indexes = [key for key in fields if key.isdigit() and _is_index(key)]
    if TAG in fields or (indexes and list(fields)[: len(indexes)] != sorted(indexes, key=int)):
        return _tag("object", [list(pair) for pair in pairs])
    return fields


def _is_index(digits: str) -> bool:
    return digits.isascii() and len(digits) <= 10 and str(int(digits)) == digits and int(digits) <= _INDEX_MAX


def _dump(model: Any, **options: Any) -> Any:
    try:
        return model.model_dump(by_alias=True, round_trip=True, warnings=False, **options)
    except (ValueError, TypeError) as error:
        raise InvalidValueError(str(error)) from error
