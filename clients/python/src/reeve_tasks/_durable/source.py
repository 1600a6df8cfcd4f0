"""Reads from a handler's source what the engine reads from JavaScript: its identity, and the place of each call."""

from __future__ import annotations

import ast
import functools
import hashlib
import inspect
import linecache
import sys
import types
from collections.abc import Callable, Iterator, Sequence
from typing import Any, NamedTuple

from .._definitions import Handler
from .._worker.link import Json
from .control_flow import Flow, find_flow

CHANGES_MAX, NAME_LENGTH_MAX = 100, 200
_PLACES = ("clean-up", "catch", "unknown")
_OWN_PACKAGE = __name__.partition(".")[0]


class _Block(NamedTuple):
    kind: str
    """A place, `failure` for a branch that ends with `raise`, or `loop`."""
    first: int
    last: int


def declare(handler: Handler[Any, Any]) -> Json:
    """Returns what a registration says about a durable handler. Reads its file now, before a deployment replaces it."""
    declaration: Json = {"pinned": True} if handler.is_pinned else {}
    code = getattr(inspect.unwrap(handler.function), "__code__", None)
    function = code and _find_function(code, (ast.AsyncFunctionDef,))
    if function is None:
        return declaration
    changes = sorted({name for node in ast.walk(function) if (name := _read_change(node))})[:CHANGES_MAX]
    if changes:
        declaration["source"] = {
            "hash": hashlib.sha256(ast.unparse(function).encode()).hexdigest()[:16],
            "changes": changes,
        }
    return declaration


def find_site(root: types.CodeType) -> Json:
    """Tells whether the caller stands in an `except` or `finally` block. `root` is the code that calls handlers."""
    kinds: set[str] = set()
    loops: list[str] = []
    frames: list[types.FrameType] = []
    frame: types.FrameType | None = sys._getframe(1)  # pyright: ignore[reportPrivateUsage]
    while frame is not None and frame.f_code is not root:
        if frame.f_globals.get("__name__", "").partition(".")[0] != _OWN_PACKAGE:
            frames.insert(0, frame)
            code = frame.f_code
            for kind, first, _ in _find_blocks(code.co_filename, code.co_firstlineno, code.co_name, frame.f_lineno):
                kinds.add(kind)
                if kind == "loop":
                    loops.append(f"{code.co_name} {first}")
        frame = frame.f_back
    if frame is None:  # Another asyncio task, whose stack does not show who has started it.
        kinds.add("unknown")
    site: Json = {"place": next((place for place in _PLACES if place in kinds), "plain")}
    if frame is not None:
        site["route"] = _find_route(frames)
    if "failure" in kinds:
        site["isInFailureBranch"] = True
    return {**site, "loops": loops} if loops else site


def _find_route(frames: Sequence[types.FrameType]) -> Json:
    """Describes the decisions that have led to a call. `frames` begins with the handler."""
    branches: list[str] = []
    loop: Json = {}
    unwinding: Json = {}
    for depth, frame in enumerate(frames):
        flow = _find_flow(frame.f_code.co_filename, frame.f_code, frame.f_lineno, frame.f_lasti)
        # The position of the caller tells apart the calls of one helper, and the levels of a recursion.
        prefix = "".join(f"{caller.f_lasti}/" for caller in frames[:depth])
        branches += (prefix + branch for branch in flow.branches)
        if flow.is_unwinding:
            unwinding = {"isUnwinding": True}
        if flow.loop is not None:
            batch = {"loop": prefix + flow.loop, "call": "/".join(str(one.f_lasti) for one in frames)}
            loop = {"search": batch["loop"]} if flow.is_search else {"batch": batch}
    return {"branches": branches, **loop, **unwinding}


@functools.lru_cache(maxsize=4096)
def _find_flow(file: str, code: types.CodeType, line: int, offset: int) -> Flow:
    tree = _parse(file)
    if tree is None or code.co_name == "__aexit__":
        return Flow((f"@{offset}",), is_unwinding=code.co_name == "__aexit__")

    def surrounds(node: ast.AST) -> bool:
        first, last = (node.pattern, node.body[-1]) if isinstance(node, ast.match_case) else (node, node)
        return code.co_firstlineno <= getattr(first, "lineno", 0) <= line <= getattr(last, "end_lineno", 0)

    return find_flow([node for node in ast.walk(tree) if surrounds(node)], line, offset)


