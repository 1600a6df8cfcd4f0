"""What a producer submits."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import KW_ONLY, dataclass
from typing import TYPE_CHECKING, Any, Generic, TypeVar, overload

from .._definitions import Handler, find_result_type, to_task_fields
from .._errors import ReeveError, invalid_argument, quote
from .._json import InvalidValueError, to_value
from .._options import SingleRunOptions, TaskOptions, check_name, to_wire_options, without_none
from .._values.codec import UNKNOWN_TYPE, encode

if TYPE_CHECKING:
    from typing_extensions import Unpack

P = TypeVar("P")
R = TypeVar("R")
R_co = TypeVar("R_co", covariant=True)


class TaskRequest(Generic[R_co]):
    """One task for `submit_all`. It takes the arguments of `submit`, and validates the payload at once."""

    fields: Mapping[str, Any]
    """The task, as the HTTP API takes it."""
    result_type: Any

    @overload
    def __init__(
        self: TaskRequest[R], handler: Handler[P, R], payload: P, **options: Unpack[SingleRunOptions]
    ) -> None: ...
    @overload
    def __init__(
        self: TaskRequest[Any], handler: Handler[P, Any], payload: P, **options: Unpack[TaskOptions]
    ) -> None: ...
    @overload
    def __init__(
        self: TaskRequest[Any], handler: str, payload: object = None, **options: Unpack[TaskOptions]
    ) -> None: ...
    def __init__(self, handler: Handler[Any, Any] | str, payload: object = None, **options: Any) -> None:
        self.fields = to_task_fields(handler, payload, options)
        self.result_type = find_result_type(handler, self.fields)

    @staticmethod
    def command(
        argv: Sequence[str] = (),
        *,
        shell: str | None = None,
        cwd: str | None = None,
        env: Mapping[str, str] | None = None,
        **options: Unpack[TaskOptions],
    ) -> TaskRequest[Any]:
        """Returns a task that runs a program, or a command line with `shell`. It needs the `commands` right."""
        if isinstance(argv, str):
            advice = 'Pass a list such as ["echo", "hello"], or pass a command line as `shell`.'
            raise ReeveError("invalid_task", f"Invalid argv {quote(argv)}.", advice=advice)
        request: TaskRequest[Any] = TaskRequest("")
        work = to_value(without_none(argv=list(argv), shell=shell, cwd=cwd, env=env), "command", "invalid_task")
        request.fields = {**work, **to_wire_options(options)}
        return request


@dataclass(frozen=True)
class Signal:
    """A signal that a submit sends to the durable task that holds its `unique` key, or else to the new task."""

    name: str
    payload: object = None
    _: KW_ONLY
    id: str | None = None
    """Makes a repeated submit send nothing. Default: the id of the task."""
    by: str | None = None


def check_names(names: Sequence[str], what: str) -> list[str]:
    if isinstance(names, str):
        raise invalid_argument(f"Expected a list of {what} names; got {quote(names)}.", f"Write [{quote(names)}].")
    return [check_name(name, what) for name in names]


def encode_signal(payload: object, code: str = "invalid_argument") -> Any:
    try:
        return encode(payload, UNKNOWN_TYPE)
    except InvalidValueError as error:
        raise ReeveError(code, f"Invalid payload of the signal: {error}.") from error
