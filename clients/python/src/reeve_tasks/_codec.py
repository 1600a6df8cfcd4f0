"""Validates JSON values against annotations, and builds the annotated types from them."""

from __future__ import annotations

import collections.abc as abc
import dataclasses
import datetime
import decimal
import enum
import functools
import inspect
import pathlib
import re
import sys
import types
import typing
import uuid
from collections.abc import Callable, Iterable
from typing import Any, TypeAlias, cast

from ._errors import quote
from ._json import InvalidValueError, check_integer, dumps, is_model, to_json

Decoder: TypeAlias = Callable[[Any], Any]

_COLLECTIONS: dict[object, Decoder] = {
    **dict.fromkeys([list, abc.Sequence, abc.MutableSequence, abc.Collection, abc.Iterable], list),
    **dict.fromkeys([set, abc.Set, abc.MutableSet], set),
    frozenset: frozenset,
    tuple: tuple,
}
_MAPPINGS = (dict, abc.Mapping, abc.MutableMapping)
_QUALIFIERS = ("Required", "NotRequired", "ReadOnly", "Final")


def encode(value: object, annotation: object = Any) -> Any:
    """Returns the JSON form of a value, after checking that `decode` accepts it. Raises `InvalidValueError`."""
    data = to_json(value)
    if annotation is not Any:
        _check_classes(value, decode(data, annotation))
    return data


def decode(data: object, annotation: object = Any) -> Any:
    """Builds a value of the annotated type. Raises `InvalidValueError`, or `TypeError` for an unsupported type."""
    try:
        return find_decoder(annotation)(data)
    except RecursionError:
        raise InvalidValueError("it is nested too deeply") from None


def find_decoder(annotation: object) -> Decoder:
    """Raises `TypeError` for a type that has no JSON form."""
    try:
        hash(annotation)
    except TypeError:
        return _build_decoder(annotation)
    # The repr is part of the cache key, because unions in a different order compare equal but decode differently.
    return _find_cached(annotation, None if isinstance(annotation, type) else repr(annotation))


@functools.lru_cache(maxsize=1024)
def _find_cached(annotation: object, _spelling: str | None) -> Decoder:
    return _build_decoder(annotation)


def _build_decoder(annotation: Any) -> Decoder:
    origin: Any = typing.get_origin(annotation) or annotation
    arguments = typing.get_args(annotation)
    if annotation is Any or annotation is object or isinstance(annotation, typing.TypeVar):
        return lambda data: data
    if origin is typing.Annotated:
        has_rules = any(type(one).__module__.startswith(("pydantic", "annotated_types")) for one in arguments[1:])
        return _build_adapter(annotation) if has_rules else find_decoder(arguments[0])
    if getattr(origin, "_name", None) in _QUALIFIERS:
        return find_decoder(arguments[0])
    if hasattr(annotation, "__supertype__"):  # NewType
        return find_decoder(annotation.__supertype__)
    if type(origin).__name__ == "TypeAliasType":  # It may refer to itself.
        find = functools.cache(lambda: find_decoder(_bind(origin.__value__, origin.__type_params__, arguments)))
        return lambda data: find()(data)
    if origin is typing.Union or origin is types.UnionType:
        return _build_union(arguments)
    if origin is typing.Literal:
        return _build_choice(arguments)
    if origin is tuple and arguments and arguments[-1] is not ...:
        return _build_tuple(arguments, tuple)
    if origin in _COLLECTIONS:
        return _build_collection(arguments[0] if arguments else Any, _COLLECTIONS[origin])
    if origin in _MAPPINGS:
        return _build_mapping(*(arguments or (str, Any)))
    return _SCALARS.get(origin) or _build_class(origin, annotation)


def _build_class(cls: Any, annotation: Any) -> Decoder:
    if not inspect.isclass(cls) or hasattr(cls, "__pydantic_validator__"):
        return _build_adapter(annotation)
    if issubclass(cls, enum.Flag):
        return _build_scalar(f"a value of {cls.__name__}", (int,), cls)
    if issubclass(cls, enum.Enum):
        return _build_choice(list(cls))
    if issubclass(cls, pathlib.PurePath):
        return _build_scalar("a path", (str,), cls)
    if dataclasses.is_dataclass(cls) or hasattr(cls, "__required_keys__"):
        return _Record(cls, typing.get_args(annotation))
    if hasattr(cls, "_fields") and issubclass(cls, tuple):
        named = cast(Any, cls)
        hints = _read_hints(named)
        return _build_tuple([hints.get(name, Any) for name in named._fields], named._make)
    return _build_adapter(annotation)


def _mismatch(expected: str, data: object) -> InvalidValueError:
    """Names only the type of the value, because an error is visible to people who may not read payloads."""
    return InvalidValueError(f"expected {expected}; got {'None' if data is None else type(data).__name__}")


