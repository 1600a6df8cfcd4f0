from __future__ import annotations

import math
import re
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any

import pytest

from reeve_tasks import Debounce, ReeveError, TaskRequest, Unique, durable_handler, handler, new_task_id
from reeve_tasks._durations import to_ms
from reeve_tasks._ids import parse_task_id
from reeve_tasks._options import TASK_OPTIONS, to_camel_case

from .support.cluster import ROOT


@handler(queue="images", retries=3, debounce=Debounce("all", wait=2))
def resize(job: Resize) -> int:
    return job.width


@dataclass
class Resize:
    width: int


@pytest.mark.parametrize(
    ("duration", "ms"),
    [
        ("500ms", 500),
        (" 1H 30m ", 5_400_000),
        ("1.5 days", 129_600_000),
        ("0", 0),
        (1.1, 1100),
        (timedelta(microseconds=1), 1),
    ],
)
def test_to_ms_reads_a_duration(duration: object, ms: int) -> None:
    assert to_ms(duration, "delay") == ms


@pytest.mark.parametrize("duration", ["30", "5M", "", "1h x", "-1s", -1, True, math.nan, math.inf, "11y", None])
def test_to_ms_refuses_anything_else(duration: object) -> None:
    with pytest.raises(ReeveError):
        to_ms(duration, "timeout")


def test_every_task_option_of_the_typescript_sdk_exists() -> None:
    source = (ROOT / "packages/scheduling/sdk-core/src/options/option-names.ts").read_text()
    canonical = {re.sub("M[sb]$", "", name).replace("repeat", "once") for name in re.findall(r"(\w+): 0,", source)}
    assert {to_camel_case(name) for name in TASK_OPTIONS} == canonical


def test_the_keys_of_a_submit_add_to_the_default_keys() -> None:
    @handler(keys=["serial:a"])
    def book(_: None) -> None: ...

    assert TaskRequest(book, None, keys=["customer:1", "serial:a"]).fields["keys"] == ["serial:a", "customer:1"]


def test_the_options_of_a_submit_replace_the_defaults_that_they_conflict_with() -> None:
    unique = Unique("a", while_="waiting", for_="1s", latest_only=True)
    assert TaskRequest(
        resize, Resize(1), once=True, unique=unique, queue=None, delay=-5, retain={"failed": 60}
    ).fields == {
        "handler": "resize",
        "payload": {"width": 1},
        "queue": "images",
        "repeat": "once",
        "unique": {"key": "a", "while": "waiting", "forMs": 1000, "latestOnly": True},
        "delayMs": 0,
        "retain": {"failed": 60_000},
    }


@pytest.mark.parametrize(
    ("options", "hint"),
    [
        ({"retires": 3}, "'retries'"),
        ({"countdown": 3}, "`delay`"),
        ({"run_at": datetime(2030, 1, 1)}, "time zone"),
        ({"id": "order-42"}, "`unique`"),
    ],
)
def test_an_invalid_option_names_its_fix(options: dict[str, Any], hint: str) -> None:
    with pytest.raises(ReeveError, match=hint) as raised:
        TaskRequest("add", **options)
    assert raised.value.code == "invalid_task"


def test_an_invalid_payload_names_its_field() -> None:
    payload: Any = {"width": "wide"}
    with pytest.raises(ReeveError, match="width: expected an integer"):
        TaskRequest(resize, payload)


def test_an_invalid_handler_is_refused_where_it_is_declared() -> None:
    def add(a: int, b: int, c: int) -> int:
        return a + b + c

    declarations: list[tuple[Any, Any]] = [(handler, add), (handler, lambda: 1), (durable_handler, resize.function)]
    for declare, function in declarations:
        with pytest.raises(ReeveError):
            declare(function)


def test_task_ids_are_valid_and_ascending() -> None:
    ids = [new_task_id() for _ in range(2000)]
    assert [parse_task_id(one.upper()) for one in ids] == sorted(set(ids))


def test_the_sensitive_paths_of_a_handler_and_of_a_submit_add_up() -> None:
    @handler(sensitive=("card",))
    def charge(order: object) -> None: ...

    assert TaskRequest(charge, None, sensitive=["pin"]).fields["sensitive"] == ["card", "pin"]
    with pytest.raises(ReeveError, match="Invalid sensitive"):
        TaskRequest(charge, None, sensitive="pin")
