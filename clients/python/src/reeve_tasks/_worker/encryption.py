"""The edge of encryption in a worker. Handlers and their processes see plaintext, and consoles see ciphertext."""

from __future__ import annotations

import collections
import concurrent.futures
import threading
from collections.abc import Callable
from typing import Any

from .._encryption.cipher import Cipher
from .._encryption.keyring import LOOKUP_SECONDS, Keyring, late_key
from .._encryption.records import FindCipher, decrypt_record, list_key_ids
from .._errors import ReeveError
from .._json import dumps
from .._running.link import Json
from .._running.threads import Threads

LOG_LENGTH_MAX = 64 * 1024
"""Of the tokens of one piece of output. Short lines grow many times over."""

_lookups, _inboxes = Threads("reeve-key", count_max=32), Threads("reeve-inbox")


class TaskCipher:
    """Encrypts what one attempt reports. For a task without a key, it returns what it is given."""

    def __init__(self, task: Json, keyring: Keyring) -> None:
        self.key_id: str | None = task.get("encryptionKeyId")
        self._task_id, self._keyring = task["taskId"], keyring
        self._cipher: Cipher | None = None
        """Kept, so that a running attempt does not depend on further lookups."""

    @property
    def needs_lookup(self) -> bool:
        return self.key_id is not None and not self._keyring.is_cached(self.key_id)

    def load(self) -> None:
        """Raises `encryption_key_missing`."""
        if self.key_id is not None:
            self._cipher = self.find(self.key_id)

    def find(self, key_id: str) -> Cipher:
        """It may block. Raises `encryption_key_missing`."""
        if self._cipher is not None and key_id == self.key_id:
            return self._cipher
        if self._keyring.is_cached(key_id):
            return self._keyring.get(key_id)
        found = concurrent.futures.Future[Cipher]()

        def look_up() -> None:
            try:
                found.set_result(self._keyring.get(key_id))
            except ReeveError as error:
                found.set_exception(error)

        _lookups.start(look_up)
        try:
            return found.result(LOOKUP_SECONDS)
        except concurrent.futures.TimeoutError:
            raise late_key(key_id) from None

    def decrypt_inputs(self, task: Json) -> None:
        """Raises `ReeveError`."""
        if self.key_id is not None:
            task |= decrypt_record({name: task[name] for name in ("payload", "saved") if name in task}, self.find)

    def encrypt_json(self, text: bytes) -> bytes:
        return text if self.key_id is None else dumps(self.find(self.key_id).encrypt_json(text))

    def encrypt_text(self, text: str) -> str:
        """An attempt that ends before it has its key reports no text."""
        return text if self.key_id is None else "" if self._cipher is None else self._cipher.encrypt_text(text)

    def encrypt_log(self, text: str, length_max: float = float("inf")) -> str:
        if self.key_id is None:
            return text
        return "" if self._cipher is None else self._cipher.encrypt_log(text, length_max)

    def encrypt_fields(self, fields: Json) -> Json:
        """Takes a failure, a call, a write, or the end of a function. Codes, names and times stay readable."""
        if self.key_id is None:
            return fields
        return {name: self._encrypt_field(name, member, fields) for name, member in fields.items()}

    def encrypt_child(self, call: Json) -> Json:
        """A child or an emit inherits the key, unless it names its own. Raises `encryption_key_missing`."""
        part = "emit" if call["do"] == "emit" else "task"
        key_id = call[part].get("encryptionKeyId", self.key_id) if part in call else None
        if key_id is None:
            return call
        payload = self.find(key_id).encrypt_value(call[part]["payload"], self._task_id)
        return {**call, part: {**call[part], "payload": payload, "encryptionKeyId": key_id}}

    def _encrypt_field(self, name: str, member: Any, fields: Json) -> Any:
        if name in ("result", "value", "payload") and self.key_id is not None:
            # A console recognises the restart and the published state that a replay repeats by their ciphertext.
            is_repeated = name == "payload" or (name == "value" and "stream" not in fields)
            return self.find(self.key_id).encrypt_value(member, self._task_id if is_repeated else None)
        if name in ("message", "stack"):
            return self.encrypt_text(member)
        if name == "log":
            return self.encrypt_log(member, LOG_LENGTH_MAX)
        if name == "errors":
            return [self.encrypt_fields(one) for one in member]
        return self.encrypt_fields(member) if name in ("end", "write", "error", "cause") else member


class Inbox:
    """Decrypts the messages for a handler, in order. A child or a signal may have a key that has to be looked up."""

    def __init__(
        self, cipher: TaskCipher, deliver: Callable[[Json], None], refuse: Callable[[Json, ReeveError], None]
    ) -> None:
        self._cipher, self._deliver, self._refuse = cipher, deliver, refuse
        self._lock = threading.Lock()
        self._waiting = collections.deque[Json]()
        """Bounded by the calls that the handler has open."""
        self._status_calls: set[int] = set()

    def expect(self, call: Json) -> None:
        """The answer to `finished` is a status, whose texts are Reeve's and not the application's."""
        if call["do"] == "finished":
            self._status_calls.add(call["id"])

    def put(self, message: Json) -> None:
        """Never blocks."""
        key_ids = list_key_ids(lambda find: self._decrypt(message, find, keep=True))
        with self._lock:
            if self._waiting or key_ids - {self._cipher.key_id}:
                self._waiting.append(message)
                if len(self._waiting) == 1:
                    _inboxes.start(self._drain)
                return
        if key_ids:
            self._pass_on(message)
        else:
            self._deliver(message)

    def _drain(self) -> None:
        while True:
            self._pass_on(self._waiting[0])
            with self._lock:
                self._waiting.popleft()
                if not self._waiting:
                    return

    def _pass_on(self, message: Json) -> None:
        try:
            decrypted = self._decrypt(message, self._cipher.find, keep=False)
        except ReeveError as error:
            self._refuse(message, error)
        else:
            self._deliver(decrypted)

    def _decrypt(self, message: Json, find: FindCipher, *, keep: bool) -> Json:
        if message["id"] in self._status_calls and "value" in message:
            return {**message, "value": decrypt_record(message["value"], find, keep=keep)}
        return decrypt_record(message, find, keep=keep)
