"""The OpenTelemetry span of an attempt, with the same name and attributes as in the TypeScript SDK."""

from __future__ import annotations

import importlib
import sys
from typing import Any

from .._producer.tracing import SYSTEM
from .link import Json, Outcome


class AttemptSpan:
    """The current span from its creation to `end`."""

    def __init__(self, api: Any, task: Json) -> None:
        self._api, self._is_encrypted = api, "encryptionKeyId" in task
        self._contexts: Any = importlib.import_module("opentelemetry.context")
        propagation: Any = importlib.import_module("opentelemetry.trace.propagation.tracecontext")
        carrier: Json = task.get("trace", {})
        root = self._contexts.Context()
        submit = propagation.TraceContextTextMapPropagator().extract(carrier, root)
        submit_span = api.get_current_span(submit).get_span_context()
        is_child = carrier.get("as") == "child"
        self._span = api.get_tracer("reeve").start_span(
            f"run {task['queue']}",
            context=submit if is_child else root,
            kind=api.SpanKind.CONSUMER,
            links=[api.Link(submit_span)] if submit_span.is_valid else [],
            attributes={
                **SYSTEM,
                "messaging.operation.name": "run",
                "messaging.operation.type": "process",
                "messaging.destination.name": task["queue"],
                "messaging.message.id": task["taskId"],
                "reeve.handler": task["handler"],
                "reeve.attempt": task["attempt"],
                "reeve.worker.id": task.get("workerId", ""),
                **({"reeve.schedule": task["schedule"]["name"]} if "schedule" in task else {}),
            },
        )
        self._token = self._contexts.attach(api.set_span_in_context(self._span, root))

    def end(self, outcome: Outcome) -> None:
        if isinstance(outcome, dict) and "error" in outcome and outcome.get("again") != "later":
            self._span.set_attribute("error.type", outcome["error"].get("code", "handler_failed"))
            description = None if self._is_encrypted else outcome["error"]["message"]
            self._span.set_status(self._api.Status(self._api.StatusCode.ERROR, description))
        self._span.end()
        self._contexts.detach(self._token)


def start_span(task: Json) -> AttemptSpan | None:
    """Only an application that has imported OpenTelemetry can have set it up."""
    api = sys.modules.get("opentelemetry.trace")
    return None if api is None else AttemptSpan(api, task)