def _build_scalar(expected: str, accepted: tuple[type, ...], convert: Decoder) -> Decoder:
    def decode_scalar(data: object) -> Any:
        if type(data) not in accepted:
            raise _mismatch(expected, data)
        try:
            return convert(data)
        except InvalidValueError:
            raise
        except (ValueError, ArithmeticError):
            raise InvalidValueError(f"expected {expected}") from None

    return decode_scalar


def _normalize_time(text: str) -> str:
    """Python 3.10 reads neither "Z" nor every number of decimals."""
    return re.sub(r"\.(\d+)", lambda match: f".{match[1]:0<6.6}", re.sub("[Zz]$", "+00:00", text))


def _parse_decimal(data: object) -> decimal.Decimal:
    number = decimal.Decimal(str(data))
    if not number.is_finite():
        raise ValueError
    return number


_SCALARS: dict[object, Decoder] = {
    **dict.fromkeys([None, types.NoneType], _build_scalar("None", (types.NoneType,), lambda data: data)),
    str: _build_scalar("a string", (str,), str),
    bool: _build_scalar("a boolean", (bool,), bool),
    int: _build_scalar("an integer", (int,), check_integer),
    float: _build_scalar("a number", (int, float), float),
    decimal.Decimal: _build_scalar('a decimal such as "9.99"', (str, int, float), _parse_decimal),
    uuid.UUID: _build_scalar("a UUID", (str,), uuid.UUID),
    datetime.datetime: _build_scalar(
        'a time such as "2030-01-31T08:00:00Z"',
        (str,),
        lambda text: datetime.datetime.fromisoformat(_normalize_time(text)),
    ),
    datetime.date: _build_scalar('a date such as "2030-01-31"', (str,), datetime.date.fromisoformat),
    datetime.time: _build_scalar(
        'a time of day such as "08:00:00"', (str,), lambda text: datetime.time.fromisoformat(_normalize_time(text))
    ),
    datetime.timedelta: _build_scalar("seconds", (int, float), lambda seconds: datetime.timedelta(seconds=seconds)),
}


def _build_choice(choices: Iterable[object]) -> Decoder:
    forms = [(to_json(choice), choice) for choice in choices]

    def decode_choice(data: object) -> Any:
        for form, choice in forms:
            if form == data and isinstance(form, bool) == isinstance(data, bool):
                return choice
        raise InvalidValueError(f"expected one of {quote([form for form, _ in forms])}")

    return decode_choice


def _decode_member(decoder: Decoder, data: object, step: str | int) -> Any:
    try:
        return decoder(data)
    except InvalidValueError as error:
        error.steps.insert(0, step)
        raise


def _require_list(data: object) -> list[Any]:
    if not isinstance(data, list):
        raise _mismatch("a list", data)
    return cast("list[Any]", data)


def _require_dict(data: object) -> dict[str, Any]:
    if not isinstance(data, dict):
        raise _mismatch("an object", data)
    return cast("dict[str, Any]", data)


def _build_collection(item: object, collect: Decoder) -> Decoder:
    decoder = find_decoder(item)
    return lambda data: collect([_decode_member(decoder, one, at) for at, one in enumerate(_require_list(data))])


def _build_tuple(items: Iterable[object], collect: Decoder) -> Decoder:
    decoders = [find_decoder(item) for item in items]

    def decode_tuple(data: object) -> Any:
        members = _require_list(data)
        if len(members) != len(decoders):
            raise InvalidValueError(f"expected {len(decoders)} items; got {len(members)}")
        return collect([_decode_member(decoders[at], one, at) for at, one in enumerate(members)])

    return decode_tuple


def _build_mapping(key: object, value: object) -> Decoder:
    key_decoder, value_decoder = find_decoder(key), find_decoder(value)

    def decode_key(name: str) -> Any:
        try:
            return key_decoder(name)
        except InvalidValueError:
            if not re.fullmatch("-?[0-9]{1,100}", name):
                raise
            return int(name) if key is int else key_decoder(int(name))

    return lambda data: {
        _decode_member(decode_key, name, name): _decode_member(value_decoder, one, name)
        for name, one in _require_dict(data).items()
    }


def _build_union(members: tuple[Any, ...]) -> Decoder:
    """Prefers the member whose JSON form is exactly the data, because a dataclass also accepts further fields."""
    is_optional = types.NoneType in members
    # Try int first, because the float decoder would accept 1 too.
    ordered = sorted((one for one in members if one is not types.NoneType), key=lambda one: one is not int)
    decoders = [find_decoder(member) for member in ordered]

    def decode_union(data: object) -> Any:
        if data is None and is_optional:
            return None
        if len(decoders) == 1:
            return decoders[0](data)
        matches: list[Any] = []
        errors: list[InvalidValueError] = []
        for decoder in decoders:
            try:
                matches.append(decoder(data))
            except InvalidValueError as error:
                errors.append(error)
        if matches:
            return matches[0] if len(matches) == 1 else next((m for m in matches if to_json(m) == data), matches[0])
        names = (getattr(member, "__name__", member) for member in ordered)
        reasons = ", ".join(f"{name} ({error})" for name, error in zip(names, errors, strict=True))
        raise InvalidValueError(f"it matches none of {reasons}")

    return decode_union


