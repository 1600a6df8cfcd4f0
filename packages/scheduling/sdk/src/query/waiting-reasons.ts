import type { Coordination } from '@reeve/client';
import { BLOB_WAIT, type RetryRecord, type TaskId, type TaskSpec, type WaitingReason } from '@reeve/tasks';
import type { PrimarySummary, WorkerSummary } from './membership-reader.ts';
import type { ReasonSummary } from './overview.ts';
import { parentsByWorker } from './parents.ts';
import { listTaskIds } from './task-records.ts';
import type { Running, ScanOptions } from './task-scan.ts';
import { buildExplainer, NO_PRIMARY, readWaitingFacts } from './waiting-facts.ts';

/** The maximum number of distinct reasons to return. */
export const REASONS_MAX = 100;

const GROUP_PREFIXES: Readonly<Record<string, string>> = {
  not_due: 'not due yet; earliest',
  sleeping: 'sleeping; earliest',
  awaiting_signal: 'waiting for a signal; for example',
  awaiting_children: 'waiting for child tasks; for example',
  step_limited: 'waiting for the limits of their steps; for example',
};

export interface Waiting {
  readonly taskId: TaskId;
  readonly spec: TaskSpec;
  readonly retry?: RetryRecord;
}

/** A waiting task of a sample. */
export interface SampledWaiting extends Waiting {
  /** The number of tasks that it stands for. */
  readonly weight: number;
}

/** The cluster state that waiting reasons depend on. */
export interface ClusterView {
  readonly workers: readonly WorkerSummary[];
  readonly running: Running;
  readonly primary: PrimarySummary | undefined;
}

type Reason = WaitingReason | typeof NO_PRIMARY;

/** A reason and the number of tasks that share it. */
interface Group extends ReasonSummary {
  /** The earliest due time in the group, for tasks that are not due yet. */
  readonly dueAt: number;
}

/** Summarizes why tasks are waiting, most frequent reason first. */
export async function waitingReasons(
  client: Coordination,
  scan: ScanOptions,
  { waiting, workers, running, primary }: ClusterView & { readonly waiting: readonly SampledWaiting[] },
): Promise<readonly ReasonSummary[]> {
  const groups = new Map<string, Group>();
  // These tasks count as running, although they make no progress.
  for (const { workerId, record } of workers)
    for (const taskId of record?.awaitingBlob ?? [])
      if (running.get(taskId) === workerId) addTo(groups, { ...BLOB_WAIT, dueAt: 0 }, 1);
  const reasons = await reasonOfEach(client, scan, { waiting, workers, running, primary });
  for (const [at, reason] of reasons.entries()) addTo(groups, reason, (waiting[at] as SampledWaiting).weight);
  return [...groups.values()]
    .sort((a, b) => b.tasks - a.tasks)
    .slice(0, REASONS_MAX)
    .map(toSummary);
}

/** Returns the waiting reason and due time of each task. */
export async function reasonOfEach(
  client: Coordination,
  scan: ScanOptions,
  { waiting, workers, running, primary }: ClusterView & { readonly waiting: readonly Waiting[] },
): Promise<readonly (Reason & Pick<Group, 'dueAt'>)[]> {
  if (waiting.length === 0) return [];
  if (primary === undefined) return waiting.map(() => ({ ...NO_PRIMARY, dueAt: 0 }));
  const specs = waiting.map(({ spec }) => spec);
  const cancels = await listTaskIds(client, scan, scan.layout.cancels);
  const tasks = waiting.map((task) => ({ ...task, ...(cancels.has(task.taskId) && { cancel: 'requested' as const }) }));
  const facts = await readWaitingFacts(client, scan, {
    tasks,
    workers,
    primary,
    parents: parentsByWorker(running, specs),
  });
  const explain = buildExplainer(facts, Date.now());
  return tasks.map((task) => ({ ...explain(task), dueAt: Math.max(task.spec.notBefore, task.retry?.notBefore ?? 0) }));
}

/** Tasks that are not due or suspended share one group per code, although each has its own message. */
function addTo(groups: Map<string, Group>, own: Reason & Pick<Group, 'dueAt'>, tasks: number): void {
  const reason = own.code === BLOB_WAIT.code ? { ...own, ...BLOB_WAIT } : own;
  const key = reason.code in GROUP_PREFIXES ? reason.code : reason.message;
  const known = groups.get(key);
  const first = known === undefined || reason.dueAt < known.dueAt ? reason : known;
  groups.set(key, { ...first, tasks: (known?.tasks ?? 0) + tasks });
}

function toSummary({ code, message, tasks }: Group): ReasonSummary {
  const prefix = tasks > 1 ? GROUP_PREFIXES[code] : undefined;
  return { code, message: prefix === undefined ? message : `${prefix}: ${message}`, tasks: Math.round(tasks) };
}
