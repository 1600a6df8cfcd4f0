"""Task options, and their form in the HTTP API. The console validates their values."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import KW_ONLY, dataclass
from datetime import datetime
from typing import Any, Literal, TypedDict, cast
from uuid import UUID

from ._durations import Duration, to_ms
from ._encryption.keyring import require_key_id
from ._errors import ReeveError, invalid_argument, quote, suggest
from ._ids import parse_task_id
from ._json import to_value


@dataclass(frozen=True)
class Unique:
    """Deduplication: at most one unfinished task has the key."""

    key: str
    _: KW_ONLY
    then: Literal["join", "refuse", "replace"] | None = None
    """What a submit does if the key is held. Default: `join`, which returns the existing task."""
    scope: Literal["handler", "all"] | None = None
    while_: Literal["unfinished", "waiting"] | None = None
    """How long the task holds the key. Default: `unfinished`."""
    for_: Duration | None = None
    """The minimum time to hold the key after the submit."""
    replace_within: Duration | None = None
    """With `then="replace"` and a delay: the latest start after the first task that was replaced."""
    latest_only: bool | None = None
    """Once a later task has taken the key, this one cannot be retried."""
    expect_latest: str | None = None
    """The id of the key's latest task, or `"none"`. The submit is a duplicate of any later task."""


@dataclass(frozen=True)
class Debounce:
    """Collapses submits in quick succession into one run with the last payload."""

    key: str
    _: KW_ONLY
    wait: Duration
    max_wait: Duration | None = None


class ShardOption(TypedDict):
    """One shard of a task. `index` counts from 0."""

    index: int
    count: int


class _CommonOptions(TypedDict, total=False):
    queue: str | None
    priority: int | None
    fairness_key: str | int | None
    timeout: Duration | None
    start_within: Duration | None
    deadline: Duration | None
    retries: int | None
    backoff: Duration | None
    backoff_max: Duration | None
    once: bool | None
    keys: Sequence[str] | None
    keep_order: bool | None
    cost: Mapping[str, int] | None
    unique: str | Unique | None
    debounce: Debounce | None
    on: Mapping[str, str] | None
    memory: int | str | None
    needs: Mapping[str, float | str] | None
    parallel: int | None
    tags: Mapping[str, str] | None
    sensitive: Sequence[str] | None
    retain: Duration | Mapping[str, Duration] | None
    notify: str | None


class _StartOptions(TypedDict, total=False):
    delay: Duration | None
    trace: Literal["link", "child"] | None


class KeyOption(TypedDict, total=False):
    """A handler cannot set it, because a worker applies its defaults only after the payload is stored."""

    encryption_key_id: str | None


class ScheduledOptions(_CommonOptions, total=False):
    """The task options that a schedule can set."""

    shards: int | None
    each_host: bool | None


class HandlerOptions(ScheduledOptions, _StartOptions):
    """The task options that a handler can set for all of its tasks."""


class SingleRunOptions(_CommonOptions, _StartOptions, KeyOption, total=False):
    """The task options that leave the type of the result unchanged."""

    id: str | UUID | None
    run_at: datetime | str | None
    retry_of: str | UUID | None
    shard: ShardOption | None


class TaskOptions(HandlerOptions, SingleRunOptions):
    """When, where and how often a task runs. None is the same as leaving an option out."""


TASK_OPTIONS = TaskOptions.__optional_keys__
HANDLER_OPTIONS = HandlerOptions.__optional_keys__
SCHEDULED_OPTIONS = ScheduledOptions.__optional_keys__

_DURATIONS = ("delay", "timeout", "start_within", "deadline", "backoff", "backoff_max")

# An option of a submit, and the defaults that it replaces besides its own because they cannot be combined.
_REPLACES = {
    "runAt": ("delayMs", "debounce"),
    "delayMs": ("debounce",),
    "shard": ("shards", "eachHost", "parallel"),
    "shards": ("eachHost",),
    "eachHost": ("shards",),
    "unique": ("debounce",),
    "debounce": ("unique", "delayMs"),
}

_CELERY_ADVICE = {
    "countdown": "Use `delay`.",
    "eta": "Use `run_at`.",
    "expires": "Use `start_within`.",
    "max_retries": "Use `retries`.",
    "time_limit": "Use `timeout`.",
    "task_id": "Use `id` with new_task_id(), or `unique` to deduplicate by your own key.",
}


def to_wire_options(options: Mapping[str, object], known: frozenset[str] = TASK_OPTIONS) -> dict[str, Any]:
    """Returns the options under their canonical names in the HTTP API. Raises `invalid_task`."""
    wire: dict[str, Any] = {}
    for name, value in options.items():
        if name not in known:
            raise _unknown_option(name, known)
        if value is None:
            continue
        if name in _DURATIONS:
            wire[f"{to_camel_case(name)}Ms"] = to_ms(value, name, code="invalid_task", clamp=name == "delay")
        elif name == "once":
            wire["repeat"] = _convert_once(value)
        else:
            wire[to_camel_case(name)] = _CONVERTERS.get(name, _convert_plain)(value, name)
    return wire


