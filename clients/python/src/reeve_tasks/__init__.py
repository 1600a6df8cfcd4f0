"""The Python SDK of Reeve: submit tasks, run them, and await their results."""

from ._batch import batch_handler
from ._calls.children import AsyncChild, Child
from ._calls.wire import StepFailedError
from ._context import BatchContext, BatchItem, Context, Stored, StreamWriter
from ._definitions import Handler, durable_handler, handler
from ._durable.calls import Call, DurableChild
from ._durable.context import DurableContext, ReceivedSignal, StepOptions, StepStream
from ._durable.ends import Suspended
from ._durable.tries import Step, UndoStep
from ._durations import Duration
from ._encryption.keyring import Encryption
from ._errors import ReeveError
from ._events import EmitOptions, Emitted, Event
from ._failures import DoNotRetry, RetryAfter
from ._hooks import ErrorHook, FailedAttempt, Middleware, error_hook, middleware
from ._ids import new_task_id
from ._json import InvalidValueError
from ._options import Debounce, HandlerOptions, TaskOptions, Unique
from ._producer.breakers import AsyncBreakers, Breakers
from ._producer.client import AsyncReeve, Reeve
from ._producer.events import Chunk, Finished, Published, Reset, State, TaskEvent, Waits
from ._producer.outbox import OutboxRow, event_row, outbox_row, signal_row
from ._producer.requests import Signal, TaskRequest
from ._producer.schedules import AsyncSchedules, ScheduleOptions, Schedules
from ._producer.stream_response import AsyncStreamResponse, StreamResponse
from ._producer.task import AsyncTask, Task
from ._task_context import ScheduleTick, Shard, TaskContext
from ._worker.worker import Worker

__all__ = [
    "AsyncBreakers",
    "AsyncChild",
    "AsyncReeve",
    "AsyncSchedules",
    "AsyncStreamResponse",
    "AsyncTask",
    "BatchContext",
    "BatchItem",
    "Breakers",
    "Call",
    "Child",
    "Chunk",
    "Context",
    "Debounce",
    "DoNotRetry",
    "DurableChild",
    "DurableContext",
    "Duration",
    "EmitOptions",
    "Emitted",
    "Encryption",
    "ErrorHook",
    "Event",
    "FailedAttempt",
    "Finished",
    "Handler",
    "HandlerOptions",
    "InvalidValueError",
    "Middleware",
    "OutboxRow",
    "Published",
    "ReceivedSignal",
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
    "Step",
    "StepFailedError",
    "StepOptions",
    "StepStream",
    "Stored",
    "StreamResponse",
    "StreamWriter",
    "Suspended",
    "Task",
    "TaskContext",
    "TaskEvent",
    "TaskOptions",
    "TaskRequest",
    "UndoStep",
    "Unique",
    "Waits",
    "Worker",
    "batch_handler",
    "durable_handler",
    "error_hook",
    "event_row",
    "handler",
    "middleware",
    "new_task_id",
    "outbox_row",
    "signal_row",
]
