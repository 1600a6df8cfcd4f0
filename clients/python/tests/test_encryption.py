"""The formats and the keys of encryption, without a cluster."""

from __future__ import annotations

import base64
import json
import random
import sys
from pathlib import Path
from typing import Any

import pytest
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from reeve_tasks import Encryption, Reeve, ReeveError, Signal, TaskRequest, new_task_id, outbox_row, signal_row
from reeve_tasks._encryption.cipher import limit_plaintext
from reeve_tasks._encryption.keyring import FILE_VARIABLE, ID_VARIABLE, Keyring, open_keyring
from reeve_tasks._encryption.records import decrypt_record
from reeve_tasks._json import dumps
from reeve_tasks._worker.live_log import LiveLog

from .support.cluster import ROOT

VECTORS = json.loads((ROOT / "test/vectors/encryption.json").read_text("utf-8"))
KEYS: dict[str, str] = VECTORS["keys"]
KEY_ID, KEY = next(iter(KEYS.items()))
CONSOLE = "http://127.0.0.1:1/#key=unused"
find = Keyring(KEYS.get).get


def read_code(raised: pytest.ExceptionInfo[ReeveError]) -> str:
    assert KEY not in str(raised.value)
    return raised.value.code


def test_the_shared_vectors() -> None:
    for vector in VECTORS["values"]:
        assert decrypt_record(vector["encrypted"], find) == json.loads(vector["json"])
        again = find(vector["encrypted"]["key"]).encrypt_json(vector["json"].encode(), vector.get("scope"))
        assert again.pop("check") == VECTORS["checks"][again["key"]]
        assert (again == vector["encrypted"]) == ("scope" in vector)
    for vector in VECTORS["undecryptable"]:
        with pytest.raises(ReeveError) as raised:
            decrypt_record(vector["encrypted"], find)
        assert read_code(raised) == "decryption_failed"
    for field, vectors in (("message", VECTORS["texts"]), ("log", VECTORS["logs"])):
        for vector in vectors:
            assert decrypt_record({field: vector["encrypted"]}, find) == {field: vector["text"]}


def test_a_token_in_a_value_is_data() -> None:
    record = {"result": {"error": {"message": VECTORS["texts"][0]["encrypted"]}}}
    assert decrypt_record(record, find) == record


def test_a_chunk_of_the_largest_size_fits_its_envelope() -> None:
    cipher = Keyring(lambda _: KEY).get("k" * 64)
    assert 65_400 < len(dumps(cipher.encrypt_json(b"1" * limit_plaintext(65_536)))) <= 65_536


@pytest.mark.parametrize("seed", range(5))
def test_an_encrypted_log_is_sent_and_dropped_only_in_whole_tokens(seed: int) -> None:
    chance, log, text = random.Random(seed), LiveLog(find(KEY_ID).encrypt_log), ""
    for _ in range(30):
        log.add("é😀" * chance.choice([1, 300, 60_000]) + "\n")
        offset, part = log.take(chance.randrange(1, 40_000))
        assert all(line.startswith(b"[reeve:") and line.endswith(b"]") for line in part.splitlines())
        text += decrypt_record({"log": part.decode()}, find)["log"]
        log.acknowledge(offset + len(part))
        if chance.random() < 0.2:
            log.rewind()
    assert "bytes dropped" in text
    assert "encrypted" not in text


def test_a_deleted_key_and_an_added_one_apply_without_a_restart() -> None:
    now, keys = 0.0, dict[str, str]()
    keyring = Keyring(keys.get, clock=lambda: now)
    with pytest.raises(ReeveError, match="does not have the encryption key"):
        keyring.get(KEY_ID)
    now, keys[KEY_ID] = 1, KEY
    keyring.get(KEY_ID)
    now = 11
    keys.clear()
    with pytest.raises(ReeveError, match="does not have the encryption key"):
        keyring.get(KEY_ID)


def test_a_function_never_gets_an_invalid_id_and_its_error_is_a_missing_key() -> None:
    def fail(key_id: str) -> str:
        raise OSError(f"asked for {key_id}")

    for key_id, is_asked in (("../other", False), ("k1", True)):
        with pytest.raises(ReeveError) as raised:
            Keyring(fail).get(key_id)
        assert (read_code(raised), "asked for" in str(raised.value)) == ("encryption_key_missing", is_asked)


async def find_later(_: str) -> str:
    return KEY


@pytest.mark.parametrize(
    "options",
    [
        {"key_id": "k1"},
        {"keys": KEYS, "key_file": "keys.json"},
        {"keys": KEY},
        {"keys": {KEY: "k1"}},
        {"keys": {"k1": KEY[4:]}},
        {"keys": KEYS, "key_id": KEY},
        {"keys": find_later},
        {"key_file": "missing.json"},
        {"key_file": __file__},
    ],
)
def test_an_invalid_option_is_refused_without_quoting_a_key(options: dict[str, Any]) -> None:
    with pytest.raises(ReeveError) as raised:
        Reeve(CONSOLE, encryption=Encryption(**options))
    assert read_code(raised) == "invalid_argument"
    assert KEY not in repr(Encryption(keys=KEYS))


def test_keys_without_the_package_are_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "cryptography.hazmat.primitives.ciphers.aead", None)
    with pytest.raises(ReeveError, match="pip install cryptography"):
        open_keyring(Encryption(keys=KEYS))


def test_a_client_sends_nothing_that_it_cannot_encrypt() -> None:
    reeve = Reeve(CONSOLE, encryption=Encryption(keys=KEYS, key_id=KEY_ID))
    with pytest.raises(ReeveError) as raised:
        reeve.submit_all([TaskRequest("greet"), TaskRequest("greet", encryption_key_id="gone")])
    assert (read_code(raised), raised.value.encryption_key_id) == ("encryption_key_missing", "gone")
    with pytest.raises(ReeveError, match="A command cannot be encrypted"):
        reeve.submit_all([TaskRequest.command(["true"])])
    with pytest.raises(ReeveError, match="does not have the encryption key"):
        outbox_row("greet", "card", encryption_key_id=KEY_ID)


def test_outbox_rows_are_encrypted_with_the_keys_of_the_environment(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv(ID_VARIABLE, KEY_ID)
    with pytest.raises(ReeveError, match=FILE_VARIABLE):
        outbox_row("greet", "card")
    (path := tmp_path / "keys.json").write_text(json.dumps(KEYS), "utf-8-sig")
    monkeypatch.setenv(FILE_VARIABLE, str(path))
    task = json.loads(outbox_row("greet", "card", signal=Signal("pay", "pin")).request)
    signal = json.loads(signal_row(new_task_id(), "pay", "tan").request)["signal"]
    aead = AESGCM(base64.b64decode(KEY))
    sealed = (base64.b64decode(one["payload"]["value"]) for one in (task, task["signal"], signal))
    assert [aead.decrypt(one[:12], one[12:], KEY_ID.encode()) for one in sealed] == [b'"card"', b'"pin"', b'"tan"']
    assert task["encryptionKeyId"] == KEY_ID
