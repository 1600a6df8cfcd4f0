from __future__ import annotations

import signal
from collections.abc import Iterator

import pytest

from .support.cluster import Cluster


@pytest.fixture(scope="session")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    # Otherwise a terminated test run would leave the processes behind.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    started = Cluster(tmp_path_factory.mktemp("cluster"))
    try:
        started.start()
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("REEVE_TLS_CA", str(started.authority))
            yield started
    finally:
        started.stop()
