"""Reads the stored form without an annotation. docs/reference/rules/values.md describes its tags."""

from __future__ import annotations

import base64
import decimal
import re
import uuid
from collections.abc import Callable, Iterable
from typing import Any, TypeVar, cast

from .._errors import quote
from .._json import INTEGER_MAX, InvalidValueError, at, class_of
from .times import TIME_READERS

T = TypeVar("T")

TAG = "$reeve"
"""Its value is the name of a type, or in an object an object that lists the `unset` or `undefined` fields."""
COLLECTION_TAGS: dict[type[Any], str] = {tuple: "tuple", set: "Set", frozenset: "frozenset"}

_COLLECTIONS = {tag: cls for cls, tag in COLLECTION_TAGS.items()}
_UNDEFINED = {TAG: "undefined"}


def find_tag(form: Any) -> str | None:
    tag = cast("dict[str, object]", form).get(TAG) if isinstance(form, dict) else None
    return tag if isinstance(tag, str) else None


def read_items(form: Any) -> tuple[type[Any], list[Any]] | None:
    """Returns the class and the stored members of a list, a tuple or a set."""
    if isinstance(form, list):
        return list, cast("list[Any]", form)
    cls = _COLLECTIONS.get(find_tag(form) or "")
    return None if cls is None else (cls, _unwrap(form, list))


def read_entries(form: Any) -> Iterable[tuple[Any, Any]] | None:
    """Returns the stored keys and members of an object or a Map. An object lacks a field that is `undefined`."""
    tag = find_tag(form)
    if tag in ("Map", "object"):
        pairs: list[Any] = _unwrap(form, list)
        if not all(type(pair) is list and len(cast(Any, pair)) == 2 for pair in pairs):
            raise _malformed(tag)
        if tag == "object" and not all(type(key) is str for key, _ in pairs):
            raise _malformed(tag)
        return [(key, member) for key, member in pairs if tag == "Map" or member != _UNDEFINED]
    if tag is not None or not isinstance(form, dict):
        return None
    fields = cast("dict[str, Any]", form)
    if TAG in fields:
        read_unset(form)
    return [pair for pair in fields.items() if pair[0] != TAG and pair[1] != _UNDEFINED]


def read_unset(form: Any) -> list[str]:
    """Returns the keys of the fields that the sender's model had at their defaults."""
    notes: Any = form.get(TAG, {}) if find_tag(form) is None else {}
    lists = cast("dict[str, Any]", notes) if isinstance(notes, dict) else None
    if lists is None or not lists.keys() <= {"unset", "undefined"} or not all(map(_is_names, lists.values())):
        raise InvalidValueError(f"the key {TAG!r} is reserved for the name of a type")
    return lists.get("unset", [])


def from_stored(form: Any) -> Any:
    """Builds the value, which shares no list or dict with the form. Raises `InvalidValueError`."""
    cls: Any = form.__class__
    if cls is not dict and cls is not list:
        # JavaScript writes a whole number up to 1e21 without an exponent.
        return float(str(form)) if cls is int and abs(form) > INTEGER_MAX else form
    if cls is list or TAG not in form:
        return _copy_plain(form)
    if (items := read_items(form)) is not None:
        return collect(items[0], _copy_plain(items[1]))
    if (entries := read_entries(form)) is not None:
        return collect(dict, [(from_stored(key), at(key, from_stored, one)) for key, one in entries])
    return _read_tagged(form)


def collect(cls: Callable[[Any], Any], members: list[Any]) -> Any:
    """Builds a collection that has all the members, or a dict that has all the pairs."""
    try:
        collection = cls(members)
    except TypeError:
        raise InvalidValueError("a dict or a list cannot be a key, or a member of a set") from None
    if len(collection) != len(members):
        raise InvalidValueError("two of its keys or members are equal")
    return collection


def _copy_plain(form: Any) -> Any:
    """The fast path for a list, or an object without the tag."""
    copy, is_list = form.copy(), class_of(form) is list
    step = None
    try:
        for step, member in enumerate(form) if is_list else form.items():
            if type(member) is str:
                continue
            if is_list or member != _UNDEFINED:
                copy[step] = from_stored(member)
            else:
                del copy[step]
    except InvalidValueError as error:
        error.steps.insert(0, cast("str | int", step))
        raise
    return copy


def _read_tagged(form: Any) -> Any:
    tag: str = form[TAG]
    if tag == "undefined":
        if form != _UNDEFINED:
            raise _malformed(tag)
        return None
    if tag == "float":
        return float(str(_unwrap(form, int, float)))
    if tag not in _TEXT_READERS:
        raise InvalidValueError("it is encrypted" if tag == "encrypted" else f"the type {quote(tag)} is unknown")
    try:
        return _TEXT_READERS[tag](_unwrap(form, str))
    except InvalidValueError:
        raise
    except (ValueError, ArithmeticError):
        raise _malformed(tag) from None


def _unwrap(form: Any, *classes: type[Any]) -> Any:
    if len(form) != 2 or type(form.get("value")) not in classes:
        raise _malformed(form[TAG])
    return form["value"]


def _is_names(names: object) -> bool:
    return isinstance(names, list) and all(isinstance(name, str) for name in cast("list[object]", names))


def _malformed(tag: str) -> InvalidValueError:
    return InvalidValueError(f"it is not a {tag} that Python can read")


def _build_reader(pattern: str, convert: Callable[[str], object]) -> Callable[[str], object]:
    """Python's constructors accept more than the other readers of the stored form."""

    def read(text: str) -> object:
        if not re.fullmatch(pattern, text, re.ASCII):
            raise ValueError
        return convert(text)

    return read


_TEXT_READERS: dict[str, Callable[[str], object]] = {
    **TIME_READERS,
    **dict.fromkeys(["bytes", "Buffer"], lambda text: base64.b64decode(text, validate=True)),
    "number": _build_reader("NaN|-?Infinity|-0", float),
    "bigint": _build_reader(r"-?\d+", int),
    "Decimal": _build_reader(r"[+-]?(\d+\.?\d*|\.\d+)([eE][+-]?\d+)?", decimal.Decimal),
    "UUID": uuid.UUID,
}
