"""How a handler is called, and how its exception is read."""

from __future__ import annotations

import asyncio
import builtins
import functools
import sys
from collections.abc import Callable
from typing import Any

import pytest

from reeve_tasks import DoNotRetry, DurableContext, ReeveError, RetryAfter, durable_handler, handler
from reeve_tasks._durable.ends import describe_step_error
from reeve_tasks._durable.results import find_result_type
from reeve_tasks._running.outcome import describe_exception
from reeve_tasks.testing import run_handler

needs_groups = pytest.mark.skipif(sys.version_info < (3, 11), reason="requires Python 3.11")


def define(source: str, *, header: str = "from __future__ import annotations") -> Any:
    names: dict[str, Any] = {"__name__": __name__}
    exec(compile(f"{header}\nfrom typing import *\n{source}", "app", "exec", dont_inherit=True), names)
    return names["work"]


@pytest.mark.parametrize(
    ("second", "expected"),
    [
        ("other", "Context"),
        ("other: Any", "Context"),
        ("other: Context", "Context"),
        ("other: reeve_tasks.Context", "Context"),
        ("other: Context | None = None", "Context"),
        ("other: Annotated[Optional[Context], 1] = None", "Context"),
        ("other: bool = False", "bool"),
        ("other: int | None = None", "NoneType"),
        ("*, other=False", "bool"),
    ],
)
def test_only_a_context_parameter_gets_the_context(second: str, expected: str) -> None:
    work = define(f"def work(payload, {second}): return type(other).__name__")
    assert run_handler(handler(work), 1).result == expected


@pytest.mark.parametrize(
    "parameters",
    [
        "payload, other: str",
        "payload, other=False",
        "payload, other=None",
        "payload, other: DefinedLater",
        "other: Context",
        "payload, *, other: Context | None = None",
        "payload, flag: bool = False, other: Context | None = None",
    ],
)
def test_a_doubtful_parameter_is_refused(parameters: str) -> None:
    with pytest.raises(ReeveError, match="'other'"):
        handler(define(f"def work({parameters}): pass"))


@pytest.mark.skipif(sys.version_info < (3, 14), reason="requires lazy annotations")
def test_lazy_annotations_may_name_types_that_are_defined_later_or_never() -> None:
    source = "@handler\ndef work(order: Order, context: Context) -> int: return order['n'] + context.attempt\n"
    work = define(f"{source}class Order(TypedDict): n: int", header="from reeve_tasks import handler")
    assert run_handler(work, {"n": 1}).result == 2
    assert find_result_type(define("def work(step: StepContext) -> int: ...", header="")) is int


def passing(function: Callable[..., Any]) -> Callable[..., Any]:
    return functools.wraps(function)(lambda *arguments: function(*arguments))  # pyright: ignore


def blocking(function: Callable[..., Any]) -> Callable[..., Any]:
    return passing(functools.wraps(function)(lambda *arguments: asyncio.run(function(*arguments))))  # pyright: ignore


@pytest.mark.parametrize("wrap", [passing, blocking])
def test_a_def_wrapper_may_block_or_return_the_coroutine(wrap: Any) -> None:
    async def double(number: int) -> int:
        return number * 2

    assert run_handler(handler(wrap(double)), 4).result == 8


def test_a_durable_handler_may_have_a_def_wrapper() -> None:
    async def work(number: int, context: DurableContext) -> int:
        return await context.step("double", lambda: number * 2)

    assert run_handler(durable_handler(passing(work)), 4).result == 8


def group(*members: BaseException) -> BaseException:
    return vars(builtins)["BaseExceptionGroup"]("several", members)


@needs_groups
@pytest.mark.parametrize("describe", [describe_exception, describe_step_error])
@pytest.mark.parametrize(
    ("members", "verdict"),
    [
        ([DoNotRetry()], {"again": "never"}),
        ([RetryAfter(1), OSError(), DoNotRetry()], {"again": "never"}),
        ([RetryAfter(1, key="api")], {"again": "later", "tryAfterMs": 1000, "holdKey": "api"}),
        ([RetryAfter(90), RetryAfter("2m"), RetryAfter("100")], {"again": "later", "retryAfter": "2m"}),
        ([RetryAfter(5), OSError()], {"tryAfterMs": 5000}),
        ([RetryAfter(5), RetryAfter(1, use_retry=True)], {"tryAfterMs": 5000}),
        ([OSError(), ValueError()], {}),
    ],
)
def test_a_group_counts_as_its_members(describe: Any, members: list[BaseException], verdict: object) -> None:
    for error in (group(*members), group(group(*members))):
        assert {name: value for name, value in describe(error).items() if name != "error"} == verdict


@needs_groups
def test_a_group_of_one_has_the_message_and_status_of_its_member() -> None:
    error = ValueError("gone")
    vars(error)["status"] = 410
    assert describe_exception(group(error))["error"]["message"] == "ValueError: gone"
    described = describe_step_error(group(error))["error"]
    assert (described["name"], described["message"], described["status"]) == ("ValueError", "gone", 410)
