"""AES-256-GCM with one key, and the forms in which Reeve stores its output."""

from __future__ import annotations

import base64
import hmac
import importlib
import json
import os
import re
from typing import Any, cast

from .._errors import ReeveError, invalid_argument, quote
from .._json import dumps

NONCE_BYTES = 12
LEAD_LENGTH = 100
"""The first token of a text has this many characters, so that a console can abbreviate the text without the key."""

_LOG_PIECE = re.compile(r"[^\n]{0,127}\n|[^\n]{1,128}")
"""Up to 512 bytes, because the tail of a log keeps only whole tokens."""
_ENVELOPE_BYTES_MAX = 180
"""What an envelope adds to the base64 of its plaintext."""


def load_aead() -> Any:
    """Only an application that has keys needs the package."""
    try:
        return importlib.import_module("cryptography.hazmat.primitives.ciphers.aead").AESGCM
    except ImportError as error:
        advice = 'Install it with "pip install cryptography", or install the extra reeve-tasks[encryption].'
        raise invalid_argument("Encryption requires the package cryptography.", advice) from error


def is_envelope(form: object) -> bool:
    return isinstance(form, dict) and cast("dict[str, object]", form).get("$reeve") == "encrypted"


def limit_plaintext(envelope_bytes_max: int) -> int:
    """Returns how many bytes of JSON fit into an envelope of this size."""
    return (envelope_bytes_max - _ENVELOPE_BYTES_MAX) // 4 * 3


class Cipher:
    """With a `scope`, the nonce derives from it and the plaintext, so that a process without keys sees a repeat."""

    def __init__(self, key_id: str, key: bytes) -> None:
        self.key_id = key_id
        self._aead, self._associated = load_aead()(key), key_id.encode()
        self._nonce_key = hmac.digest(key, b"reeve nonce", "sha256")
        self._check = base64.b64encode(hmac.digest(key, b"reeve check", "sha256")[:6]).decode()
        """Lets a process without keys notice a wrong key under the right id."""

    def encrypt_json(self, text: bytes, scope: str | None = None) -> dict[str, str]:
        return {"$reeve": "encrypted", "key": self.key_id, "value": self._encrypt(text, scope), "check": self._check}

    def encrypt_value(self, form: object, scope: str | None = None) -> dict[str, str]:
        return self.encrypt_json(dumps(form), scope)

    def encrypt_text(self, text: str) -> str:
        return "".join(self._to_token(part) for part in (text[:LEAD_LENGTH], text[LEAD_LENGTH:]) if part)

    def encrypt_log(self, text: str, length_max: float = float("inf")) -> str:
        """Returns a line for each token. It drops the start of a log whose tokens would exceed `length_max`."""
        lines, length = list[str](), 0
        for piece in reversed(_LOG_PIECE.findall(text)):
            if length > length_max:
                break
            lines.append(f"{self._to_token(piece)}\n")
            length += len(lines[-1])
        return "".join(reversed(lines))

    def decrypt_value(self, data: str) -> Any:
        """Returns the stored form. Raises `decryption_failed`."""
        try:
            return json.loads(self.decrypt(data))
        except (ValueError, RecursionError):
            raise self._fail() from None

    def decrypt(self, data: str) -> bytes:
        """Raises `decryption_failed`."""
        try:
            raw = base64.b64decode(data, validate=True)
            return self._aead.decrypt(raw[:NONCE_BYTES], raw[NONCE_BYTES:], self._associated)
        except Exception:  # The class of a wrong tag belongs to the optional package.
            raise self._fail() from None

    def _encrypt(self, plain: bytes, scope: str | None) -> str:
        if scope is None:
            nonce = os.urandom(NONCE_BYTES)
        else:
            nonce = hmac.digest(self._nonce_key, b"%b\0%b" % (scope.encode(), plain), "sha256")[:NONCE_BYTES]
        return base64.b64encode(nonce + self._aead.encrypt(nonce, plain, self._associated)).decode()

    def _to_token(self, text: str) -> str:
        return f"[reeve:encrypted:{self.key_id}:{self._encrypt(text.encode(errors='replace'), None)}]"

    def _fail(self) -> ReeveError:
        message = f"The encryption key {quote(self.key_id)} does not decrypt a value that names it."
        advice = "Check that every process has the same key under this id. Never give an id to another key."
        return ReeveError("decryption_failed", message, advice=advice, encryption_key_id=self.key_id)
