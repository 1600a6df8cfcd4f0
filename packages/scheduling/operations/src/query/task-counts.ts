import { sleep } from '@reeve/base/timers';
import type { Coordination } from '@reeve/client';
import {
  type BucketSize,
  FINISHED,
  listWaitingSample,
  readBucketSizes,
  SAMPLED_MAX,
  sampleBuckets,
  thinSample,
} from '@reeve/sdk-core/waiting/bucket-sample';
import type { PrimarySummary } from '@reeve/sdk-core/waiting/membership-reader';
import { addRetries, sampleSpecs, sampleStatuses } from '@reeve/sdk-core/waiting/task-records';
import { type Running, type ScanOptions, scanAssignments, scanBuckets } from '@reeve/sdk-core/waiting/task-scan';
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
  type RetryRecord,
  type StateTally,
  type TaskId,
  type TaskSpec,
  UNKNOWN_QUEUE,
} from '@reeve/tasks';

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
  return completeCounts(await readPublishedCounts(client, scan, { primary }), async () => {
    const [sizes, running] = await Promise.all([readBucketSizes(client, scan), scanAssignments(client, scan)]);
    return countSample(client, scan, await sampleWaiting(client, scan, { sizes, running, sizeMin: SAMPLED_MAX }));
  });
}

/** Calls `count` unless the published counts include the queues. */
export async function completeCounts(
  { queues, pins, missingChanges }: Partial<CountsRecord> = {},
  count: () => Promise<CountedQueues>,
): Promise<CountedQueues> {
  return { ...(queues === undefined ? await count() : { queues, counts: 'exact' }), pins, missingChanges };
}

/** Adds up tallies. `waiting` is the sum of the four phases. */
export function sumTallies(tallies: readonly StateTally[]): Readonly<Record<CountedState | 'waiting', number>> {
  const sum = (state: CountedState) => Math.round(tallies.reduce((tasks, tally) => tasks + (tally[state] ?? 0), 0));
  const sums = Object.fromEntries(COUNTED_STATES.map((state) => [state, sum(state)])) as Record<CountedState, number>;
  return { waiting: sums.ready + sums.delayed + sums.retrying + sums.sleeping, ...sums };
}

/**
 * Waits for counts that include the changes before this call, so that a caller sees its own submits. Returns undefined
 * without a primary that catches up within `waitMs`.
 */
export async function readPublishedCounts(
  client: Coordination,
  { layout, request }: ScanOptions,
  { primary, waitMs = WAIT_MS_MAX }: { readonly primary: PrimarySummary | undefined; readonly waitMs?: number },
): Promise<CountsRecord | undefined> {
  if (primary === undefined || primary.failing !== undefined) return undefined;
  const zxid = await readChangeZxid(client, layout, request);
  const deadline = performance.now() + Math.min(waitMs, (request.timeoutMs ?? Infinity) / 3);
  for (let delayMs = POLL_MS; ; delayMs *= 1.25) {
    const [found] = await readAll(client, [layout.counts], request);
    const record = found !== undefined && 'data' in found ? decodeCounts(found.data) : undefined;
    if (record?.epoch === primary.epoch && record.zxid >= zxid) return record;
    if (performance.now() + delayMs > deadline) return undefined;
    // After an abort, the next read rejects.
    await sleep(delayMs, { signal: request.signal }).catch(() => {});
  }
}

/** Counts the running tasks and the sample of waiting ones, and reads a sample of the finished ones. */
export async function countSample(
  client: Coordination,
  scan: ScanOptions,
  { sizes, running, sizeMin, waiting, isSampled }: WaitingSample,
): Promise<CountedQueues> {
  const store = new TaskStore(client, scan.layout);
  const ended = sampleBuckets(sizes, FINISHED);
  const queues: QueueTallies = new Map();
  const add = (spec: { readonly queue: string } | undefined, state: CountedState, tasks: number) =>
    addToTallies(queues, { queue: spec?.queue ?? UNKNOWN_QUEUE, state }, tasks);
  for (const spec of await store.readSpecOutlines([...running.keys()], scan.request))
    add(findValue(spec), 'running', 1);
  for (const task of waiting) if (task.weight > 0) add(task.spec, classifyWaiting(task, Date.now()).state, task.weight);
  const finished: TaskId[] = [];
  for await (const bucket of scanBuckets(client, scan, [...ended.names]))
    for (const taskId of bucket.asked) if (bucket.finished.has(taskId) && !running.has(taskId)) finished.push(taskId);
  const { taskIds, factor } = thinSample({ taskIds: finished, factor: ended.factor }, sizeMin);
  const statuses = await sampleStatuses(client, scan, taskIds);
  const statusById = new Map(statuses.map((status) => [status.taskId, status]));
  const endedSpecs = await sampleSpecs(client, scan, [...statusById.keys()]);
  for (const { taskId, record: spec, weight } of endedSpecs) {
    const status = statusById.get(taskId);
    if (status?.record !== undefined) add(spec, status.record.outcome, weight * status.weight * factor);
  }
  const hasReadAll = !isSampled && factor === 1 && endedSpecs.length === finished.length;
  return { queues, counts: hasReadAll ? 'exact' : 'estimated' };
}

/** A waiting task of a sample. */
interface SampledTask {
  readonly taskId: TaskId;
  /** Undefined if it is missing or unreadable. */
  readonly spec: TaskSpec | undefined;
  readonly retry?: RetryRecord;
  readonly retriedAt: number | undefined;
  /** The number of tasks that it stands for. */
  readonly weight: number;
}

/** The result of `sampleWaiting`, and what it is taken from. */
export interface WaitingSample {
  readonly sizes: readonly BucketSize[];
  readonly running: Running;
  /** A sample is not thinned to fewer tasks. */
  readonly sizeMin: number;
  readonly waiting: readonly SampledTask[];
  /** Whether some tasks were left out. */
  readonly isSampled: boolean;
}

/** Reads all waiting tasks, or a sample of them. The oldest of the sampled buckets comes first, as a copy with the weight 0. */
export async function sampleWaiting(
  client: Coordination,
  scan: ScanOptions,
  population: Omit<WaitingSample, 'waiting' | 'isSampled'>,
): Promise<WaitingSample> {
  const listed = await listWaitingSample(client, scan, population);
  const { taskIds, factor } = thinSample(listed, population.sizeMin);
  // One read for all buckets: a read per bucket would take hundreds of round trips.
  const [sampled, first] = await Promise.all([
    sampleSpecs(client, scan, taskIds),
    sampleSpecs(client, scan, listed.taskIds.toSorted().slice(0, 1)),
  ]);
  const tasks = [...first.map((task) => ({ ...task, weight: 0 })), ...sampled].map(({ record, weight, ...task }) => ({
    ...task,
    spec: record,
    weight: weight * factor,
  }));
  const isSampled = factor > 1 || sampled.length < taskIds.length;
  return { ...population, waiting: await addRetries(client, scan, tasks), isSampled };
}
