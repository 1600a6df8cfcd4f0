"""Validates the stored form against an annotation, and builds the annotated type from it.

An annotation also reads the plain JSON that an HTTP client sends and that release 1 has stored, such as a time as text.
"""

from __future__ import annotations

import collections.abc as abc
import contextlib
import dataclasses
import datetime
import decimal
import enum
import functools
import inspect
import pathlib
import re
import types
import typing
import uuid
from collections.abc import Callable, Iterable, Iterator
from typing import Any, TypeAlias, cast

from .._errors import quote
from .._json import INTEGER_MAX, InvalidValueError, at, to_json
from .forms import collect, find_tag, from_stored, read_entries, read_items
from .models import build_adapter
from .times import normalize_iso
from .writer import Writer

Decoder: TypeAlias = Callable[[Any], Any]

_COLLECTIONS: dict[object, type[Any]] = {
    **dict.fromkeys([list, abc.Sequence, abc.MutableSequence, abc.Collection, abc.Iterable], list),
    **dict.fromkeys([set, abc.Set, abc.MutableSet], set),
    frozenset: frozenset,
    tuple: tuple,
}
_MAPPINGS = (dict, abc.Mapping, abc.MutableMapping)
_QUALIFIERS = ("Required", "NotRequired", "ReadOnly", "Final")


def find_decoder(annotation: object) -> Decoder:
    """Raises `TypeError` for a type that cannot be stored."""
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
        return from_stored
    if origin is typing.Annotated:
        has_rules = any(type(one).__module__.startswith(("pydantic", "annotated_types")) for one in arguments[1:])
        return build_adapter(annotation) if has_rules else find_decoder(arguments[0])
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
        return _build_collection(arguments[0] if arguments else Any, origin)
    if origin in _MAPPINGS:
        return _build_mapping(*(arguments or (Any, Any)))
    return _SCALARS.get(origin) or _build_class(origin, annotation)


def _build_class(cls: Any, annotation: Any) -> Decoder:
    if not inspect.isclass(cls) or hasattr(cls, "__pydantic_validator__"):
        return build_adapter(annotation)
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
    return build_adapter(annotation)


def _mismatch(expected: str, data: object) -> InvalidValueError:
    """Names only the type of the value, because an error is visible to people who may not read payloads."""
    found = find_tag(data) or ("None" if data is None else type(data).__name__)
    return InvalidValueError(f"expected {expected}; got {found[:30]}")


def _build_scalar(expected: str, accepted: tuple[type, ...], convert: Decoder, *, own: type | None = None) -> Decoder:
    """A value of the class `own` needs no conversion."""

    def decode_scalar(data: object) -> Any:
        value = from_stored(data)
        if type(value) is own:
            return value
        if type(value) not in accepted:
            raise _mismatch(expected, data)
        try:
            return convert(value)
        except (ValueError, ArithmeticError):
            raise InvalidValueError(f"expected {expected}") from None

    return decode_scalar


def _to_integer(number: float) -> int:
    """A larger float may have been rounded."""
    if not number.is_integer() or abs(number) > INTEGER_MAX:
        raise ValueError
    return int(number)


def _to_float(number: int) -> float:
    if float(number) != number:
        raise ValueError
    return float(number)


def _to_decimal(data: object) -> decimal.Decimal:
    number = decimal.Decimal(str(data))
    if not number.is_finite():
        raise ValueError
    return number


_CONVERSIONS: dict[type, tuple[str, tuple[type, ...], Decoder]] = {
    types.NoneType: ("None", (), from_stored),
    str: ("a string", (), str),
    bool: ("a boolean", (), bool),
    bytes: ("bytes", (), bytes),
    bytearray: ("bytes", (bytes,), bytearray),
    int: ("an integer", (float,), _to_integer),
    float: ("a number", (int,), _to_float),
    decimal.Decimal: ('a decimal such as "9.99"', (str, int, float), _to_decimal),
    uuid.UUID: ("a UUID", (str,), uuid.UUID),
    datetime.datetime: (
        'a time such as "2030-01-31T08:00:00Z"',
        (str,),
        lambda text: datetime.datetime.fromisoformat(normalize_iso(text)),
    ),
    datetime.date: ('a date such as "2030-01-31"', (str,), datetime.date.fromisoformat),
    datetime.time: (
        'a time of day such as "08:00:00"',
        (str,),
        lambda text: datetime.time.fromisoformat(normalize_iso(text)),
    ),
    datetime.timedelta: ("a duration or seconds", (int, float), lambda seconds: datetime.timedelta(seconds=seconds)),
}
_SCALARS: dict[object, Decoder] = {cls: _build_scalar(*rule, own=cls) for cls, rule in _CONVERSIONS.items()}
_SCALARS[None] = _SCALARS[types.NoneType]


