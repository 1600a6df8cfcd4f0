"""Runs one attempt of a durable handler, until the console ends it."""

from __future__ import annotations

import asyncio
import contextlib
import json
from collections.abc import Sequence
from typing import Any

from .._definitions import Handler
from .._hooks import Hook, call_through
from .._running.link import Json
from .._running.outcome import serialize_result
from .._running.run import Run
from .._running.task_log import current_log, log
from .calls import Calls
from .context import DurableContext, Restart
from .ends import Suspended, describe_handler_error
from .payload import read_payload
from .session import Session

UNWIND_SECONDS = 2.0
"""How long the running steps, and then the handler's `finally` blocks, delay the task's next attempt on this worker."""


async def run_durable(
    run: Run, handler: Handler[Any, Any], hooks: Sequence[Hook]
) -> tuple[Json | None, BaseException | None]:
    """Returns when it is cancelled: how the handler has ended, unless an earlier attempt reported it, and its error."""
    session = Session(run)
    current_log.set(session.log.add)
    main = asyncio.ensure_future(_call_handler(run, session, handler, hooks))
    with contextlib.suppress(asyncio.CancelledError):
        await asyncio.Event().wait()
    session.close()
    # Unwind the steps before the handler, because they may use resources that its `with` blocks close.
    left = (await asyncio.wait(session.tasks, timeout=UNWIND_SECONDS))[1] if session.tasks else ()
    if not session.unwind():
        main.cancel()
    await asyncio.wait([main], timeout=UNWIND_SECONDS)
    if left or not main.done():
        log.warning("task %s (%s) has ignored its stop, and may still be running", run.task["taskId"], handler.name)
    raised = main.result() if main.done() and not main.cancelled() and not main.exception() else None
    main.cancel()
    is_repeated = session.is_undoing and "cannotRead" not in (session.end or {})
    return None if is_repeated else session.end, raised


async def _call_handler(
    run: Run, session: Session, handler: Handler[Any, Any], hooks: Sequence[Hook]
) -> BaseException | None:
    calls = Calls(session)
    context = DurableContext(run, calls, handler)
    try:
        payload = read_payload(session, await session.start(), run.task.get("payload"), handler.payload_type)
        result = await call_through(hooks, (context, run.task.get("payload")), lambda: handler(payload, context))
        session.finish(_describe_return(result, calls, context, handler))
    except BaseException as error:  # Includes cancellation and sys.exit().
        if not (session.is_over and isinstance(error, Suspended)):
            session.finish({"do": "end", "end": describe_handler_error(error, session.errors)})
            return error
    return None


def _describe_return(result: object, calls: Calls, context: DurableContext, handler: Handler[Any, Any]) -> Json:
    session = calls.session
    for call in calls.unstarted:
        session.fail("step_invalid", f"{call.subject} was never awaited, so it has not run. Write `await` before it.")
    with session.open("The handler's return"):
        if isinstance(result, Restart):
            return {"do": "restart", "payload": result.payload}
        if context._has_restarted:  # pyright: ignore[reportPrivateUsage]
            advice = "Write `return context.restart(payload)`."
            session.fail("restart_refused", f"The handler called restart() and did not return its value. {advice}")
    text = serialize_result(result, handler.result_type)
    return {"do": "end", "end": {"result": json.loads(text)}}
