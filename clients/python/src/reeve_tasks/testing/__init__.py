"""Tests a handler without a cluster, in virtual time."""

from ._run import run_handler, run_handler_async
from ._types import EmittedEvent, HandlerRun, RecordedStep, ScriptedSignal, SubmittedChild

__all__ = [
    "EmittedEvent",
    "HandlerRun",
    "RecordedStep",
    "ScriptedSignal",
    "SubmittedChild",
    "run_handler",
    "run_handler_async",
]
