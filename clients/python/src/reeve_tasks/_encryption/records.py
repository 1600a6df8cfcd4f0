"""Decrypts the values and texts in what a console sends."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any, TypeAlias, cast

from .._errors import ReeveError
from .cipher import Cipher, is_envelope
from .keyring import missing_key

FindCipher: TypeAlias = Callable[[str], Cipher]
"""Raises `encryption_key_missing`."""

_TOKEN = re.compile(r"\[reeve:encrypted:([\w.-]{1,64}):([A-Za-z0-9+/=]+)\](\n?)", re.ASCII)
_CUT_TOKEN = re.compile(r"^…[\w.:+/=-]*\]\n(?=\[reeve:encrypted:)")
"""What the cut in front of a log's tail has left of a token."""
_REPEATED_DESCRIPTION = re.compile(r"(\[encrypted with key [\w.-]+\]\n?)\1+")
_VALUE_FIELDS = frozenset(("payload", "input", "result", "value", "published", "fields", "saved", "recorded"))
"""They hold the application's values, in which a string is data even if it looks like a token."""


def decrypt_record(record: Any, find: FindCipher, *, keep: bool = False, field: str = "") -> Any:
    """Returns a copy. A text that cannot be decrypted is replaced by the name of its key.

    Such a value stays encrypted with `keep`, and otherwise raises `encryption_key_missing` or `decryption_failed`.
    """
    if field in _VALUE_FIELDS or is_envelope(record):
        return _decrypt_values(record, find, keep)
    if isinstance(record, str):
        return _decrypt_text(record, find, is_log=field == "log") if "[reeve:encrypted:" in record else record
    if isinstance(record, list):
        return [decrypt_record(one, find, keep=keep, field=field) for one in cast("list[Any]", record)]
    if not isinstance(record, dict):
        return record
    # The application names steps and hosts, and may call one "result".
    is_named = field in ("steps", "hosts")
    fields = cast("dict[str, Any]", record).items()
    return {name: decrypt_record(one, find, keep=keep, field="" if is_named else name) for name, one in fields}


def list_key_ids(decrypt: Callable[[FindCipher], object]) -> set[str]:
    """Returns the keys for which a call of `decrypt_record` with `keep` asks."""
    ids: set[str] = set()

    def note(key_id: str) -> Cipher:
        ids.add(key_id)
        raise missing_key(key_id)

    decrypt(note)
    return ids


def _decrypt_values(form: Any, find: FindCipher, keep: bool) -> Any:
    """Only a whole value is encrypted, but an answer may hold several, or a signal with its name."""
    if is_envelope(form):
        try:
            return find(str(form.get("key"))).decrypt_value(form.get("value"))
        except ReeveError:
            if keep:
                return form
            raise
    if isinstance(form, list):
        return [_decrypt_values(one, find, keep) for one in cast("list[Any]", form)]
    if not isinstance(form, dict):
        return form
    fields = cast("dict[str, Any]", form)
    names = _VALUE_FIELDS.intersection(fields)
    return fields | {name: _decrypt_values(fields[name], find, keep) for name in names} if names else fields


def _decrypt_text(text: str, find: FindCipher, *, is_log: bool) -> str:
    def replace(match: re.Match[str]) -> str:
        key_id, data, line_end = match.groups()
        try:
            # In a log, the line break after a token is not part of the text.
            return find(key_id).decrypt(data).decode(errors="replace") + ("" if is_log else line_end)
        except ReeveError:
            return f"[encrypted with key {key_id}]{line_end}"

    # One text may consist of several tokens, but needs only one description.
    return _REPEATED_DESCRIPTION.sub(r"\1", _TOKEN.sub(replace, _CUT_TOKEN.sub("…", text) if is_log else text))
