"""The Python SDK of Reeve: submit tasks, run them, and await their results."""

from ._context import Context, ScheduleTick, Shard, Stored, StreamWriter, TaskContext
from ._definitions import Handler, durable_handler, handler
from ._durations import Duration
from ._errors import ReeveError
from ._failures import DoNotRetry, RetryAfter
from ._ids import new_task_id
from ._json import InvalidValueError
from ._options import Debounce, HandlerOptions, TaskOptions, Unique
from ._worker.worker import Worker

__all__ = [
    "Context",
    "Debounce",
    "DoNotRetry",
    "Duration",
    "Handler",
    "HandlerOptions",
    "InvalidValueError",
    "ReeveError",
    "RetryAfter",
    "ScheduleTick",
    "Shard",
    "Stored",
    "StreamWriter",
    "TaskContext",
    "TaskOptions",
    "Unique",
    "Worker",
    "durable_handler",
    "handler",
    "new_task_id",
]
