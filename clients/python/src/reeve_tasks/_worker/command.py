"""The command `python -m reeve_tasks worker`."""

from __future__ import annotations

import argparse
import logging
import os
import re
import sys
import threading
from collections.abc import Sequence
from typing import NoReturn

from .._errors import ReeveError, quote
from .watch import CHANNEL, Watcher, report_load
from .worker import CONCURRENCY, Worker
from .worker_log import configure_logging

EXIT_FAILURE, EXIT_USAGE = 1, 2
EXIT_SECONDS = 5.0

_LEVELS = {name.lower(): getattr(logging, name) for name in ("DEBUG", "INFO", "WARNING", "ERROR")}


def main(arguments: Sequence[str] | None = None) -> int:
    options = _build_parser().parse_args(arguments)
    if options.watch and CHANNEL not in os.environ:
        if os.name != "posix":
            return _report(ReeveError("invalid_argument", "--watch requires Linux or macOS."), EXIT_USAGE)
        configure_logging(_LEVELS.get(options.log_level))
        return Watcher(sys.argv[1:] if arguments is None else arguments).run()
    # Python omits the working directory with -P and -I.
    if os.getcwd() not in sys.path:
        sys.path.insert(0, os.getcwd())
    try:
        worker = _load_worker(options)
    except ReeveError as error:
        return _report(error, EXIT_USAGE)
    configure_logging(_LEVELS.get(options.log_level))
    try:
        worker.run()
    except ReeveError as error:
        return _report(error, EXIT_FAILURE)
    return 0


def _load_worker(options: argparse.Namespace) -> Worker:
    channel = os.environ.pop(CHANNEL, None)
    if channel is None:
        return _create_worker(options)
    try:
        worker = _create_worker(options)
    except BaseException as error:
        report_load(int(channel), on_orphaned=None, error=error)
        raise
    report_load(int(channel), on_orphaned=worker.drain, error=None)
    return worker


def _create_worker(options: argparse.Namespace) -> Worker:
    return Worker(
        options.modules,
        console=options.console,
        api_key=_read_key(options.key_file),
        tls=options.tls_ca,
        concurrency=options.concurrency,
        processes=options.processes,
        queues=options.queues,
        name=options.name,
        fleet=options.fleet,
        labels=dict(options.label),
        release=options.release,
        resources={name: _parse_amount(amount) for name, amount in options.resource},
        drain_timeout=options.drain,
        lease=options.lease,
    )


def exit_process(exit_code: int) -> NoReturn:
    """Python waits for threads such as those of a handler's own executor, whose tasks may run elsewhere by now."""
    timer = threading.Timer(EXIT_SECONDS, os._exit, [exit_code])
    timer.daemon = True
    timer.start()
    sys.exit(exit_code)


def _build_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="python -m reeve_tasks", description="The Python SDK of Reeve.")
    worker = parser.add_subparsers(dest="command", required=True).add_parser(
        "worker",
        help="Run the handlers of some modules",
        description="Runs handlers until SIGTERM or SIGINT, and then drains. A second signal hands the tasks back.",
        allow_abbrev=False,
    )
    add = worker.add_argument
    add("modules", nargs="+", metavar="MODULE", help="Module with handlers, such as app.tasks or app.tasks:resize")
    add("--concurrency", type=int, metavar="N", help=f"Maximum number of concurrent tasks (default: {CONCURRENCY})")
    add("--processes", type=int, metavar="N", help="Run each task in one of N child processes, which can be killed")
    add(
        "--queues",
        action="extend",
        nargs="+",
        metavar="NAME",
        help="Queues to take tasks from (default: default and those of the handlers)",
    )
    add("--console", metavar="URL", help="Consoles, separated by commas (default: REEVE_CONSOLE)")
    add("--key-file", metavar="FILE", help="File with the API key (default: #key=... in the address)")
    add("--tls-ca", metavar="FILE", help="CA certificates of the consoles (default: REEVE_TLS_CA)")
    add("--name", help="Prefix of the worker id (default: the host name)")
    add("--fleet", help="Fleet name, for metrics")
    add("--label", type=_parse_pair, action="append", default=[], metavar="KEY=VALUE", help="Label; repeatable")
    add("--release", help="Name of the code that this worker runs (default: REEVE_RELEASE)")
    add(
        "--resource",
        type=_parse_pair,
        action="append",
        default=[],
        metavar="NAME=AMOUNT",
        help="Counted resource, such as memory=64G; repeatable",
    )
    add(
        "--drain",
        default="30s",
        metavar="DURATION",
        help="How long a shutdown waits for running tasks (default: 30s)",
    )
    add(
        "--lease",
        default="30s",
        metavar="DURATION",
        help="Time without a poll before the tasks are reassigned, 4s to 40s (default: 30s)",
    )
    add("--watch", action="store_true", help="Reload the handlers when their files change, for development")
    add("--log-level", type=str.lower, choices=list(_LEVELS), help="Level of the root logger (default: info)")
    return parser


def _parse_pair(text: str) -> tuple[str, str]:
    key, separator, value = text.partition("=")
    if not separator or not key.strip():
        raise argparse.ArgumentTypeError(f"expected a name and a value, such as region=eu; got {quote(text)}")
    return key.strip(), value.strip()


def _parse_amount(text: str) -> float | str:
    return float(text) if re.fullmatch(r"[0-9]+(\.[0-9]+)?", text) else text


def _read_key(path: str | None) -> str | None:
    if path is None:
        return None
    try:
        with open(path, encoding="utf-8-sig") as file:
            key = file.read().strip()
    except (OSError, UnicodeError) as error:
        raise ReeveError("invalid_argument", f"Cannot read the key file: {error}.") from error
    if not key:
        raise ReeveError("invalid_argument", f"The key file {quote(path)} is empty.")
    return key


def _report(error: ReeveError, exit_code: int) -> int:
    print(f"error: {error}", file=sys.stderr)
    return exit_code