def _list_forms(value: object) -> Iterator[Any]:
    """Yields each form in which a value may be stored."""
    for write in (Writer(is_exact=False).write, Writer(is_exact=True).write, to_json):
        with contextlib.suppress(InvalidValueError):
            yield write(value)


def _build_choice(choices: Iterable[object]) -> Decoder:
    known = [(list(_list_forms(choice)), choice) for choice in choices]

    def decode_choice(data: object) -> Any:
        for forms, choice in known:
            if any(form == data and isinstance(form, bool) == isinstance(data, bool) for form in forms):
                return choice
        raise InvalidValueError(f"expected one of {quote([forms[0] for forms, _ in known if forms])}")

    return decode_choice


def _require_sequence(data: object) -> list[Any]:
    items = read_items(data)
    if items is None or items[0] not in (list, tuple):
        raise _mismatch("a list", data)
    return items[1]


def _require_entries(data: object) -> Iterable[tuple[Any, Any]]:
    if (entries := read_entries(data)) is None:
        raise _mismatch("an object", data)
    return entries


def _build_collection(item: object, origin: Any) -> Decoder:
    """An abstract annotation, such as `Sequence`, keeps the class that was sent."""
    decoder, default = find_decoder(item), _COLLECTIONS[origin]

    def decode_collection(data: object) -> Any:
        if (found := read_items(data)) is None:
            raise _mismatch("a list", data)
        sent, items = found
        cls: Any = sent if issubclass(sent, origin) else default
        if sent in (set, frozenset) and cls in (list, tuple):
            raise _mismatch("a list", data)
        members = [at(index, decoder, one) for index, one in enumerate(items)]
        return cls(members) if sent is list else collect(cls, members)

    return decode_collection


def _build_tuple(items: Iterable[object], build: Decoder) -> Decoder:
    decoders = [find_decoder(item) for item in items]

    def decode_tuple(data: object) -> Any:
        members = _require_sequence(data)
        if len(members) != len(decoders):
            raise InvalidValueError(f"expected {len(decoders)} items; got {len(members)}")
        return build([at(index, decoders[index], one) for index, one in enumerate(members)])

    return decode_tuple


def _build_mapping(key: object, value: object) -> Decoder:
    key_decoder, value_decoder = find_decoder(key), find_decoder(value)

    def decode_key(name: object) -> Any:
        try:
            return key_decoder(name)
        except InvalidValueError:
            if not isinstance(name, str) or not re.fullmatch("-?[0-9]{1,100}", name):
                raise
            return int(name) if key is int else key_decoder(int(name))

    return lambda data: collect(
        dict, [(at(name, decode_key, name), at(name, value_decoder, one)) for name, one in _require_entries(data)]
    )


def _build_union(members: tuple[Any, ...]) -> Decoder:
    """Prefers the member that is stored as exactly this data, because a dataclass also accepts further fields."""
    is_optional = types.NoneType in members
    # Try int first, because the float decoder would accept 1 too.
    ordered = sorted((one for one in members if one is not types.NoneType), key=lambda one: one is not int)
    decoders = [find_decoder(member) for member in ordered]

    def decode_union(data: object) -> Any:
        if is_optional and (data is None or find_tag(data) == "undefined"):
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
            return matches[0] if len(matches) == 1 else next((m for m in matches if data in _list_forms(m)), matches[0])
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
        given = {key: one for key, one in _require_entries(data) if isinstance(key, str)}
        values: dict[str, Any] = {}
        for name, decoder, is_required in self._fields:
            if name in given:
                values[name] = at(name, decoder, given[name])
            elif is_required:
                raise InvalidValueError("it is required", [name])
        if not self._is_dataclass:
            return {name: values[name] if name in values else at(name, from_stored, given[name]) for name in given}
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
