import { check, type Handler } from '@reeve/sdk/handlers';
import { startAttempt, tracing } from '@reeve/sdk/tracing';
import { type AttemptResult, type Failure, failed, unknownHandlerFailure } from '../attempt/attempt-result.ts';
import { isPointlessToRetry, taskErrorOf } from '../attempt/task-error.ts';
import type { RunningAttempt } from './running-attempt.ts';

/** Runs the handler that an attempt asks for, and ends the attempt with what comes of it. */
export function runHandler(attempt: RunningAttempt, handlers: ReadonlyMap<string, Handler>): void {
  const { work } = attempt.message;
  const handler = work.kind === 'handler' ? handlers.get(work.handler) : undefined;
  if (handler === undefined || work.kind !== 'handler') {
    return attempt.end(unknownHandlerFailure(work, [...handlers.keys()]));
  }
  attempt.startTimeout();
  const isPlain = handler.payload === undefined && handler.result === undefined;
  const run = () => (isPlain ? runPlain : runChecked)(handler, work.payload, attempt);
  const api = tracing();
  if (api === undefined) run();
  else api.then((loaded) => runInSpan(loaded, attempt, run)).catch((thrown) => fail(attempt, thrown));
}

function runInSpan(
  api: Awaited<NonNullable<ReturnType<typeof tracing>>>,
  attempt: RunningAttempt,
  run: () => void,
): void {
  const { taskId, queue, attempt: nth, workerId, schedule, message } = attempt;
  const handler = message.work.kind === 'handler' ? message.work.handler : '';
  const about = { taskId, queue, attempt: nth, workerId, handler, schedule: schedule?.name, trace: message.trace };
  const span = startAttempt(api, about);
  attempt.onEnd = (outcome) => span.end(outcome.kind === 'failed' ? outcome.error : undefined);
  span.run(run);
}

/** Runs a handler that has no schemas, with as few promises as can be. */
function runPlain(handler: Handler, payload: unknown, attempt: RunningAttempt): void {
  try {
    const value = handler.run(payload, attempt);
    if (isThenable(value))
      value.then(
        (result) => succeed(attempt, result),
        (thrown) => fail(attempt, thrown),
      );
    else succeed(attempt, value);
  } catch (thrown) {
    fail(attempt, thrown);
  }
}

function runChecked(handler: Handler, payload: unknown, attempt: RunningAttempt): void {
  checkedOutcome(handler, payload, attempt).then(
    (outcome) => attempt.end(outcome),
    (thrown) => fail(attempt, thrown),
  );
}

async function checkedOutcome(handler: Handler, payload: unknown, attempt: RunningAttempt): Promise<AttemptResult> {
  const input = await check(handler.payload, payload);
  if (!input.ok) return failed('payload_invalid', `the payload does not fit the handler: ${input.message}`, 'never');
  const output = await check(handler.result, await handler.run(input.value, attempt));
  if (!output.ok) return failed('result_invalid', `the result does not fit the handler: ${output.message}`, 'policy');
  return { kind: 'succeeded', result: output.value };
}

function succeed(attempt: RunningAttempt, result: unknown): void {
  attempt.end({ kind: 'succeeded', result });
}

function fail(attempt: RunningAttempt, thrown: unknown): void {
  attempt.end(toHandlerFailure(thrown));
}

/** What an attempt comes to that ends with something thrown. */
export function toHandlerFailure(thrown: unknown, context?: string): Failure {
  const retry = isPointlessToRetry(thrown) ? 'never' : 'policy';
  return { kind: 'failed', error: taskErrorOf(thrown, context), retry };
}

function isThenable(value: unknown): value is PromiseLike<unknown> {
  return typeof value === 'object' && value !== null && typeof (value as { then?: unknown }).then === 'function';
}
