"""The span of a submit. It exists only if the application has imported OpenTelemetry."""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Generator, Mapping, Sequence
from typing import Any

from .._errors import ReeveError

# Version 1.45 of the conventions has renamed the attribute, and backends still look for the earlier name.
SYSTEM = {"messaging.system.name": "reeve", "messaging.system": "reeve"}


@contextlib.contextmanager
def trace_submit(tasks: Sequence[Mapping[str, Any]]) -> Generator[dict[str, str], None, None]:
    """Yields the headers that pass the span to the console, which stores it with the tasks."""
    trace = sys.modules.get("opentelemetry.trace")
    if trace is None:
        yield {}
        return
    queues = {task.get("queue", "default") for task in tasks}
    name = "submit"
    attributes: dict[str, Any] = {
        **SYSTEM,
        "messaging.operation.name": "submit",
        "messaging.operation.type": "send",
    }
    if len(queues) == 1:
        attributes["messaging.destination.name"] = queue = queues.pop()
        name = f"submit {queue}"
    if len(tasks) == 1:
        attributes["messaging.message.id"] = tasks[0]["id"]
    else:
        attributes["messaging.batch.message_count"] = len(tasks)
    span = trace.get_tracer("reeve").start_span(name, kind=trace.SpanKind.PRODUCER, attributes=attributes)
    try:
        yield to_trace_headers(span.get_span_context())
    except ReeveError as error:
        span.set_attribute("error.type", error.code)
        span.set_status(trace.Status(trace.StatusCode.ERROR, error.message))
        raise
    finally:
        span.end()


def to_trace_headers(context: Any) -> dict[str, str]:
    if not context.is_valid:
        return {}
    headers = {"traceparent": f"00-{context.trace_id:032x}-{context.span_id:016x}-{context.trace_flags:02x}"}
    return {**headers, "tracestate": context.trace_state.to_header()} if context.trace_state else headers
