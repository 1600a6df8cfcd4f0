import type { Coordination } from '@reeve/client';
import {
  type BusyWorker,
  buckets,
  decodeRetry,
  explainWaiting,
  type RetryRecord,
  type TaskId,
  type TaskSpec,
  type WaitingReason,
} from '@reeve/tasks';
import { bulkRead } from '../connection/bulk-read.ts';
import { KeyLoads } from './key-loads.ts';
import { findPausesAndLimits, readPausesAndLimits } from './limits.ts';
import type { PrimarySummary, WorkerSummary } from './membership-reader.ts';
import type { ReasonSummary } from './overview.ts';
import { parentsByWorker } from './parents.ts';
import { listFolders, type Running, type ScanOptions } from './task-scan.ts';

/** The most reasons that are told apart. */
const REASONS_MAX = 100;
const RECORDS_PER_READ = 50;

/** Why tasks wait while no master decides; the workers have no part in it. */
export const NO_PRIMARY = { code: 'no_primary', message: 'no master decides: start one with "reeve master"' } as const;

/** A task that waits. */
export interface Waiting {
  readonly taskId: TaskId;
  readonly spec: TaskSpec;
}

/** Who could do something about it. */
export interface Deciding {
  readonly workers: readonly WorkerSummary[];
  readonly running: Running;
  readonly primary: PrimarySummary | undefined;
}

type Reason = WaitingReason | typeof NO_PRIMARY;

/** A reason and how many have it. */
interface Group extends ReasonSummary {
  /** When the first of them is due, for those that are not. */
  readonly dueAt: number;
}

/** Says why tasks wait, the most frequent reason first. */
export async function waitingReasons(
  client: Coordination,
  scan: ScanOptions,
  { waiting, workers, running, primary }: Deciding & { readonly waiting: readonly Waiting[] },
): Promise<readonly ReasonSummary[]> {
  if (waiting.length === 0) return [];
  if (primary === undefined) return [{ ...NO_PRIMARY, tasks: waiting.length }];
  const groups = new Map<string, Group>();
  for (const reason of await reasonOfEach(client, scan, { waiting, workers, running, primary })) addTo(groups, reason);
  return [...groups.values()]
    .sort((a, b) => b.tasks - a.tasks)
    .slice(0, REASONS_MAX)
    .map(summaryOf);
}

/** Says of each task why it waits, and when it is due. */
export async function reasonOfEach(
  client: Coordination,
  scan: ScanOptions,
  { waiting, workers, running, primary }: Deciding & { readonly waiting: readonly Waiting[] },
): Promise<readonly (Reason & Pick<Group, 'dueAt'>)[]> {
  if (waiting.length === 0) return [];
  if (primary === undefined) return waiting.map(() => ({ ...NO_PRIMARY, dueAt: 0 }));
  const { layout, request } = scan;
  const specs = waiting.map(({ spec }) => spec);
  const [retries, cancels, holds] = await Promise.all([
    readRetries(client, scan, waiting),
    idsBelow(client, scan, layout.cancels),
    readPausesAndLimits(client, layout, request),
  ]);
  const keys = await KeyLoads.read(client, layout, { specs, queueLimits: holds.limits, request });
  const busy = busyWorkers(workers, parentsByWorker(running, specs));
  const now = Date.now();
  return waiting.map(({ taskId, spec }) => {
    const retry = retries.get(taskId);
    const task = {
      spec,
      ...findPausesAndLimits(holds, spec),
      ...keys.findLimits(spec),
      ...(retry === undefined ? {} : { retry }),
      ...(cancels.has(taskId) ? { cancel: 'requested' as const } : {}),
    };
    const dueAt = Math.max(spec.notBefore, retry?.notBefore ?? 0);
    return { ...explainWaiting(task, busy, now), dueAt };
  });
}

/** The workers as far as they can be read. @param parents how many tasks of each have submitted tasks that wait */
export function busyWorkers(
  workers: readonly WorkerSummary[],
  parents: ReadonlyMap<string, number> = new Map(),
): readonly BusyWorker[] {
  return workers.flatMap(({ workerId, record, assigned }) =>
    record === undefined ? [] : [{ record, assigned, parents: parents.get(workerId) ?? 0 }],
  );
}

/** Tasks that are not due have each a time of their own, and one reason. */
function addTo(groups: Map<string, Group>, reason: Reason & Pick<Group, 'dueAt'>): void {
  const key = reason.code === 'not_due' ? reason.code : reason.message;
  const known = groups.get(key);
  const first = known === undefined || reason.dueAt < known.dueAt ? reason : known;
  groups.set(key, { ...first, tasks: (known?.tasks ?? 0) + 1 });
}

function summaryOf({ code, message, tasks }: Group): ReasonSummary {
  const isOneOfSeveral = code === 'not_due' && tasks > 1;
  return { code, message: isOneOfSeveral ? `not due yet; the first of them: ${message}` : message, tasks };
}

/** What earlier attempts left behind; few of many tasks have any. */
async function readRetries(
  client: Coordination,
  scan: ScanOptions,
  waiting: readonly Waiting[],
): Promise<ReadonlyMap<TaskId, RetryRecord>> {
  const { layout, request } = scan;
  const retried = await idsBelow(client, scan, layout.retries);
  const taskIds = waiting.map(({ taskId }) => taskId).filter((taskId) => retried.has(taskId));
  const parts = taskIds.map((taskId) => ({ op: 'getData', path: layout.retry(taskId) }) as const);
  const results = await bulkRead(client, { parts, perRequest: RECORDS_PER_READ, request });
  const found = new Map<TaskId, RetryRecord>();
  for (const [at, result] of results.entries()) {
    if ('data' in result) found.set(taskIds[at] as TaskId, decodeRetry(result.data));
  }
  return found;
}

async function idsBelow(client: Coordination, scan: ScanOptions, folder: string): Promise<ReadonlySet<TaskId>> {
  const folders = await listFolders(
    client,
    buckets.map((bucket) => `${folder}/${bucket}`),
    scan.request,
  );
  return new Set(folders.flat());
}
