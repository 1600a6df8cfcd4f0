from __future__ import annotations

import importlib
import re
from pathlib import Path

import pytest

from .support.cluster import ROOT


def test_the_examples_of_the_guide_pass(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    guide = (ROOT / "docs/guides/integrations/python-durable-functions.md").read_text()
    (tmp_path / "durable_guide.py").write_text("\n".join(re.findall(r"```python\n(.*?)```", guide, re.DOTALL)))
    monkeypatch.syspath_prepend(tmp_path)  # pyright: ignore[reportUnknownMemberType]
    tests = [test for name, test in vars(importlib.import_module("durable_guide")).items() if name.startswith("test_")]
    assert len(tests) == 5
    for test in tests:
        test()
