"""The Python SDK of Reeve: submit tasks, run them, and await their results."""

from ._definitions import Handler, durable_handler, handler
from ._durations import Duration
from ._errors import ReeveError
from ._ids import new_task_id
from ._json import InvalidValueError
from ._options import Debounce, HandlerOptions, TaskOptions, Unique

__all__ = [
    "Debounce",
    "Duration",
    "Handler",
    "HandlerOptions",
    "InvalidValueError",
    "ReeveError",
    "TaskOptions",
    "Unique",
    "durable_handler",
    "handler",
    "new_task_id",
]
