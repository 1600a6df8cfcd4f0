"""The one rule for all values: each arrives as it was sent, or is refused with the path of the offending field.

`encode` enforces it by decoding its own output. It raises `InvalidValueError`, as does `decode`. Both raise `TypeError`
for an annotation that cannot be stored.
"""

from __future__ import annotations

import contextlib
import functools
from collections.abc import Generator
from typing import Any

from .._json import InvalidValueError
from .compare import ChangedValueError, require_same
from .decoders import find_decoder
from .forms import from_stored
from .records import refuse_renamed
from .writer import Writer

UNKNOWN_TYPE: Any = object()
"""The annotation for a reader whose type the sender cannot know, as that of a signal or of a handler by name."""


def encode(value: object, annotation: object, *, is_recorded: bool = False) -> Any:
    """Returns the stored form for a reader with this annotation. With `is_recorded`, it uses `decode_recorded`."""
    with _limit_depth():
        if annotation is UNKNOWN_TYPE:
            return Writer(is_exact=True, write_record=_encode_as_own_class).write(value)
        if annotation is not Any:
            return _encode_as(value, annotation, is_recorded=is_recorded)
        writer = Writer(is_exact=True)
        form = writer.write(value)
        if writer.needs_annotation:
            require_same(value, from_stored(form))
        return form


def decode(form: object, annotation: object = Any) -> Any:
    """Builds a value of the annotated type. It shares no list or dict with the form."""
    with _limit_depth():
        return find_decoder(annotation)(form)


def decode_recorded(form: object, annotation: object) -> Any:
    """Like `decode`, for a value that some version of the same annotation has written: a result."""
    value = decode(form, annotation)
    if annotation is not Any:
        with _limit_depth():
            refuse_renamed(value, form)
    return value


def decode_repeatable(form: object, annotation: object) -> Any:
    """Like `decode`, for a value that every replay builds again."""
    value = decode(form, annotation)
    try:
        if annotation is not Any:
            require_same(value, decode(form, annotation))
    except ChangedValueError as error:
        problem = "a default or a validator gives it another value on every replay; send it, or generate it in a step"
        raise InvalidValueError(problem, error.steps) from None
    return value


def _encode_as(value: object, annotation: object, *, is_open: bool = False, is_recorded: bool = False) -> Any:
    """Prefers the form with fewer tags, which programs in other languages read as plain JSON."""
    decoder = functools.partial(decode_recorded, annotation=annotation) if is_recorded else find_decoder(annotation)
    form = Writer(is_exact=False).write(value)
    try:
        require_same(value, decoder(form), is_open=is_open)
        return form
    except InvalidValueError:
        if (exact := Writer(is_exact=True).write(value)) == form:
            raise
    require_same(value, decoder(exact), is_open=is_open)
    return exact


def _encode_as_own_class(record: object) -> Any:
    """A reader in Python would use the same class."""
    try:
        return _encode_as(record, type(record), is_open=True)
    except ChangedValueError:
        raise
    except (InvalidValueError, TypeError):
        # The class cannot read it, so it cannot change it unnoticed. Another language may still read it.
        return Writer(is_exact=False).write(record)


@contextlib.contextmanager
def _limit_depth() -> Generator[None, None, None]:
    try:
        yield
    except RecursionError:
        raise InvalidValueError("it contains itself, or is nested too deeply") from None
