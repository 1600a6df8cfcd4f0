"""The Python SDK of Reeve: submit tasks, run them, and await their results."""

from ._context import Context, ScheduleTick, Shard, Stored, StreamWriter, TaskContext
from ._definitions import Handler, durable_handler, handler
from ._durations import Duration
from ._errors import ReeveError
from ._failures import DoNotRetry, RetryAfter
from ._ids import new_task_id
from ._json import InvalidValueError
from ._options import Debounce, HandlerOptions, TaskOptions, Unique
from ._producer.client import AsyncReeve, Reeve
from ._producer.events import Chunk, Finished, Published, Reset, State, TaskEvent, Waits
from ._producer.requests import Signal, TaskRequest
from ._producer.schedule_calls import ScheduleOptions
from ._producer.schedules import AsyncSchedules, Schedules
from ._producer.stream_response import AsyncStreamResponse, StreamResponse
from ._producer.task import AsyncTask, Task
from ._worker.worker import Worker

__all__ = [
    "AsyncReeve",
    "AsyncSchedules",
    "AsyncStreamResponse",
    "AsyncTask",
    "Chunk",
    "Context",
    "Debounce",
    "DoNotRetry",
    "Duration",
    "Finished",
    "Handler",
    "HandlerOptions",
    "InvalidValueError",
    "Published",
    "Reeve",
    "ReeveError",
    "Reset",
    "RetryAfter",
    "ScheduleOptions",
    "ScheduleTick",
    "Schedules",
    "Shard",
    "Signal",
    "State",
    "Stored",
    "StreamResponse",
    "StreamWriter",
    "Task",
    "TaskContext",
    "TaskEvent",
    "TaskOptions",
    "TaskRequest",
    "Unique",
    "Waits",
    "Worker",
    "durable_handler",
    "handler",
    "new_task_id",
]
