"""Leaves a type to Pydantic, if the application uses it."""

from __future__ import annotations

import sys
from collections.abc import Callable
from typing import Any, cast

from .._errors import quote
from .._json import InvalidValueError, dumps
from .forms import find_tag, from_stored
from .records import restore_unset


def build_adapter(annotation: object) -> Callable[[Any], Any]:
    """Raises `TypeError` for a type that Pydantic does not know either."""
    advice = "Use built-in types, dataclasses, TypedDicts or Pydantic 2 models."
    unsupported = TypeError(f"The type {quote(annotation)} cannot be stored. {advice}")
    pydantic = sys.modules.get("pydantic")
    if pydantic is None or not hasattr(pydantic, "TypeAdapter"):
        raise unsupported
    try:
        adapter = pydantic.TypeAdapter(annotation)
    except pydantic.PydanticUserError as error:
        raise unsupported from error

    def validate(form: object) -> Any:
        """A strict model accepts text for a UUID or an enum only in JSON mode, and a time zone only in Python mode."""
        if not _has_tags(form):
            return adapter.validate_json(dumps(from_stored(form)))
        try:
            return adapter.validate_python(from_stored(form))
        except pydantic.ValidationError as error:
            if not all(one["type"].endswith(("_type", "_instance_of")) for one in error.errors()):
                raise
        to_json = sys.modules["pydantic_core"].to_json
        adapter.validate_json(to_json(from_stored(form), bytes_mode="base64"))
        return adapter.validate_python(from_stored(form), strict=False)

    def decode_model(form: object) -> Any:
        try:
            value = validate(form)
        except pydantic.ValidationError as error:
            first = error.errors()[0]
            raise InvalidValueError(first["msg"], first["loc"]) from None
        restore_unset(value, form)
        return value

    return decode_model


def _has_tags(form: object) -> bool:
    if isinstance(form, dict):
        return find_tag(form) is not None or any(map(_has_tags, cast("dict[str, object]", form).values()))
    return isinstance(form, list) and any(map(_has_tags, cast("list[object]", form)))
