"""Tests a handler without a cluster, in virtual time."""

from ._run import run_handler, run_handler_async
from ._types import HandlerRun, RecordedStep, ScriptedSignal, SubmittedChild

__all__ = ["HandlerRun", "RecordedStep", "ScriptedSignal", "SubmittedChild", "run_handler", "run_handler_async"]
