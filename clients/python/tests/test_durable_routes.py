"""What the worker reports about the branches that lead to a call."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest

from reeve_tasks._durable.source import find_site

Call = Callable[[], bool]


def list_routes(flow: Callable[[Call], object]) -> list[Any]:
    """Runs a flow whose first call fails."""
    routes: list[Any] = []

    def call() -> bool:
        routes.append(find_site(list_routes.__code__)["route"])
        return len(routes) > 1

    try:
        flow(call)
    except KeyError:
        assert routes
    return routes


def behind_a_flag(call: Call) -> None:
    if not call():
        call()


def behind_a_return(call: Call) -> None:
    if call():
        return
    call()


def until_a_break(call: Call) -> None:
    for _ in range(2):
        if call():
            break


def until_a_flag(call: Call) -> None:
    is_paid = False
    while not is_paid:
        is_paid = call()


def for_each_item(call: Call) -> None:
    for _ in range(2):
        is_sent = call()
        if not is_sent:
            continue


def before_a_raise(call: Call) -> None:
    if not call():
        call()
        raise KeyError


@pytest.mark.parametrize("flow", [behind_a_flag, behind_a_return])
def test_an_alternative_has_a_branch_of_its_own(flow: Callable[[Call], None]) -> None:
    failed, later = list_routes(flow)
    assert (failed["branches"], len(later["branches"]), later.get("isUnwinding")) == ([], 1, None)


@pytest.mark.parametrize("flow", [until_a_break, until_a_flag])
def test_a_loop_that_a_success_ends_is_a_search(flow: Callable[[Call], None]) -> None:
    failed, later = list_routes(flow)
    assert failed["search"] in later["branches"]


def test_any_other_loop_is_a_batch() -> None:
    failed, later = list_routes(for_each_item)
    assert (failed, failed["branches"]) == (later, [later["batch"]["loop"]])


def test_a_branch_that_must_raise_is_unwinding() -> None:
    assert [route.get("isUnwinding") for route in list_routes(before_a_raise)] == [None, True]
