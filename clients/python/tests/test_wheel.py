from __future__ import annotations

import json
import os
import re
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest

from .support.cluster import ROOT, Cluster

TOOLS = Path.home() / ".cache/reeve-python-tools/bin"
VERSION = json.loads((ROOT / "package.json").read_text())["version"]
NAME = f"reeve_tasks-{VERSION}-py3-none-any.whl"
WHEEL = ROOT / "dist/clients" / NAME


def read_wheel(path: Path) -> dict[str, list[bytes]]:
    """Returns the lines of each file, apart from those that depend on the generator."""
    with zipfile.ZipFile(path) as wheel:
        files = {name: wheel.read(name).splitlines(keepends=True) for name in wheel.namelist()}
    info = f"reeve_tasks-{VERSION}.dist-info"
    files[f"{info}/WHEEL"] = [line for line in files[f"{info}/WHEEL"] if not line.startswith(b"Generator:")]
    files[f"{info}/RECORD"] = sorted(line for line in files[f"{info}/RECORD"] if b"/WHEEL," not in line)
    return files


def test_the_packed_wheel_equals_that_of_hatchling(tmp_path: Path) -> None:
    build = [TOOLS / "python", "-m", "hatchling", "build", "--target", "wheel", "--directory", tmp_path]
    subprocess.run(build, cwd=ROOT / "clients/python", check=True, capture_output=True)
    assert read_wheel(WHEEL) == read_wheel(tmp_path / NAME)


def test_the_wheel_imports_with_the_standard_library_alone() -> None:
    code = f"import sys; sys.path.insert(0, {str(WHEEL)!r}); from reeve_tasks import *"
    subprocess.run([sys.executable, "-I", "-S", "-W", "error", "-c", code], check=True)


@pytest.mark.long
@pytest.mark.parametrize("source", ["console", "git"])
def test_pip_installs_the_package(source: str, cluster: Cluster, tmp_path: Path) -> None:
    address = {
        "console": f"{cluster.console.origin}/clients/{NAME}",
        "git": f"git+{ROOT.as_uri()}#subdirectory=clients/python",
    }[source]
    install = [TOOLS / "pip", "install", "--no-index", "--no-build-isolation", "--target", tmp_path, address]
    # These variables override --cert.
    env = {name: value for name, value in os.environ.items() if name not in ("REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE")}
    subprocess.run([*install, "--cert", cluster.authority], env=env, check=True)
    assert (tmp_path / "reeve_tasks/py.typed").exists()


@pytest.mark.long
def test_no_public_name_of_the_wheel_has_an_unknown_type(tmp_path: Path) -> None:
    with zipfile.ZipFile(WHEEL) as wheel:
        wheel.extractall(tmp_path)
    verify = ["env", f"PYTHONPATH={tmp_path}", ROOT / "node_modules/.bin/pyright", "--verifytypes", "reeve_tasks"]
    done = subprocess.run([*verify, "--ignoreexternal"], cwd=tmp_path.parent, capture_output=True, text=True)
    # Its exit code also counts attributes whose type is inferred.
    assert re.findall(r"With unknown type: (\d+)", done.stdout) == ["0", "0"], done.stdout
