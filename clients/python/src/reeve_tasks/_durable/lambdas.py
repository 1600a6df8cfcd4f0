"""Finds the function that a lambda wraps. A lambda has no annotation, so that of the function types its result."""

from __future__ import annotations

import dis
import functools
import inspect
import types
from collections.abc import Callable, Sequence
from typing import Any

_PADDING = ("RESUME", "COPY_FREE_VARS", "MAKE_CELL", "EXTENDED_ARG", "NOP", "NOT_TAKEN", "PUSH_NULL")
_JUMPS_ALWAYS = ("JUMP_FORWARD", "JUMP_BACKWARD", "JUMP_ABSOLUTE")


def find_called(function: Callable[..., Any]) -> object:
    """Returns `price` for `lambda: price(order)`, and `client.get` for `lambda: client.get(url)`. Otherwise None."""
    if not isinstance(function, types.LambdaType) or function.__name__ != "<lambda>":
        return None
    path = _find_called_path(function.__code__)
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
def _find_called_path(code: types.CodeType) -> tuple[str, ...]:
    instructions = list(dis.get_instructions(code))
    path, start = list[str](), 0
    for at, one in enumerate(instructions):
        if one.opname in (("LOAD_ATTR", "LOAD_METHOD") if path else ("LOAD_GLOBAL", "LOAD_DEREF")):
            path.append(one.argval)
            start = at + 1
        elif one.opname not in _PADDING:
            break
    return tuple(path) if path and path[0] not in code.co_varnames and _returns_call(instructions, start) else ()


def _returns_call(instructions: Sequence[dis.Instruction], start: int) -> bool:
    """Whether the value that is loaded before `start` stays on the stack until a call whose result is returned."""
    indexes = {one.offset: at for at, one in enumerate(instructions)}
    heights, paths = {start: 0}, [start]
    for at in paths:
        one, targets = instructions[at], list[tuple[int, bool]]()
        if one.opname.startswith(("CALL", "PRECALL")) and _is_last_call(instructions[at + 1 : at + 3]):
            continue
        if one.opname not in _JUMPS_ALWAYS:
            targets.append((at + 1, False))
        if one.opcode in dis.hasjrel or one.opcode in dis.hasjabs:
            targets.append((indexes[one.argval], True))
        for target, jump in targets:
            height = heights[at] + dis.stack_effect(one.opcode, one.arg, jump=jump)
            # An instruction that leaves a result at height 0 has replaced the value.
            has_result = one.opname not in _PADDING and "POP" not in one.opname
            if one.opname == "RETURN_VALUE" or height < 0 or (height == 0 and has_result):
                return False
            if target not in heights:
                heights[target] = height
                paths.append(target)
    return True


def _is_last_call(following: Sequence[dis.Instruction]) -> bool:
    names = [one.opname for one in following]
    return names[:1] == ["RETURN_VALUE"] or names == ["CALL", "RETURN_VALUE"]
