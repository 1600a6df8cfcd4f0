"""Finds handlers in modules, and finds the same handlers again in a child process."""

from __future__ import annotations

import importlib
import importlib.util
import inspect
import os
import sys
import types
from collections.abc import Iterable
from pathlib import Path
from typing import Any, TypeAlias, cast

from .._definitions import Handler
from .._errors import ReeveError, quote, suggest
from .._hooks import ErrorHook, Hook, Middleware
from .._values.decoders import find_decoder

HandlerSource: TypeAlias = "Handler[Any, Any] | Hook | types.ModuleType | str"

Sources: TypeAlias = tuple[list[str], dict[str, tuple[str, str]], list[tuple[str, str]]]
"""The modules to import in order, and the module and variable of each handler and hook. A script has its path."""

is_child_process = False

_MAIN_ALIAS = "__mp_main__"
"""As in multiprocessing."""


def invalid_options(message: str, advice: str | None = None) -> ReeveError:
    return ReeveError("worker_options_invalid", message, advice=advice)


class Catalog:
    """The handlers, the middleware and the error hooks of a worker."""

    def __init__(self, sources: Iterable[HandlerSource]) -> None:
        self.handlers: dict[str, Handler[Any, Any]] = {}
        self.hooks: list[Hook] = []
        self._modules: list[types.ModuleType] = []
        for source in sources:
            for handler in self._find(source):
                self._add(handler)
        if not self.handlers:
            raise invalid_options("The worker has no handlers.", "Pass handlers, or the modules that declare them.")
        awaiting = next((one for one in self.hooks if isinstance(one, Middleware) and one.is_async), None)
        blocking = next((one for one in self.handlers.values() if not one.is_async), None)
        if awaiting is not None and blocking is not None:
            message = (
                f"The async middleware {quote(awaiting.function)} cannot wrap the `def` handler {blocking.name!r}."
            )
            raise invalid_options(message, "Declare the middleware with `def`, which wraps both kinds.")

    def locate(self) -> Sources:
        """Raises `worker_options_invalid` for a handler or hook that a child process cannot import."""
        places = {name: self._locate(one, f"handler {name!r}") for name, one in self.handlers.items()}
        hooks = [self._locate(one, f"hook {quote(one.function)}") for one in self.hooks]
        return [_name_module(module) for module in self._modules], places, hooks

    def _locate(self, declared: Handler[Any, Any] | Hook, subject: str) -> tuple[str, str]:
        candidates = [*self._modules, sys.modules.get(declared.function.__module__), sys.modules["__main__"]]
        found = [
            (_name_module(module), variable)
            for module in candidates
            if module is not None
            for variable, value in vars(module).items()
            if value is declared
        ]
        if not found or not found[0][0]:
            advice = "With `processes`, declare it at the top level of a module."
            raise invalid_options(f"A child process cannot import the {subject}.", advice)
        return found[0]

    def _find(self, source: object) -> list[Handler[Any, Any]]:
        if isinstance(source, Middleware | ErrorHook):
            self.hooks = list(dict.fromkeys([*self.hooks, source]))
            return []
        if isinstance(source, Handler):
            return [cast("Handler[Any, Any]", source)]
        if not isinstance(source, str | types.ModuleType):
            advice = "Pass a function that is decorated with @handler, a module, or the name of a module."
            raise invalid_options(f"Invalid handler {quote(source)}.", advice)
        name, _, variable = source.strip().partition(":") if isinstance(source, str) else ("", "", "")
        module = _import_given(name) if isinstance(source, str) else source
        self._modules.append(module)
        members: dict[str, Any] = {
            key: value for key, value in vars(module).items() if issubclass(type(value), Handler)
        }
        hooks = [value for value in vars(module).values() if type(value) in (Middleware, ErrorHook)]
        self.hooks = list(dict.fromkeys([*self.hooks, *hooks]))
        wanted: Iterable[str] = [variable] if variable else getattr(module, "__all__", members)
        found = [members[key] for key in wanted if key in members]
        if found or (hooks and not variable and not members):
            return found
        if variable:
            message = f"The module {module.__name__!r} has no handler {quote(variable)}."
            raise invalid_options(message, suggest(variable, members))
        advice = "List them in its __all__." if members else "Decorate a function with @handler, or import one into it."
        raise invalid_options(f"The module {module.__name__!r} exports no handlers.", advice)

    def _add(self, handler: Handler[Any, Any]) -> None:
        name, function = handler.name, inspect.unwrap(handler.function)
        other = self.handlers.setdefault(name, handler)
        if other is not handler:
            places = f"in {other.function.__module__} and in {handler.function.__module__}"
            raise invalid_options(f"Two handlers are named {name!r}, {places}.", 'Rename one: @handler(name="…").')
        is_wrapped = function is not handler.function
        if not is_wrapped and (inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function)):
            raise invalid_options(f"The handler {name!r} is a generator.", "Use return, or context.stream().")
        try:
            find_decoder(handler.payload_type)
            find_decoder(handler.result_type)
        except TypeError as error:
            raise invalid_options(f"The handler {name!r} has an unsupported annotation: {error}") from error


