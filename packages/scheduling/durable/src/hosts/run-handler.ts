import {
  type AttemptResult,
  failed,
  notDurableFailure,
  toHandlerFailure,
  unknownHandlerFailure,
} from '@reeve/attempts/attempt/attempt-result';
import { BundleCall } from '@reeve/attempts/handler/bundle-call';
import { AttemptError } from '@reeve/attempts/handler/failed-attempt';
import { runMiddleware } from '@reeve/attempts/handler/middleware';
import { parsePayload, resolvePlainPayload } from '@reeve/attempts/handler/parse-payload';
import { parseResult } from '@reeve/attempts/handler/parse-result';
import type { RunningAttempt } from '@reeve/attempts/handler/running-attempt';
import { messageOf } from '@reeve/base';
import type { FailedAttempt, Handler, Middleware } from '@reeve/sdk-core/handlers';
import { findBatching, isDurable } from '@reeve/sdk-core/in-handler';
import { startAttempt, tracing } from '@reeve/sdk-core/submit/tracing';
import { FALLBACK_HANDLER } from '@reeve/tasks/task';
import type { ReplayHooks } from '../engine/durable-attempt.ts';

/** A handler together with the parts of its worker definition that apply to each attempt. */
export interface HostedHandler extends Handler {
  readonly pinned?: boolean | undefined;
  readonly middleware?: readonly Middleware[] | undefined;
  readonly onFailure?: ((error: unknown, attempt: FailedAttempt) => void) | undefined;
  readonly replayHooks?: ReplayHooks | undefined;
}

const NO_MIDDLEWARE: readonly Middleware[] = [];

/** Loaded on first use, because runner processes must start fast. Kept, because each `import()` resolves its path again. */
let durableModule: typeof import('../engine/durable-attempt.ts') | undefined;

/** Calls the attempt's handler, and ends the attempt with its result. */
export function runHandler(attempt: RunningAttempt, handlers: ReadonlyMap<string, HostedHandler>): void {
  const { work } = attempt.message;
  const handler = work.kind === 'handler' ? (handlers.get(work.handler) ?? handlers.get(FALLBACK_HANDLER)) : undefined;
  if (handler === undefined || work.kind !== 'handler') {
    return attempt.end(unknownHandlerFailure(work, [...handlers.keys()]));
  }
  if (attempt.message.hasJournal === true && !isDurable(handler)) {
    if (handlers.has(work.handler)) {
      attempt.onFailure = handler.onFailure;
      return attempt.end(notDurableFailure());
    }
    // A plain fallback would end a half-finished durable task with a result of its own.
    return attempt.end(
      unknownHandlerFailure(
        work,
        [...handlers.keys()].filter((name) => name !== FALLBACK_HANDLER),
      ),
    );
  }
  attempt.onFailure = handler.onFailure;
  const batching = findBatching(handler);
  if (batching !== undefined) {
    attempt.isBatch = true;
    attempt.startTimeout();
    return runTraced(attempt, () =>
      attempt.endWith(new BundleCall(attempt, { ...handler, batching }).run(), toSuccess),
    );
  }
  // A reload has made it a plain handler since the worker received the bundle.
  if (attempt.message.items !== undefined)
    return attempt.end(failed('handler_unknown', 'Not a batch handler', 'reassign'));
  const { context, codec } = attempt;
  try {
    context.payload = codec.decode(work.payload, 'payload');
    context.saved = codec.decode(attempt.message.saved, 'saved');
  } catch (error) {
    return attempt.end(failed('payload_invalid', messageOf(error), 'never'));
  }
  if (!isDurable(handler)) attempt.startTimeout();
  if (attempt.message.hasStreams === true && !isDurable(handler)) attempt.openStreams();
  const { middleware = NO_MIDDLEWARE } = handler;
  const isPlain = handler.payload === undefined && handler.result === undefined && middleware.length === 0;
  const validated = () => runValidated(handler, attempt);
  const run = () => {
    if (isDurable(handler)) attempt.endWith(runDurable(handler, attempt), toSuccess);
    else if (isPlain) runPlain(handler, context.payload, attempt);
    else attempt.endWith(runMiddleware(middleware, attempt.context, validated), toSuccess);
  };
  runTraced(attempt, run);
}

function runTraced(attempt: RunningAttempt, run: () => void): void {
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
  attempt.onEnd = (result) => {
    if (result.kind === 'succeeded' || result.retry === 'later' || result.retry === 'resume')
      return span.end(undefined);
    const { code } = result.error;
    span.end(attempt.message.isEncrypted ? { code, message: code } : result.error);
  };
  span.run(run);
}

/** The hot path: creates no promise for a synchronous handler. */
function runPlain(handler: Handler, payload: unknown, attempt: RunningAttempt): void {
  try {
    const value = handler.run(payload, attempt.context);
    if (isThenable(value)) attempt.endWith(value, toSuccess);
    else attempt.complete(toSuccess(value));
  } catch (thrown) {
    attempt.endWithThrown(thrown);
  }
}

async function runValidated(handler: Handler, attempt: RunningAttempt): Promise<unknown> {
  const input = await resolvePlainPayload(attempt, handler.payload);
  return parseResult(handler, await handler.run(input, attempt.context));
}

async function runDurable(handler: HostedHandler, attempt: RunningAttempt): Promise<unknown> {
  durableModule ??= await import('../engine/durable-attempt.ts');
  const durable = await durableModule.DurableAttempt.load(attempt, handler);
  const result = await runMiddleware(handler.middleware ?? NO_MIDDLEWARE, attempt.context, async () => {
    const payload = await durable.resolvePayload(handler.payload);
    const value = await durable.run(() => handler.run(payload, attempt.context));
    if (durable.isSuspended || (await durable.restart.accept(value, (next) => parsePayload(handler.payload, next))))
      return undefined;
    return parseResult(handler, value);
  });
  const failure = attempt.streams && (await attempt.streams.flush());
  // A task that has reached the limit of its streams may be suspended during its clean-up.
  if (failure !== undefined && !(durable.isSuspended && failure.error.code === 'stream_limit'))
    throw new AttemptError(failure);
  await durable.endIfSuspended();
  return result;
}

function toSuccess(result: unknown): AttemptResult {
  return { kind: 'succeeded', result };
}

export function isThenable(value: unknown): value is PromiseLike<unknown> {
  return typeof value === 'object' && value !== null && typeof (value as { then?: unknown }).then === 'function';
}
