"""Plain JSON, as the HTTP API takes its options. The values of applications go through `_values.codec`."""

from __future__ import annotations

import dataclasses
import datetime
import decimal
import enum
import json
import math
import pathlib
import sys
import uuid
from collections.abc import Callable, Iterable, Mapping
from typing import Any, TypeVar, cast

from ._errors import ReeveError, quote

T = TypeVar("T")

INTEGER_MAX = 2**53 - 1
"""The cluster reads numbers as doubles, which would round a larger integer."""

_ENCODER = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"))


class InvalidValueError(ValueError):
    """A value cannot be stored, would arrive changed, or does not match its annotation."""

    def __init__(self, problem: str, steps: Iterable[str | int] = ()) -> None:
        super().__init__(problem)
        self.problem = problem
        self.steps = list(steps)
        """The keys and indexes that lead to the offending field."""

    @property
    def path(self) -> str:
        """The offending field, such as `lines[2].price`. Empty for the value itself."""
        parts = (f".{step}" if str(step).isidentifier() else f"[{quote(step)}]" for step in self.steps)
        return "".join(parts).removeprefix(".")

    def __str__(self) -> str:
        return f"{self.path}: {self.problem}" if self.steps else self.problem


def at(step: object, function: Callable[..., T], *arguments: Any) -> T:
    """Calls the function for a member of a value, and adds the member's key or index to the path of an error."""
    try:
        return function(*arguments)
    except InvalidValueError as error:
        error.steps.insert(0, step if isinstance(step, str | int) else "key")
        raise


def dumps(value: object) -> bytes:
    """Serializes a plain JSON value. UTF-8 has no lone surrogates, so they become escapes."""
    return _ENCODER.encode(value).encode(errors="backslashreplace")


def to_json(value: object) -> Any:
    """Returns a copy without tags. Release 1 has stored all values in this form."""
    try:
        return _convert(value)
    except RecursionError:
        raise InvalidValueError("it contains itself, or is nested too deeply") from None


def to_value(value: object, what: str, code: str = "invalid_argument") -> Any:
    try:
        return to_json(value)
    except InvalidValueError as error:
        raise ReeveError(code, f"Invalid {what}: {error}.") from error


def class_of(value: object) -> type[Any]:
    """`type()` of JSON data is unknown to a strict type checker."""
    return type(value)


def is_model(cls: object) -> bool:
    """Whether it is a Pydantic 2 model. Only an application that has imported Pydantic can have one."""
    pydantic = sys.modules.get("pydantic")
    return pydantic is not None and hasattr(cls, "model_dump") and issubclass(cast(type, cls), pydantic.BaseModel)


def _check_integer(value: int) -> int:
    if -INTEGER_MAX <= value <= INTEGER_MAX:
        return value
    raise InvalidValueError(f"the integer {quote(value)} is beyond 2^53 - 1 and would be rounded; use a string")


def _convert(value: Any) -> Any:
    cls = class_of(value)
    if cls is str or cls is bool or value is None:
        return value
    if isinstance(value, enum.Enum):
        return _convert(value.value)
    if isinstance(value, int):
        return _check_integer(int(value))
    if isinstance(value, float):
        return _check_float(float(value))
    if isinstance(value, Mapping):
        return _convert_fields(cast("Mapping[object, object]", value).items())
    if isinstance(value, list | tuple):
        return _convert_items(cast("Iterable[object]", value))
    if is_model(cls):
        return _convert(_dump_model(value))
    if dataclasses.is_dataclass(cls):
        return _convert_fields((field.name, getattr(value, field.name)) for field in dataclasses.fields(cls))
    return _convert_other(value)


def _convert_other(value: object) -> Any:
    if isinstance(value, str):
        return str.__str__(value)
    if isinstance(value, datetime.date | datetime.time):
        return value.isoformat()
    if isinstance(value, datetime.timedelta):
        return value.total_seconds()
    if isinstance(value, decimal.Decimal) and not value.is_finite():
        raise InvalidValueError(f"{value} is not a finite number")
    if isinstance(value, uuid.UUID | decimal.Decimal | pathlib.PurePath):
        return str(value)
    if isinstance(value, set | frozenset):
        # The order of a set differs between processes, and a repeated submit must have the same payload.
        return sorted(_convert_items(cast("Iterable[object]", value)), key=dumps)
    raise InvalidValueError(f"JSON cannot carry a value of type {type(value).__name__}")


def _check_float(value: float) -> float:
    if math.isfinite(value):
        return value
    raise InvalidValueError(f"JSON has no {value}; use None or a string")


def _convert_items(items: Iterable[object]) -> list[Any]:
    return [at(index, _convert, item) for index, item in enumerate(items)]


def _convert_fields(fields: Iterable[tuple[object, object]]) -> dict[str, Any]:
    converted: dict[str, Any] = {}
    for key, value in fields:
        name = key if type(key) is str else _convert_key(key)
        if name in converted:
            raise InvalidValueError(f"two keys become {quote(name)} in JSON")
        converted[name] = at(name, _convert, value)
    return converted


def _convert_key(key: object) -> str:
    name = key if type(key) is int else _convert(key)
    if type(name) in (str, int):
        return str(name)
    raise InvalidValueError(f"the key {quote(key)} is neither a string nor an integer")


def _dump_model(model: Any) -> Any:
    try:
        return model.model_dump(mode="json", by_alias=True, round_trip=True)
    except ValueError as error:
        raise InvalidValueError(str(error)) from error
