"""The import graph of the package."""

from __future__ import annotations

import ast
import graphlib
from collections.abc import Iterator
from importlib.util import resolve_name
from pathlib import Path

import reeve_tasks

PACKAGE = Path(reeve_tasks.__file__).parent


def list_imports(node: ast.AST, package: str) -> Iterator[tuple[str, str]]:
    """Yields the module and the name of each import that can run, also inside a function."""
    if isinstance(node, ast.Import):
        yield from ((alias.name, "") for alias in node.names)
    elif isinstance(node, ast.ImportFrom):
        module = resolve_name("." * node.level + (node.module or ""), package)
        yield from ((module, alias.name) for alias in node.names)
    children = ast.iter_child_nodes(node)
    if isinstance(node, ast.If) and ast.unparse(node.test) == "TYPE_CHECKING":
        children = iter(node.orelse)
    for child in children:
        yield from list_imports(child, package)


def to_module_name(path: Path) -> str:
    return ".".join(path.relative_to(PACKAGE.parent).with_suffix("").parts).removesuffix(".__init__")


def test_the_modules_have_no_import_cycle() -> None:
    paths = {to_module_name(path): path for path in PACKAGE.rglob("*.py")}
    graph: graphlib.TopologicalSorter[str] = graphlib.TopologicalSorter()
    for importer, path in paths.items():
        for module, name in list_imports(ast.parse(path.read_bytes()), to_module_name(path.parent)):
            graph.add(importer, f"{module}.{name}" if f"{module}.{name}" in paths else module)
    graph.prepare()  # Raises CycleError, which names the modules.
