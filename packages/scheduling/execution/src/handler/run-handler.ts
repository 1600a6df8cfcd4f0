import { check, type Handler } from '@reeve/sdk/handlers';
import { startAttempt, tracing } from '@reeve/sdk/tracing';
import { type AttemptResult, failed, toHandlerFailure, unknownHandlerFailure } from '../attempt/attempt-result.ts';
import type { RunningAttempt } from './running-attempt.ts';

/** Calls the attempt's handler, and ends the attempt with its result. */
export function runHandler(attempt: RunningAttempt, handlers: ReadonlyMap<string, Handler>): void {
  const { work } = attempt.message;
  const handler = work.kind === 'handler' ? handlers.get(work.handler) : undefined;
  if (handler === undefined || work.kind !== 'handler') {
    return attempt.end(unknownHandlerFailure(work, [...handlers.keys()]));
  }
  attempt.startTimeout();
  const hasSchemas = handler.payload !== undefined || handler.result !== undefined;
  const run = () =>
    hasSchemas
      ? attempt.endWith(runValidated(handler, work.payload, attempt), (result) => result)
      : runPlain(handler, work.payload, attempt);
  const api = tracing();
  if (api === undefined) run();
  else api.then((loaded) => runInSpan(loaded, attempt, run)).catch((thrown) => attempt.end(toHandlerFailure(thrown)));
}

function runInSpan(
  api: Awaited<NonNullable<ReturnType<typeof tracing>>>,
  attempt: RunningAttempt,
  run: () => void,
): void {
  const { taskId, queue, attempt: nth, workerId, schedule, work, trace } = attempt.message;
  const handler = work.kind === 'handler' ? work.handler : '';
  const span = startAttempt(api, { taskId, queue, attempt: nth, workerId, handler, schedule: schedule?.name, trace });
  attempt.onEnd = (result) => span.end(result.kind === 'failed' ? result.error : undefined);
  span.run(run);
}

/** The hot path: creates no promise for a synchronous handler. */
function runPlain(handler: Handler, payload: unknown, attempt: RunningAttempt): void {
  try {
    const value = handler.run(payload, attempt);
    if (isThenable(value)) attempt.endWith(value, toSuccess);
    else attempt.end(toSuccess(value));
  } catch (thrown) {
    attempt.end(toHandlerFailure(thrown));
  }
}

async function runValidated(handler: Handler, payload: unknown, attempt: RunningAttempt): Promise<AttemptResult> {
  const input = await check(handler.payload, payload);
  if (!input.ok) return failed('payload_invalid', `Invalid payload: ${input.message}`, 'never');
  const output = await check(handler.result, await handler.run(input.value, attempt));
  return output.ok ? toSuccess(output.value) : failed('result_invalid', `Invalid result: ${output.message}`, 'policy');
}

function toSuccess(result: unknown): AttemptResult {
  return { kind: 'succeeded', result };
}

function isThenable(value: unknown): value is PromiseLike<unknown> {
  return typeof value === 'object' && value !== null && typeof (value as { then?: unknown }).then === 'function';
}