def find_called(function: Callable[..., Any]) -> object:
    """Returns `price` for `lambda: price(order)`, and `client.get` for `lambda: client.get(url)`. Otherwise None."""
    if not isinstance(function, types.LambdaType) or function.__name__ != "<lambda>":
        return None
    path = _find_called_path(function.__code__.co_filename, function.__code__)
    if not path:
        return None
    cells = dict(zip(function.__code__.co_freevars, function.__closure__ or (), strict=True))
    try:
        found: object = cells[path[0]].cell_contents if path[0] in cells else function.__globals__[path[0]]
        for name in path[1:]:
            # A property could have effects, which a replay must not repeat.
            found = inspect.getattr_static(found, name)
    except (KeyError, ValueError, AttributeError):
        return None
    return getattr(found, "__func__", found)


@functools.lru_cache(maxsize=4096)
def _find_called_path(_file: str, code: types.CodeType) -> tuple[str, ...]:
    """The file is part of the key, because code objects of different files can be equal."""
    function = _find_function(code, (ast.Lambda,))
    if not isinstance(function, ast.Lambda) or not isinstance(function.body, ast.Call):
        return ()
    path, node = list[str](), function.body.func
    while isinstance(node, ast.Attribute):
        path.insert(0, node.attr)
        node = node.value
    return (node.id, *path) if isinstance(node, ast.Name) and node.id not in code.co_varnames else ()


def _find_function(code: types.CodeType, kinds: tuple[type[ast.Lambda | ast.AsyncFunctionDef], ...]) -> ast.AST | None:
    """Returns None if its line has several that could be meant."""
    tree = _parse(code.co_filename)
    known = {*code.co_names, *code.co_freevars, *code.co_varnames, *code.co_cellvars}
    found = [
        node
        for node in (ast.walk(tree) if tree else ())
        if isinstance(node, kinds)
        and min(one.lineno for one in (node, *getattr(node, "decorator_list", ()))) == code.co_firstlineno
        and tuple(one.arg for one in (*node.args.posonlyargs, *node.args.args)) == code.co_varnames[: code.co_argcount]
    ]
    if len(found) > 1:
        found = [one for one in found if {n.id for n in ast.walk(one) if isinstance(n, ast.Name)} <= known]
    return found[0] if len(found) == 1 else None


def _read_change(node: ast.AST) -> str | None:
    if not isinstance(node, ast.Call) or not node.args or not isinstance(name := node.args[0], ast.Constant):
        return None
    is_change = getattr(node.func, "attr", getattr(node.func, "id", None)) == "changed"
    return name.value if is_change and isinstance(name.value, str) and len(name.value) <= NAME_LENGTH_MAX else None


@functools.lru_cache(maxsize=256)
def _parse(file: str) -> ast.Module | None:
    try:
        lines = linecache.getlines(file)
        return ast.parse("".join(lines)) if lines else None
    except (SyntaxError, ValueError, RecursionError):
        return None


@functools.lru_cache(maxsize=4096)
def _find_blocks(file: str, function_line: int, function: str, line: int) -> tuple[_Block, ...]:
    """The blocks of a function that contain a line."""
    if function == "__aexit__":
        return (_Block("clean-up", line, line),)
    tree = _parse(file)
    if tree is None:
        return (_Block("unknown", line, line),)
    own = (node for node in ast.walk(tree) if function_line < getattr(node, "lineno", 0) <= line)
    return tuple(block for node in own for block in _list_blocks(node, line) if block.first <= line <= block.last)


def _list_blocks(node: ast.AST, line: int) -> Iterator[_Block]:
    def span(kind: str, body: Sequence[ast.stmt]) -> _Block:
        return _Block(kind, body[0].lineno, body[-1].end_lineno or body[-1].lineno)

    if isinstance(node, ast.ExceptHandler):
        raises = any(isinstance(one, ast.Raise) and one.lineno >= line for one in ast.walk(node))
        yield span("clean-up" if raises else "catch", node.body)
    elif final := getattr(node, "finalbody", None):
        yield span("clean-up", final)
    elif isinstance(node, ast.For | ast.AsyncFor | ast.While):
        yield span("loop", [node])
    elif isinstance(node, ast.If):
        yield from (
            span("failure", body) for body in (node.body, node.orelse) if body and isinstance(body[-1], ast.Raise)
        )
