"""Reads the signatures of the application's functions."""

from __future__ import annotations

import inspect
import sys
import types
import typing
from collections.abc import Callable
from typing import Any, Literal

from ._errors import invalid_argument
from ._task_context import TaskContext

# An application may import these for the type checker only.
_CONTEXT_NAMES = ("Context", "BatchContext", "DurableContext", "TaskContext")


def read_signature(function: Callable[..., Any]) -> inspect.Signature:
    """Python 3.14 evaluates annotations here, and by default raises for a name that is not defined yet."""
    if sys.version_info >= (3, 14):
        import annotationlib

        return inspect.signature(function, annotation_format=annotationlib.Format.FORWARDREF)
    return inspect.signature(function)


def resolve_annotation(function: Callable[..., Any], annotation: object, **fallbacks: object) -> Any:
    """Raises `NameError`. One by one, because another annotation may be imported for the type checker only."""
    if annotation is inspect.Parameter.empty:
        return Any
    function = inspect.unwrap(function)
    module = sys.modules.get(function.__module__)
    names: dict[str, Any] = getattr(function, "__globals__", vars(module) if module else {})
    holder = types.SimpleNamespace(__annotations__={"value": annotation})
    return typing.get_type_hints(holder, names, {**fallbacks, **names}, include_extras=True)["value"]


def list_parameters(function: Callable[..., Any], name: str) -> list[inspect.Parameter]:
    """Returns the parameters of a handler that receive the payload and the context. The others keep their defaults."""
    taken: list[inspect.Parameter] = []
    for at, one in enumerate(read_signature(function).parameters.values()):
        if one.kind in (one.VAR_POSITIONAL, one.VAR_KEYWORD):
            continue
        position = None if one.kind is one.KEYWORD_ONLY else at
        meaning, is_required = _read_meaning(function, one), one.default is one.empty
        if meaning == "context" and position != 1:
            message = f"The handler {name!r} takes the context in {one.name!r}, which is not its second argument."
            raise invalid_argument(message, "Write (payload, context), or (_: None, context) without a payload.")
        if position == 0 or meaning == "context" or (position == 1 and meaning == "any" and is_required):
            taken.append(one)
        elif position == 1 and meaning != "other":
            advice = f"If it is, annotate it as Context or DurableContext. If not, write `*, {one.name}=DEFAULT`."
            raise invalid_argument(f"Cannot tell whether {one.name!r} of the handler {name!r} is the context.", advice)
        elif is_required:
            advice = "A handler takes (payload, context). Put several values into one dataclass."
            raise invalid_argument(f"The handler {name!r} requires the argument {one.name!r}.", advice)
    return taken


def _read_meaning(
    function: Callable[..., Any], parameter: inspect.Parameter
) -> Literal["context", "other", "any", "unresolved"]:
    names = {**dict.fromkeys(_CONTEXT_NAMES, TaskContext), "reeve_tasks": sys.modules["reeve_tasks"]}
    try:
        members = _list_members(resolve_annotation(function, parameter.annotation, **names))
    except (NameError, AttributeError, TypeError):
        return "unresolved"
    if any(TaskContext in getattr(one, "__mro__", ()) for one in members):
        return "context"
    is_open = any(one in (Any, object) or getattr(one, "_is_protocol", False) for one in members)
    return "any" if is_open else "other"


def _list_members(hint: Any) -> list[Any]:
    """Looks through unions, `Annotated` and `type` aliases."""
    origin, arguments = typing.get_origin(hint), typing.get_args(hint)
    if origin in (typing.Union, types.UnionType):
        return [member for one in arguments for member in _list_members(one)]
    if origin is typing.Annotated:
        return _list_members(arguments[0])
    return _list_members(hint.__value__) if type(hint).__name__ == "TypeAliasType" else [hint]
