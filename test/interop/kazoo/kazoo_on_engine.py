"""pytest plugin: kazoo's own tests against servers that our test runner has started.

KAZOO_ADDRESSES lists the servers, comma-separated. KAZOO_CASES lists the tests, one per line. Each outcome is
written to standard output as a line of JSON, and the runner is asked there to stop and start a server (see
foreign-cases.ts).
"""

import gc
import json
import os
import sys
import threading
import types
import unittest.mock

# Stand-ins for imports that Debian lacks: `mock` is an old module name, and only one function of `objgraph` is used.
sys.modules.setdefault("mock", unittest.mock)
objgraph = types.ModuleType("objgraph")
objgraph.count = lambda name, objects=None: sum(
    type(o).__name__ == name for o in (gc.get_objects() if objects is None else objects)
)
sys.modules.setdefault("objgraph", objgraph)

import kazoo.testing.harness as harness  # noqa: E402
from kazoo.client import KazooClient  # noqa: E402
from kazoo.protocol.connection import ConnectionHandler  # noqa: E402

# pytest captures the standard streams of each test; these are the runner's.
told = os.fdopen(os.dup(0), "r")
tell = os.fdopen(os.dup(1), "w")

CHOSEN = frozenset(os.environ["KAZOO_CASES"].splitlines())


def say(**line):
    # Starts on a new line, because pytest may have left one unfinished.
    tell.write("\n" + json.dumps(line) + "\n")
    tell.flush()


def ask(what, address):
    say(engine=what, at=address)
    told.readline()


class Server:
    """The server interface that kazoo's harness expects."""

    def __init__(self, address):
        self.address = address
        self.running = True

    def run(self):
        ask("start", self.address)
        self.running = True

    def stop(self):
        self.running = False
        ask("stop", self.address)


class Cluster(list):
    def start(self):
        for server in self:
            server.run()


cluster = Cluster(Server(address) for address in os.environ["KAZOO_ADDRESSES"].split(","))
harness.get_global_cluster = lambda: cluster


def hold_sasl_until_first_request():
    """Removes a race between kazoo's threads.

    kazoo reports a connection before it authenticates. If the server refuses the login before `start()` has noticed the
    connection, `start()` raises a timeout instead of the refusal. Its first request shows that it has noticed.
    """
    call, authenticate = KazooClient._call, ConnectionHandler._authenticate_with_sasl

    def has_requested(client):
        return vars(client).setdefault("has_requested", threading.Event())

    def call_and_release(client, *arguments):
        result = call(client, *arguments)
        has_requested(client).set()
        return result

    def authenticate_when_released(connection, host, timeout):
        has_requested(connection.client).wait(timeout)
        return authenticate(connection, host, timeout)

    KazooClient._call = call_and_release
    ConnectionHandler._authenticate_with_sasl = authenticate_when_released


hold_sasl_until_first_request()


def pytest_collection_modifyitems(config, items):
    left_out = [item for item in items if item.nodeid not in CHOSEN]
    config.hook.pytest_deselected(items=left_out)
    items[:] = [item for item in items if item.nodeid in CHOSEN]
    for name in CHOSEN - {item.nodeid for item in items}:
        say(case=name, why="kazoo has no such test")


failures = {}


def pytest_runtest_logreport(report):
    name = report.nodeid
    if not report.passed:
        failures.setdefault(name, f"{report.outcome} in {report.when}: {report.longrepr}")
    if report.when == "teardown":
        say(case=name, **({"why": failures[name]} if name in failures else {}))
