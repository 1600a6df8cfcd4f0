"""Finds keys by id. No message quotes a key, or an invalid id, which may be a key in the wrong place."""

from __future__ import annotations

import base64
import functools
import inspect
import json
import os
import re
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import TypeAlias, cast

from .._errors import ReeveError, invalid_argument, quote
from .cipher import Cipher, load_aead

FILE_VARIABLE, ID_VARIABLE = "REEVE_ENCRYPTION_KEY_FILE", "REEVE_ENCRYPTION_KEY_ID"
KEY_BYTES = 32
FOUND_SECONDS, MISSING_SECONDS = 10.0, 1.0
LOOKUP_SECONDS = 10.0
"""How long a worker or an async client waits for the application's function."""
CACHED_MAX = 10_000

_KEY_ID = re.compile(r"[A-Za-z0-9][A-Za-z0-9_.-]{0,63}")
_FindKey: TypeAlias = Callable[[str], object]


@dataclass(frozen=True, kw_only=True, eq=False)
class Encryption:
    """The keys with which a process encrypts and decrypts tasks. A key is 32 random bytes, or their base64."""

    keys: Mapping[str, str | bytes] | Callable[[str], str | bytes | None] | None = field(default=None, repr=False)
    """By id, or a `def` function that returns a key or None. Any thread may call it. A key is cached for 10 seconds."""
    key_file: str | os.PathLike[str] | None = None
    """Replaces `keys`: a JSON file with the keys by id. Changes apply within 10 seconds."""
    key_id: str | None = None
    """The key of the tasks that name none. A worker with this option runs only encrypted tasks."""


class Keyring:
    """Safe across threads and forks. It has no lock, so concurrent callers may each look a key up."""

    def __init__(
        self, find_key: _FindKey | None, default_id: str | None = None, clock: Callable[[], float] = time.monotonic
    ) -> None:
        self.has_keys, self.default_id = find_key is not None, default_id
        self._find_key, self._clock = find_key, clock
        self._cached: dict[str, tuple[float, Cipher | str]] = {}
        """When each expires, with its cipher or the reason why there is none."""

    def is_cached(self, key_id: str) -> bool:
        """Whether `get` returns without a lookup."""
        return self._find_key is None or self._cached.get(key_id, (0,))[0] > self._clock()

    def get(self, key_id: str) -> Cipher:
        """Raises `encryption_key_missing`."""
        expires_at, found = self._cached.get(key_id, (0, ""))
        if expires_at <= (now := self._clock()):
            found = self._look_up(key_id)
            if len(self._cached) >= CACHED_MAX:
                self._cached.clear()
            self._cached[key_id] = now + (MISSING_SECONDS if isinstance(found, str) else FOUND_SECONDS), found
        if isinstance(found, str):
            raise missing_key(key_id, found)
        return found

    def _look_up(self, key_id: str) -> Cipher | str:
        try:
            # The id may come from stored data, and the application may build a path or a query from it.
            key = self._find_key(key_id) if self._find_key is not None and _KEY_ID.fullmatch(key_id) else None
            return "" if key is None else Cipher(key_id, _parse_key(key_id, key))
        except Exception as error:
            return str(error) if isinstance(error, ReeveError) else f"{type(error).__name__}: {error}"


def missing_key(key_id: str, cause: str = "") -> ReeveError:
    if cause:
        message = f"Cannot load the encryption key {quote(key_id)}: {cause}"
        return ReeveError("encryption_key_missing", message, encryption_key_id=key_id)
    message = f"This process does not have the encryption key {quote(key_id)}."
    advice = f"Supply it with `encryption` or the file in {FILE_VARIABLE}. If it was deleted, its values are erased."
    return ReeveError("encryption_key_missing", message, advice=advice, encryption_key_id=key_id)


def late_key(key_id: str) -> ReeveError:
    return missing_key(key_id, f"No answer within {LOOKUP_SECONDS:g} s.")


