import { chunk } from '@reeve/base';
import { APPLICATION_VALUES, decodeValue } from '@reeve/base/values';
import { type AttemptResult, type AttemptSpec, BundleAttempts } from '@reeve/execution/pool';
import {
  type AsStored,
  defineWorker,
  type Handler,
  newTaskId,
  type TaskError,
  type TaskId,
  type WorkerDefinition,
} from '@reeve/sdk';
import { encodePayload, findBatching, requireKnownOptions, toAttemptOptions } from '@reeve/sdk-core/in-handler';
import { invalidArgument } from '@reeve/sdk-core/submit/argument-checks';
import { isCrashOrHang } from '@reeve/tasks/bundles';
import { TestExecutor } from './test-executor.ts';

/** Options of `runBatch()`. */
export interface RunBatchOptions {
  /** The value of the tag `by`. Required if the handler has `by`. */
  readonly key?: string | undefined;
  /** Applies the middleware and `onError` of this worker definition. */
  readonly worker?: WorkerDefinition | undefined;
}

/** What one attempt has made of a payload. `deferred` follows a `RetryAfter`. */
export type ItemRun<Result = unknown> =
  | { readonly outcome: 'succeeded'; readonly result: AsStored<Result> }
  | { readonly outcome: 'failed' | 'deferred'; readonly error: TaskError };

/** The result of `runBatch()`. */
export interface BatchRun<Result = unknown> {
  /** In the order of the payloads. */
  readonly items: readonly ItemRun<Result>[];
  /** The number of tasks in each batch, including the halves of those that were split. */
  readonly batches: readonly number[];
  /** The output of `context.log` and `context.logger`. */
  readonly log: string;
}

/**
 * Runs a batch handler as a worker would, in this process. It fills batches with the payloads in order, and splits those
 * that throw `DoNotRetry` or time out. Nothing is retried.
 *
 * @example
 * const { items } = await runBatch(embed, ['hello', ''], { key: 'acme' });
 * expect(items).toMatchObject([{ outcome: 'succeeded' }, { outcome: 'failed' }]);
 */
export async function runBatch<Input, Payload, Result>(
  handler: Handler<Input, Payload, Result>,
  payloads: readonly Input[],
  options: RunBatchOptions = {},
): Promise<BatchRun<Result>> {
  requireKnownOptions(options, { of: 'runBatch()', known: ['key', 'worker'] });
  const { size, by } = findBatching(Object(handler))?.policy ?? {};
  if (size === undefined || !Array.isArray(payloads))
    throw invalidArgument('runBatch() takes the result of batchHandler(), and an array of payloads.');
  if ((by === undefined) !== (options.key === undefined))
    throw invalidArgument('Pass the option "key" exactly if the batch handler has "by".');
  const specs = payloads.map((payload) =>
    toSpec(handler as Handler, payload, by === undefined ? {} : { [by]: `${options.key}` }),
  );
  const worker = new TestExecutor(
    defineWorker({ ...options.worker, handlers: { [toName(handler as Handler)]: handler } }),
  );
  const results = new Map<AttemptSpec, AttemptResult>();
  const batches: number[] = [];
  const call = async (batch: readonly AttemptSpec[]): Promise<void> => {
    const bundles = new BundleAttempts();
    const [first, joined] = [batch[0] as AttemptSpec, bundles.join(batch)];
    batches.push(batch.length);
    const result = await worker.run(batch.length > 1 ? joined : first);
    await worker.hooks.settled();
    if (batch.length === 1) return void results.set(first, result);
    if (result.kind === 'failed' && isCrashOrHang(result.error)) {
      for (const spec of batch) await call([spec]);
      return;
    }
    const ends = bundles.split(joined, result);
    for (const [id, half] of Map.groupBy(ends, ([, end]) => (end.kind === 'failed' ? end.half?.id : undefined))) {
      if (id === undefined) for (const [spec, end] of half) results.set(spec, end);
      else await call(half.map(([spec]) => spec));
    }
  };
  for (const batch of chunk(specs, size)) await call(batch);
  const items = specs.map((spec) => toItemRun(results.get(spec) as AttemptResult) as ItemRun<Result>);
  return { items, batches, log: worker.log };
}

function toName({ name }: Handler): string {
  return name ?? 'handler';
}

function toSpec(handler: Handler, payload: unknown, tags: AttemptSpec['tags']): AttemptSpec {
  const { timeoutMs = 0, retries = 0 } = toAttemptOptions(handler.defaults ?? {});
  const stored: unknown = JSON.parse(JSON.stringify(encodePayload(APPLICATION_VALUES, { payload }) ?? null));
  return {
    taskId: newTaskId() as TaskId,
    workerId: 'test',
    queue: handler.defaults?.queue ?? 'default',
    attempt: 1,
    fence: 1,
    timeoutMs,
    work: { kind: 'handler', handler: toName(handler), payload: stored },
    repeat: 'repeatable',
    retriesLeft: retries,
    tags,
    run: 0,
    queuedMs: 0,
  };
}

function toItemRun(end: AttemptResult): ItemRun {
  if (end.kind === 'succeeded') return { outcome: 'succeeded', result: decodeValue(end.result, 'result') };
  return { outcome: end.retry === 'later' ? 'deferred' : 'failed', error: end.error };
}