def merge_defaults(defaults: Mapping[str, Any], options: Mapping[str, Any]) -> dict[str, Any]:
    """Merges the defaults of a handler with the options of one submit. Both are in their wire form."""
    replaced = {other for name in options for other in _REPLACES.get(name, ())}
    if options.get("repeat") == "once":
        replaced.add("retries")
    merged = {**{name: value for name, value in defaults.items() if name not in replaced}, **options}
    if "sensitive" in defaults and "sensitive" in options:
        merged["sensitive"] = [*defaults["sensitive"], *options["sensitive"]]
    if isinstance(defaults.get("keys"), list) and isinstance(options.get("keys"), list):
        merged["keys"] = [*defaults["keys"], *(key for key in options["keys"] if key not in defaults["keys"])]
    return merged


def to_camel_case(name: str) -> str:
    first, *rest = name.split("_")
    return first + "".join(word.capitalize() for word in rest)


def without_none(**fields: object) -> dict[str, Any]:
    return {name: value for name, value in fields.items() if value is not None}


def to_time(value: object, name: str, *, code: str = "invalid_task") -> str:
    """Refuses a naive datetime, whose meaning depends on the host, and a number, which could be seconds or not."""
    if isinstance(value, str):
        return value.strip()
    if isinstance(value, datetime) and value.utcoffset() is not None:
        return value.isoformat(timespec="milliseconds")
    advice = "Use a datetime with a time zone, such as datetime.now(timezone.utc), or ISO 8601 with an offset."
    raise ReeveError(code, f"Invalid {name} {quote(value)}.", advice=advice)


def _unknown_option(name: str, known: frozenset[str]) -> ReeveError:
    if name in TASK_OPTIONS:
        return ReeveError(
            "invalid_task", f"The option {name!r} describes a single task.", advice="Pass it to submit()."
        )
    advice = _CELERY_ADVICE.get(name) or suggest(name, known)
    return ReeveError("invalid_task", f"Unknown task option {quote(name)}.", advice=advice)


def _invalid(name: str, value: object, advice: str) -> ReeveError:
    return ReeveError("invalid_task", f"Invalid {name} {quote(value)}.", advice=advice)


def check_name(name: object, what: str) -> str:
    """Signals, streams and events have the same rule."""
    if isinstance(name, str) and re.fullmatch("[A-Za-z0-9][A-Za-z0-9._:-]{0,127}", name):
        return name
    advice = 'Use 1 to 128 letters, digits, ".", "_", ":" or "-", starting with a letter or digit.'
    raise invalid_argument(f"Invalid {what} name {quote(name)}.", advice)


def _convert_plain(value: object, name: str) -> Any:
    return to_value(value, name, "invalid_task")


def _convert_once(value: object) -> str:
    if not isinstance(value, bool):
        raise _invalid("once", value, "Use True or False.")
    return "once" if value else "repeatable"


def _convert_duration(value: object, name: str) -> int | None:
    return None if value is None else to_ms(value, name, code="invalid_task")


def _convert_unique(value: object, name: str) -> Any:
    if isinstance(value, str | UUID):
        return str(value)
    if not isinstance(value, Unique):
        raise _invalid(name, value, 'Use a string, or Unique("order-42", then="refuse").')
    fields = without_none(
        key=value.key,
        then=value.then,
        scope=value.scope,
        forMs=_convert_duration(value.for_, "unique.for_"),
        replaceWithinMs=_convert_duration(value.replace_within, "unique.replace_within"),
        latestOnly=value.latest_only,
        expectLatest=value.expect_latest,
        **{"while": value.while_},
    )
    return _convert_plain(fields, name)


def _convert_debounce(value: object, name: str) -> Any:
    if not isinstance(value, Debounce):
        raise _invalid(name, value, 'Use Debounce("user-42", wait="5s").')
    wait, max_wait = _convert_duration(value.wait, "debounce.wait"), _convert_duration(value.max_wait, "max_wait")
    return _convert_plain(without_none(key=value.key, wait=wait, maxWait=max_wait), name)


def _convert_sensitive(value: object, name: str) -> Any:
    if isinstance(value, str):
        raise _invalid(name, value, 'Use a list, such as ["card", "user.email"].')
    return _convert_plain(value, name)


def _convert_retain(value: object, name: str) -> Any:
    if not isinstance(value, Mapping):
        return _convert_duration(value, name)
    by_outcome = cast("Mapping[str, object]", value)
    return {outcome: _convert_duration(time, f"{name}.{outcome}") for outcome, time in by_outcome.items()}


_CONVERTERS: dict[str, Callable[[object, str], Any]] = {
    "id": lambda value, _: parse_task_id(value),
    "retry_of": lambda value, _: parse_task_id(value),
    "encryption_key_id": lambda value, name: require_key_id(value, f"`{name}`", "invalid_task"),
    "run_at": to_time,
    "unique": _convert_unique,
    "debounce": _convert_debounce,
    "retain": _convert_retain,
    "sensitive": _convert_sensitive,
}
