"""Finds the decisions of a function that lead to one of its lines. A manual retry needs them to recognize fallbacks."""

from __future__ import annotations

import ast
from collections.abc import Iterator, Sequence
from typing import NamedTuple

_Loop = ast.For | ast.AsyncFor | ast.While
_Function = ast.FunctionDef | ast.AsyncFunctionDef | ast.Lambda
_Comprehension = ast.ListComp | ast.SetComp | ast.DictComp | ast.GeneratorExp


class Flow(NamedTuple):
    branches: tuple[str, ...]
    """Identifies each piece of code around the line that the function can skip."""
    is_unwinding: bool = False
    """Whether the line is in a `finally` block, or in a branch that can only end with `raise`."""
    loop: str | None = None
    """The branch of the innermost loop."""
    is_search: bool = False
    """Whether the outcome of a call on the line may end that loop."""


def find_flow(nodes: Sequence[ast.AST], line: int, offset: int) -> Flow:
    """`nodes` are the function and its nodes around the line, outer ones first. `offset` is that of the instruction."""
    branches: list[str] = []
    is_unwinding, loop, is_search = False, None, False
    for node in nodes:
        # Lines do not show which part of a conditional expression is running, so each call in one has its own branch.
        if isinstance(node, ast.IfExp | ast.BoolOp) and any(isinstance(one, ast.Await) for one in ast.walk(node)):
            branches.append(f"@{offset}")
        if isinstance(node, _Comprehension):
            branches.append(f"[{node.lineno}")
        for field in ("body", "orelse", "finalbody"):
            block: list[ast.stmt] | ast.expr = getattr(node, field, [])
            if not isinstance(block, list) or not block or not block[0].lineno <= line <= _end(block[-1]):
                continue
            earlier = [one for one in block if _end(one) < line]
            skips = [one.lineno for one in _list_exits(earlier, in_handlers=False)]
            is_conditional = isinstance(node, ast.If | ast.ExceptHandler | ast.match_case | _Loop)
            if is_conditional:
                branches.append(str(block[0].lineno))
            if isinstance(node, _Loop) and field == "body":
                loop, is_search = branches[-1], line <= _find_last_decision(node)
            branches += (f">{number}" for number in skips[-1:])
            must_raise = isinstance(block[-1], ast.Raise) and not any(_list_exits(block[len(earlier) :]))
            is_unwinding |= field == "finalbody" or (must_raise and (is_conditional or bool(skips)))
    return Flow(tuple(branches), is_unwinding, loop, is_search)


def _list_exits(nodes: Sequence[ast.AST], *, in_handlers: bool = True) -> Iterator[ast.stmt]:
    """The statements that leave these nodes. No success takes those in `except` blocks."""
    for node in nodes:
        if isinstance(node, ast.Return | ast.Break | ast.Continue):
            yield node
        elif not isinstance(node, _Function) and (in_handlers or not isinstance(node, ast.ExceptHandler)):
            inner = _list_exits(list(ast.iter_child_nodes(node)), in_handlers=in_handlers)
            yield from (one for one in inner if isinstance(one, ast.Return) or not isinstance(node, _Loop))


def _find_last_decision(loop: _Loop) -> int:
    """The last line that leaves the loop, or assigns a variable which the loop has tested before."""
    lines = [_end(one) for one in _list_exits(loop.body, in_handlers=False) if not isinstance(one, ast.Continue)]
    tests = [getattr(one, "test", one) for one in ast.walk(loop) if isinstance(one, ast.If | ast.While | ast.BoolOp)]
    for node in ast.walk(loop):
        if isinstance(node, ast.Assign):
            tested = _list_names([test for test in tests if test.lineno <= node.lineno])
            if tested & _list_names(node.targets):
                lines.append(_end(node))
    return max(lines, default=0)


def _list_names(nodes: Sequence[ast.AST]) -> set[str]:
    return {one.id for node in nodes for one in ast.walk(node) if isinstance(one, ast.Name)}


def _end(node: ast.stmt) -> int:
    return node.end_lineno or node.lineno