def load_sources(sources: Sources) -> tuple[dict[str, Handler[Any, Any]], list[Hook]]:
    modules, places, hooks = sources
    _set_up_django()
    for name in modules:
        _import_located(name)
    handlers = {name: getattr(_import_located(module), variable) for name, (module, variable) in places.items()}
    return handlers, [getattr(_import_located(module), variable) for module, variable in hooks]


def _import_given(text: str) -> types.ModuleType:
    """Also takes a path below the working directory, as a shell completes it."""
    name = text
    if text.endswith(".py") or "/" in text or os.sep in text:
        name = _to_relative_path(text).removesuffix(".py").replace(os.sep, ".").removesuffix(".__init__")
    advice = "Name a module such as app.tasks, and start the worker in the directory that contains app."
    if not name or name.startswith("."):
        raise invalid_options(f"Invalid module {quote(text)}.", advice)
    _set_up_django()
    try:
        return importlib.import_module(name)
    except ModuleNotFoundError as error:
        # Otherwise the module exists, and one of its own imports has failed.
        if not f"{name}.".startswith(f"{error.name}."):
            raise
        raise invalid_options(f"Cannot find the module {quote(name)} from {os.getcwd()}.", advice) from None


def _to_relative_path(text: str) -> str:
    """The working directory has its symbolic links resolved, while a path may reach it through one."""
    path, directory = Path(os.path.abspath(text)), Path.cwd()
    # Outermost first: a link below the working directory keeps its name, wherever it points.
    for prefix in [*reversed(path.parents), path]:
        resolved = Path(os.path.realpath(prefix))
        if resolved.is_relative_to(directory):
            return str(resolved.relative_to(directory) / path.relative_to(prefix))
    message = f"The module {quote(text)} is outside the working directory {directory}."
    advice = "Start the worker in a directory that contains it, or set PYTHONPATH and pass a name such as app.tasks."
    raise invalid_options(message, advice)


def _set_up_django() -> None:
    """A module that imports models cannot be loaded before this."""
    if os.environ.get("DJANGO_SETTINGS_MODULE") and importlib.util.find_spec("django") is not None:
        registry: Any = importlib.import_module("django.apps").apps
        if not registry.ready and not registry.loading:
            importlib.import_module("django").setup()


def _name_module(module: types.ModuleType) -> str:
    if module.__name__ != "__main__":
        return module.__name__
    path: str | None = getattr(module, "__file__", None)
    return module.__spec__.name if module.__spec__ else os.path.abspath(path) if path else ""


def _import_located(name: str) -> types.ModuleType:
    if not os.path.isabs(name):
        return importlib.import_module(name)
    if _MAIN_ALIAS not in sys.modules or getattr(sys.modules[_MAIN_ALIAS], "__file__", None) != name:
        module = sys.modules[_MAIN_ALIAS] = sys.modules["__main__"] = types.ModuleType(_MAIN_ALIAS)
        module.__file__ = name
        with open(name, "rb") as script:
            exec(compile(script.read(), name, "exec", dont_inherit=True), vars(module))
    return sys.modules[_MAIN_ALIAS]
