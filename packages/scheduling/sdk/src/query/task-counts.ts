import { sleep } from '@reeve/base/timers';
import type { Coordination } from '@reeve/client';
import { readAll, readChangeZxid, TaskStore } from '@reeve/task-store';
import {
  addToTallies,
  COUNTED_STATES,
  type CountedState,
  type CountsRecord,
  classifyWaiting,
  decodeCounts,
  findValue,
  type QueueTallies,
  type StateTally,
  type TaskId,
  UNKNOWN_QUEUE,
} from '@reeve/tasks';
import { FINISHED, sampleBuckets, UNFINISHED } from './bucket-sample.ts';
import { readBucketSizes } from './bucket-sizes.ts';
import type { PrimarySummary } from './membership-reader.ts';
import { readRetries, sampleSpecs, sampleStatuses } from './task-records.ts';
import { type ScanOptions, scanAssignments, scanBuckets } from './task-scan.ts';

/** How long to wait for the primary to catch up, unless that is more than a third of the operation's time. */
const WAIT_MS_MAX = 5_000;
const POLL_MS = 50;

export interface CountedQueues extends Pick<CountsRecord, 'pins' | 'missingChanges'> {
  readonly queues: QueueTallies;
  readonly counts: 'exact' | 'estimated';
}

/** Returns the primary's counts. Without a primary that keeps up, it reads the tasks, or a sample of them. */
export async function countQueues(
  client: Coordination,
  scan: ScanOptions,
  primary: PrimarySummary | undefined,
): Promise<CountedQueues> {
  const { queues, pins, missingChanges } = (await readPublishedCounts(client, scan, primary)) ?? {};
  return {
    ...(queues === undefined ? await countSample(client, scan) : { queues, counts: 'exact' }),
    pins,
    missingChanges,
  };
}

/** Returns undefined without a primary that keeps up. */
export async function readPublishedCounts(
  client: Coordination,
  scan: ScanOptions,
  primary: PrimarySummary | undefined,
): Promise<CountsRecord | undefined> {
  const isCounting = primary !== undefined && primary.failing === undefined;
  return isCounting ? await awaitPublished(client, scan, primary.epoch) : undefined;
}

/** Adds up tallies. `waiting` is the sum of the four phases. */
export function sumTallies(tallies: readonly StateTally[]): Readonly<Record<CountedState | 'waiting', number>> {
  const sum = (state: CountedState) => Math.round(tallies.reduce((tasks, tally) => tasks + (tally[state] ?? 0), 0));
  const sums = Object.fromEntries(COUNTED_STATES.map((state) => [state, sum(state)])) as Record<CountedState, number>;
  return { waiting: sums.ready + sums.delayed + sums.retrying + sums.sleeping, ...sums };
}

/** Waits for counts that include the changes before this call, so that a caller sees its own submits. */
async function awaitPublished(
  client: Coordination,
  { layout, request }: ScanOptions,
  epoch: number,
): Promise<CountsRecord | undefined> {
  const zxid = await readChangeZxid(client, layout, request);
  const deadline = performance.now() + Math.min(WAIT_MS_MAX, (request.timeoutMs ?? Infinity) / 3);
  for (let delayMs = POLL_MS; ; delayMs *= 1.25) {
    const [found] = await readAll(client, [layout.counts], request);
    const record = found !== undefined && 'data' in found ? decodeCounts(found.data) : undefined;
    if (record?.epoch === epoch && record.zxid >= zxid) return record;
    if (performance.now() + delayMs > deadline) return undefined;
    await sleep(delayMs);
  }
}

async function countSample(client: Coordination, scan: ScanOptions): Promise<CountedQueues> {
  const { layout, request } = scan;
  const store = new TaskStore(client, layout);
  const [sizes, running] = await Promise.all([readBucketSizes(client, scan), scanAssignments(client, scan)]);
  const [open, ended] = [sampleBuckets(sizes, UNFINISHED), sampleBuckets(sizes, FINISHED)];
  const queues: QueueTallies = new Map();
  const add = (spec: { readonly queue: string } | undefined, state: CountedState, tasks: number) =>
    addToTallies(queues, { queue: spec?.queue ?? UNKNOWN_QUEUE, state }, tasks);
  for (const spec of await store.readSpecOutlines([...running.keys()], request)) add(findValue(spec), 'running', 1);
  const waiting: TaskId[] = [];
  const finished: TaskId[] = [];
  for await (const bucket of scanBuckets(client, scan, [...new Set([...open.names, ...ended.names])])) {
    for (const taskId of bucket.asked) {
      const [sample, taskIds] = bucket.finished.has(taskId) ? [ended, finished] : [open, waiting];
      if (sample.names.has(bucket.name) && !running.has(taskId)) taskIds.push(taskId);
    }
  }
  const [specs, retries, statuses] = await Promise.all([
    sampleSpecs(client, scan, waiting),
    readRetries(client, scan, waiting),
    sampleStatuses(client, scan, finished),
  ]);
  for (const { taskId, record: spec, weight } of specs)
    add(spec, classifyWaiting({ spec, retry: retries.get(taskId) }, Date.now()).state, weight * open.factor);
  const statusById = new Map(statuses.map((status) => [status.taskId, status]));
  const endedSpecs = await sampleSpecs(client, scan, [...statusById.keys()]);
  for (const { taskId, record: spec, weight } of endedSpecs) {
    const status = statusById.get(taskId);
    if (status?.record !== undefined) add(spec, status.record.outcome, weight * status.weight * ended.factor);
  }
  const hasReadAll = specs.length === waiting.length && endedSpecs.length === finished.length;
  return { queues, counts: hasReadAll && open.factor === 1 && ended.factor === 1 ? 'exact' : 'estimated' };
}
