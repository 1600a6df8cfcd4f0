"""Encrypts what a client sends, and decrypts what it reads."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from typing import Any

from .._errors import ReeveError
from .cipher import Cipher
from .keyring import LOOKUP_SECONDS, Keyring, late_key, missing_key
from .records import decrypt_record, list_key_ids


class ClientKeys:
    """With `is_blocking`, its coroutines never suspend. Otherwise it looks keys up in a thread."""

    def __init__(self, keyring: Keyring, *, is_blocking: bool) -> None:
        self.keyring, self._is_blocking = keyring, is_blocking

    def choose_id(self, task: Mapping[str, Any]) -> str | None:
        return task.get("encryptionKeyId", self.keyring.default_id)

    async def encrypt_task(self, task: dict[str, Any], scope: str, key_id: str | None = None) -> dict[str, Any]:
        """Takes a task as the HTTP API does, with its signal. `scope` identifies a repeat, such as the task's id."""
        if (key_id := key_id or self.choose_id(task)) is None:
            return task
        if "handler" not in task and "event" not in task:
            message = "A command cannot be encrypted: its arguments, environment and output are stored as text."
            advice = "Run the program from a handler, or submit the command with a client that has no default key."
            raise ReeveError("invalid_task", message, advice=advice)
        cipher = await self._get(key_id)
        encrypted = {**task, "payload": cipher.encrypt_value(task["payload"], scope), "encryptionKeyId": key_id}
        if "signal" in task:
            encrypted["signal"] = await self.encrypt_signal(task["signal"], key_id)
        return encrypted

    async def encrypt_signal(self, signal: dict[str, Any], key_id: str | None) -> dict[str, Any]:
        if key_id is None:
            return signal
        return {**signal, "payload": (await self._get(key_id)).encrypt_value(signal["payload"])}

    async def decrypt(self, record: Any, *, keep: bool = False) -> Any:
        """See `decrypt_record`."""
        found: dict[str, Cipher | ReeveError] = {}
        for key_id in list_key_ids(lambda find: decrypt_record(record, find, keep=True)):
            try:
                found[key_id] = await self._get(key_id)
            except ReeveError as error:
                found[key_id] = error

        def find(key_id: str) -> Cipher:
            if isinstance(one := found.get(key_id) or missing_key(key_id), ReeveError):
                raise one
            return one

        return decrypt_record(record, find, keep=keep) if found else record

    async def _get(self, key_id: str) -> Cipher:
        if self._is_blocking or self.keyring.is_cached(key_id):
            return self.keyring.get(key_id)
        try:
            return await asyncio.wait_for(asyncio.to_thread(self.keyring.get, key_id), LOOKUP_SECONDS)
        except asyncio.TimeoutError:
            raise late_key(key_id) from None
