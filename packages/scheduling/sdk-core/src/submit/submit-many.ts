/* Submits a stream of requests in pipelined batches, with bounded memory. */

import { codeOf } from '@reeve/base';
import { estimateJsonSize, hasSerialKey, type NewTask } from '@reeve/tasks';
import { invalidArgument, quoteValue, withRequestIndex } from './argument-checks.ts';
import { buildNewTask } from './build-task.ts';
import { checkEncoding } from './check-task.ts';
import type { PreparedTask } from './prepared-task.ts';
import type { Submitter } from './submitter.ts';
import type { TaskRequest } from './task-request.ts';
import type { Placed } from './unique-submitter.ts';

/** Options for `submitMany` and `submitAll`. */
export interface SubmitManyOptions {
  /** Stops submitting. Acknowledged tasks stay submitted. */
  readonly signal?: AbortSignal | undefined;
  /** The timeout per batch in milliseconds. Defaults to the connection's `timeoutMs`. */
  readonly timeoutMs?: number | undefined;
  /** The batch size, from 1 to 10000. Defaults to 500. */
  readonly batchMax?: number | undefined;
  /** The submitter to record with the tasks. */
  readonly by?: string | undefined;
}

/** The number of pipelined batches per stream. */
const BATCHES_IN_FLIGHT = 4;
const BATCH_DEFAULT = 500;
const BATCH_MAX = 10_000;
/** As many as the default batches in flight, which are built at once anyway. */
const TASKS_KEPT_MAX = BATCHES_IN_FLIGHT * BATCH_DEFAULT;
/** A batch ends early at this size of payloads, which bounds the memory of a stream. */
const BATCH_BYTES_MAX = 8 * 1024 * 1024;

/** How the requests of a stream become tasks. */
export interface Intake {
  readonly submitter: Submitter;
  /** Applies `takeRequest`, unless the caller has done so. */
  readonly take: (request: TaskRequest) => TaskRequest;
  /** The tasks of the first requests, from `checkTasks`. */
  readonly checked?: readonly PreparedTask[];
}

/**
 * Submits a stream in batches and yields each batch's results in order. If the stream throws, the tasks before the
 * error are submitted and yielded first.
 */
export async function* submitInBatches(
  requests: Iterable<TaskRequest> | AsyncIterable<TaskRequest>,
  options: SubmitManyOptions,
  intake: Intake,
): AsyncGenerator<readonly Placed[]> {
  const { signal, timeoutMs, by } = options;
  const inFlight: Promise<readonly Placed[]>[] = [];
  let count = 0;
  let lastSerial: Promise<unknown> = Promise.resolve();
  for await (const batch of toBatches(requests, resolveBatchMax(options), intake)) {
    if ('failure' in batch) {
      for (const sent of inFlight) yield await sent;
      throw batch.failure;
    }
    const tasks = by === undefined ? batch : batch.map((task) => ({ ...task, spec: { by, ...task.spec } }));
    const first = count;
    count += tasks.length;
    const send = () =>
      intake.submitter.send(tasks, { signal, timeoutMs }).catch((error: unknown) => {
        const at = codeOf(error) === 'invalid_task' ? tasks.findIndex((task) => !isEncodable(task)) : -1;
        throw at === -1 ? error : withRequestIndex(error, requests, first + at);
      });
    // A batch must not be written if the one before it has failed, and its timeout starts only after that one.
    const isSerial = tasks.some(({ spec }) => hasSerialKey(spec));
    const sent = isSerial ? lastSerial.then(send) : send();
    if (isSerial) lastSerial = sent;
    // A rejection is handled below, in order. Until then it must not count as unhandled.
    sent.catch(() => {});
    inFlight.push(sent);
    if (inFlight.length >= BATCHES_IN_FLIGHT) yield await (inFlight.shift() as Promise<readonly Placed[]>);
  }
  for (const sent of inFlight) yield await sent;
}

/** Splits a stream into batches. If it throws, the error is yielded last. */
async function* toBatches(
  requests: Iterable<TaskRequest> | AsyncIterable<TaskRequest>,
  batchMax: number,
  { take, checked = [] }: Intake,
): AsyncGenerator<readonly PreparedTask[] | { readonly failure: unknown }> {
  let batch: PreparedTask[] = [];
  let [bytes, index] = [0, 0];
  let failed: { readonly failure: unknown } | undefined;
  try {
    for await (const request of requests) {
      let task: PreparedTask;
      try {
        task = checked[index] ?? buildNewTask(take(request));
      } catch (error) {
        throw withRequestIndex(error, requests, index);
      }
      batch.push(task);
      index += 1;
      if (task.spec.work.kind === 'handler') bytes += estimateJsonSize(task.spec.work.payload, BATCH_BYTES_MAX);
      if (batch.length < batchMax && bytes < BATCH_BYTES_MAX) continue;
      yield batch;
      batch = [];
      bytes = 0;
    }
  } catch (failure) {
    failed = { failure };
  }
  if (batch.length > 0) yield batch;
  if (failed !== undefined) yield failed;
}

/** @throws ReeveError `invalid_argument` */
export function resolveBatchMax(options: SubmitManyOptions): number {
  const batchMax = options.batchMax ?? BATCH_DEFAULT;
  if (Number.isInteger(batchMax) && batchMax >= 1 && batchMax <= BATCH_MAX) return batchMax;
  throw invalidArgument(`\`batchMax\` must be an integer between 1 and ${BATCH_MAX}; got ${quoteValue(batchMax)}.`);
}

/**
 * Validates all requests, and lets the event loop run in between. Returns the tasks of the first ones. The others are
 * built again when their turn comes, because a task's deadlines count from the time at which it is built.
 *
 * @throws ReeveError `invalid_task`
 */
export async function checkTasks(requests: readonly TaskRequest[]): Promise<readonly PreparedTask[]> {
  const first: PreparedTask[] = [];
  for (const [index, request] of requests.entries()) {
    if (index > 0 && index % BATCH_MAX === 0) await new Promise(setImmediate);
    try {
      const task = buildNewTask(request);
      checkEncoding(task);
      if (index < TASKS_KEPT_MAX) first.push(task);
    } catch (error) {
      throw withRequestIndex(error, requests, index);
    }
  }
  return first;
}

function isEncodable(task: NewTask): boolean {
  try {
    checkEncoding(task);
    return true;
  } catch {
    return false;
  }
}