def require_key_id(key_id: object, name: str, code: str = "invalid_argument") -> str:
    if isinstance(key_id, str) and _KEY_ID.fullmatch(key_id):
        return key_id
    advice = 'Use 1 to 64 letters, digits, ".", "_" or "-", starting with a letter or digit.'
    raise ReeveError(code, f'{name} must be the id of a key, such as "k1".', advice=advice)


def open_keyring(encryption: object) -> Keyring:
    """Without the option, it reads the environment. Raises `invalid_argument`."""
    if isinstance(encryption, Encryption):
        return _open_option(encryption)
    if encryption is not None:
        raise invalid_argument("Invalid `encryption`.", 'Write Encryption(key_file="keys.json", key_id="k1").')
    path, key_id = (os.environ.get(name, "").strip() or None for name in (FILE_VARIABLE, ID_VARIABLE))
    return _open_variables(path, key_id)


@functools.lru_cache(maxsize=16)
def _open_variables(path: str | None, key_id: str | None) -> Keyring:
    if key_id is not None:
        require_key_id(key_id, ID_VARIABLE)
    if path is None and key_id is not None:
        raise invalid_argument(f"{ID_VARIABLE} is set, but {FILE_VARIABLE} is not.", "Set it to the file of keys.")
    return Keyring(None) if path is None else _open_option(Encryption(key_file=path, key_id=key_id))


@functools.lru_cache(maxsize=16)
def _open_option(encryption: Encryption) -> Keyring:
    """Cached, because each row of an outbox passes the option again."""
    if (encryption.keys is None) == (encryption.key_file is None):
        raise invalid_argument("Encryption requires either `keys` or `key_file`.")
    if encryption.key_id is not None:
        require_key_id(encryption.key_id, "`key_id`")
    load_aead()
    find_key = _check_keys(encryption.keys) if encryption.key_file is None else _follow_file(encryption.key_file)
    return Keyring(find_key, encryption.key_id)


def _check_keys(keys: object) -> _FindKey:
    if isinstance(keys, Mapping):
        by_id = cast("Mapping[object, object]", keys)
        for key_id, key in by_id.items():
            _parse_key(require_key_id(key_id, "Each name of a key"), key)
        return by_id.get
    if not callable(keys) or inspect.iscoroutinefunction(keys):
        raise invalid_argument('`keys` must have the keys by id, such as {"k1": key}, or be a `def` function.')
    return keys


def _follow_file(name: str | os.PathLike[str]) -> _FindKey:
    """Reads the file at once, so that a mistake stops the process at its start."""
    path = Path(name).absolute()
    _read_file(path)
    return lambda key_id: _read_file(path)(key_id)


def _read_file(path: Path) -> _FindKey:
    try:
        return _parse_file(path, path.read_bytes())
    except OSError as error:
        advice = 'Create it with "reeve encryption add-key".'
        raise invalid_argument(f"Cannot read the key file: {error}.", advice) from error


@functools.lru_cache(maxsize=1)
def _parse_file(path: Path, content: bytes) -> _FindKey:
    """Cached, because a file may have a key for each of many tenants."""
    try:
        keys: object = json.loads(content)
    except ValueError:
        keys = None
    if not isinstance(keys, dict):
        raise invalid_argument(f'The key file {path} must be a JSON object of keys by id, such as {{"k1": "BASE64"}}.')
    return _check_keys(cast("dict[str, object]", keys))


def _parse_key(key_id: str, key: object) -> bytes:
    if isinstance(key, bytes | bytearray | memoryview) and len(raw := bytes(cast(bytes, key))) == KEY_BYTES:
        return raw
    if isinstance(key, str) and re.fullmatch("[A-Za-z0-9+/]{43}=", key.strip()):
        return base64.b64decode(key)
    message = f"The encryption key {quote(key_id)} must be {KEY_BYTES} bytes, or their base64."
    raise invalid_argument(message, 'Create a key with "openssl rand -base64 32".')
