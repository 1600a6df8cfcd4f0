import type { Coordination } from '@reeve/client';
import { readAll, readOpenWaits, SignalStore, type TaskDescription, toRecordResult } from '@reeve/task-store';
import {
  BLOB_WAIT,
  findValue,
  hasNestedReceivers,
  type OpenWait,
  type TaskSpec,
  type WaitingReason,
} from '@reeve/tasks';
import type { TaskReport } from '../results/task-handle.ts';
import { listWaitingSample, readBucketSizes } from './bucket-sample.ts';
import { MembershipReader } from './membership-reader.ts';
import { sampleSpecs } from './task-records.ts';
import { type Running, type ScanOptions, scanAssignments } from './task-scan.ts';
import { buildExplainer, NO_PRIMARY, readWaitingFacts } from './waiting-facts.ts';

const SLOT_REASONS: ReadonlySet<string | undefined> = new Set(['slots_busy', 'fair_share']);

/** The maximum number of waiting tasks to inspect for their parents. */
const INSPECTED_MAX = 1_000;

/** Reads the open waits of an unfinished task, and why it makes no progress. */
export async function explainUnfinished(
  client: Coordination,
  scan: ScanOptions,
  task: TaskDescription,
): Promise<Pick<TaskReport, 'reason' | 'waits'>> {
  const [open, [reason]] = await Promise.all([
    readWaits(client, scan, task),
    task.state === 'waiting' ? explainTasks(client, scan, [task]) : explainRunning(client, scan, task),
  ]);
  // A task that waits for the blob store has not taken the signals that were sent to it.
  const isBlocked = reason?.code === 'awaiting_blob' && open.length > 0;
  const pending = isBlocked ? await new SignalStore(client, scan.layout).readPending(task.taskId, scan.request) : [];
  const answers = new Set(pending.map(({ record }) => record?.name));
  const waits = open.filter(({ signals }) => !signals.some((name) => answers.has(name)));
  return { ...(reason && { reason }), ...(waits.length > 0 && { waits }) };
}

async function readWaits(
  client: Coordination,
  { layout, request }: ScanOptions,
  { taskId, spec, retry, assignment }: TaskDescription,
): Promise<readonly OpenWait[]> {
  const isAsleep = assignment === undefined && retry?.suspended !== undefined && retry.suspended.signals === undefined;
  if ((assignment ?? retry) === undefined || (isAsleep && !hasNestedReceivers(spec.work))) return [];
  return readOpenWaits(client, { layout, taskId, spec }, request);
}

/** Returns why an assigned task makes no progress, if its worker has reported a reason. */
async function explainRunning(
  client: Coordination,
  { layout, request }: ScanOptions,
  { taskId, assignment }: TaskDescription,
): Promise<readonly WaitingReason[]> {
  if (assignment === undefined) return [];
  const [stored] = await readAll(client, [layout.worker(assignment.workerId)], request);
  return findValue(toRecordResult('worker', stored))?.awaitingBlob?.includes(taskId) ? [BLOB_WAIT] : [];
}

/** Explains why each task is waiting, including causes in other tasks, such as held keys or full slots. */
export async function explainTasks(
  client: Coordination,
  scan: ScanOptions,
  tasks: readonly TaskDescription[],
): Promise<readonly (WaitingReason | typeof NO_PRIMARY)[]> {
  const { layout, request } = scan;
  const members = new MembershipReader(client, layout, request);
  const [workers, primary] = await Promise.all([members.workers(), members.primary()]);
  if (primary === undefined) return tasks.map(() => NO_PRIMARY);
  // Finding the parents takes a scan, so it waits until a reason depends on them.
  const facts = await readWaitingFacts(client, scan, { tasks, workers, primary, parents: new Map() });
  const reasons = tasks.map(buildExplainer(facts, Date.now()));
  const children = tasks.filter(({ spec }, at) => spec.parent !== undefined && SLOT_REASONS.has(reasons[at]?.code));
  if (children.length === 0) return reasons;
  const running = await scanAssignments(client, scan);
  if (!children.some(({ spec: { parent } }) => parent !== undefined && running.has(parent))) return reasons;
  const parents = parentsByWorker(running, await readPossibleChildren(client, scan, running));
  return tasks.map(buildExplainer({ ...facts, parents }, Date.now()));
}

/** Counts, per worker, the running tasks that have a waiting child. */
export function parentsByWorker(running: Running, waiting: Iterable<TaskSpec>): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  const parents = new Set([...waiting].map(({ parent }) => parent));
  for (const parent of parents) {
    const workerId = parent === undefined ? undefined : running.get(parent);
    if (workerId !== undefined) counts.set(workerId, (counts.get(workerId) ?? 0) + 1);
  }
  return counts;
}

/** Reads the oldest waiting tasks that could be children of a running task. */
async function readPossibleChildren(
  client: Coordination,
  scan: ScanOptions,
  running: Running,
): Promise<readonly TaskSpec[]> {
  const [oldest] = [...running.keys()].toSorted();
  const { taskIds } = await listWaitingSample(client, scan, { sizes: await readBucketSizes(client, scan), running });
  const younger = taskIds.filter((taskId) => oldest !== undefined && taskId > oldest);
  const first = younger.toSorted().slice(0, INSPECTED_MAX);
  return (await sampleSpecs(client, scan, first)).flatMap(({ record }) => record ?? []);
}