class _Record:
    """Decodes a dataclass or a TypedDict. Unknown fields are accepted, so that a producer can be deployed first."""

    def __init__(self, cls: Any, arguments: tuple[Any, ...]) -> None:
        self._cls, self._arguments = cls, arguments
        self._is_dataclass = dataclasses.is_dataclass(cls)

    @functools.cached_property
    def _fields(self) -> list[tuple[str, Decoder, bool]]:
        """The name and decoder of each field, and whether it is required. Lazy, because a class may refer to itself."""
        cls = self._cls
        hints = _read_hints(cls)
        if self._is_dataclass:
            required = {
                field.name: field.default is field.default_factory is dataclasses.MISSING
                for field in dataclasses.fields(cls)
                if field.init
            }
        else:
            # With postponed annotations, __required_keys__ misses the qualifiers.
            qualifiers = {name: getattr(typing.get_origin(hint), "_name", None) for name, hint in hints.items()}
            required = {
                name: qualifier == "Required" or (qualifier != "NotRequired" and name in cls.__required_keys__)
                for name, qualifier in qualifiers.items()
            }
        parameters = getattr(cls, "__parameters__", ())
        return [
            (name, find_decoder(_bind(hints[name], parameters, self._arguments)), required[name]) for name in required
        ]

    def __call__(self, data: object) -> Any:
        given = _require_dict(data)
        values: dict[str, Any] = {}
        for name, decoder, is_required in self._fields:
            if name in given:
                values[name] = _decode_member(decoder, given[name], name)
            elif is_required:
                raise InvalidValueError("it is required", [name])
        if not self._is_dataclass:
            return {**given, **values}
        try:
            return self._cls(**values)
        except (ValueError, TypeError, AssertionError) as error:  # From __post_init__.
            raise InvalidValueError(str(error) or type(error).__name__) from error


def _read_hints(cls: type) -> dict[str, Any]:
    try:
        return typing.get_type_hints(cls, localns={cls.__name__: cls}, include_extras=True)
    except NameError as error:
        advice = "Define or import the type at the top level of the module, outside of TYPE_CHECKING."
        raise TypeError(f"Cannot resolve the annotations of {cls.__name__}: {error}. {advice}") from error


def _bind(hint: Any, parameters: tuple[Any, ...], arguments: tuple[Any, ...]) -> Any:
    """Replaces the type variables of a generic class or alias."""
    bound = dict(zip(parameters, arguments, strict=False))
    if isinstance(hint, typing.TypeVar):
        return bound.get(hint, Any)
    own = getattr(hint, "__parameters__", ()) if typing.get_origin(hint) else ()
    return hint[tuple(bound.get(one, Any) for one in own)] if own else hint


def _build_adapter(annotation: object) -> Decoder:
    """Leaves a type to Pydantic, if the application uses it."""
    advice = "Use JSON types, dataclasses, TypedDicts or Pydantic 2 models."
    unsupported = TypeError(f"The type {quote(annotation)} has no JSON form. {advice}")
    pydantic = sys.modules.get("pydantic")
    if pydantic is None or not hasattr(pydantic, "TypeAdapter") or annotation is bytes:
        raise unsupported
    try:
        adapter = pydantic.TypeAdapter(annotation)
    except pydantic.PydanticUserError as error:
        raise unsupported from error

    def decode_model(data: object) -> Any:
        try:
            # A strict model accepts a string for a datetime only in JSON mode.
            return adapter.validate_json(dumps(data))
        except pydantic.ValidationError as error:
            first = error.errors()[0]
            raise InvalidValueError(first["msg"], first["loc"]) from None

    return decode_model


def _check_classes(value: Any, decoded: Any) -> None:
    """Refuses a record that would arrive as another class, such as the second of two with the same fields."""
    sent, received = cast("type[Any]", type(value)), cast("type[Any]", type(decoded))
    members: Iterable[tuple[Any, Any, Any]] = ()
    if _is_record(sent) and _is_record(received):
        if sent is not received:
            advice = "name its class in the annotation, and tell classes apart by a Literal field"
            raise InvalidValueError(f"this {sent.__name__} would arrive as {received.__name__}; {advice}")
        names: Iterable[str] = getattr(sent, "__dataclass_fields__", None) or value.__dict__
        members = ((name, getattr(value, name, None), getattr(decoded, name, None)) for name in names)
    elif sent in (list, tuple) and received in (list, tuple):
        members = zip(range(len(value)), value, decoded, strict=False)
    elif sent is dict and received is dict:
        members = ((key, member, decoded.get(key)) for key, member in value.items())
    for step, member, counterpart in members:
        if not isinstance(member, str | int | float):
            _decode_member(functools.partial(_check_classes, member), counterpart, step)


def _is_record(cls: type[Any]) -> bool:
    return dataclasses.is_dataclass(cls) or is_model(cls)
