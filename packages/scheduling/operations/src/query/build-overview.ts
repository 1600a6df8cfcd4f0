import type { WorkerSummary } from '@reeve/sdk-core/waiting/membership-reader';
import {
  BLOB_WAIT,
  type CountsRecord,
  countBusySlots,
  countSlots,
  describeMissingChange,
  describeOpenBreaker,
  isAbandonedSubscription,
} from '@reeve/tasks';
import { STRANDED_CODES } from '@reeve/tasks/stranded';
import type { ClusterState } from './cluster-state.ts';
import type { Overview, ReasonSummary } from './overview.ts';
import { explainStranded } from './releases.ts';

const REASONS_MAX = 100;

/** Tasks with one of these reasons share a line, although each has its own message. */
const GROUP_PREFIXES: Readonly<Record<string, string>> = {
  not_due: 'not due yet',
  sleeping: 'sleeping',
  awaiting_signal: 'waiting for a signal',
  awaiting_children: 'waiting for child tasks',
  step_limited: 'waiting for the limits of their steps',
};

const TIMED_CODES: ReadonlySet<string> = new Set(['not_due', 'sleeping']);

/** Tasks that wait for one reason. In a sample, `tasks` can be a fraction or 0. */
export interface WaitingGroup extends ReasonSummary {
  readonly queue?: string;
  readonly handler?: string | undefined;
  /** The program of commands. */
  readonly command?: string | undefined;
  /** The release that stranded tasks are pinned to. */
  readonly release?: string;
  /** When the first of them became due, or will. */
  readonly dueAt?: number | undefined;
}

/** What a reader has found out about the tasks: the SDK by sampling them, or the console from its index. */
export interface TaskSurvey extends Pick<Overview, 'tasks' | 'counts' | 'queues'> {
  readonly waiting: readonly WaitingGroup[];
  readonly isSampled: boolean;
}

/** Builds the overview, without I/O. */
export function buildOverview(cluster: ClusterState, survey: TaskSurvey, now: number): Overview {
  const { primary, masters, workers, namespaces, lostWorkers, failingHandlers } = cluster;
  const { tasks, counts, queues, waiting, isSampled } = survey;
  const since = waiting.reduce((first, { dueAt = first }) => Math.min(first, dueAt), Number.POSITIVE_INFINITY);
  const openBreakers = cluster.openBreakers.map((one) => ({ ...one, message: describeOpenBreaker(one, now) }));
  const abandonedSubscriptions = cluster.subscriptions.filter((one) => isAbandonedSubscription(one, now));
  return {
    ...(primary && { primary }),
    masters: masters.length,
    workers: workers.length,
    slots: countSlots(workers),
    busySlots: countBusySlots(workers),
    tasks,
    counts,
    queues,
    ...(since <= now && { oldestWaitingSince: since }),
    reasons: summarizeReasons(survey),
    ...(isSampled && { areReasonsSampled: true }),
    ...(namespaces.length > 0 && { namespaces }),
    ...(lostWorkers.length > 0 && { lostWorkers }),
    ...(failingHandlers.length > 0 && { failingHandlers }),
    ...(openBreakers.length > 0 && { openBreakers }),
    ...(abandonedSubscriptions.length > 0 && { abandonedSubscriptions }),
  };
}

/**
 * Replaces the stranded tasks of `waiting` with exact counts. Those include sleeping tasks, the few that a sample would
 * miss, and those that a worker is about to hand back.
 */
export function withStranded(
  waiting: readonly WaitingGroup[],
  { pins, missingChanges = [] }: Pick<CountsRecord, 'pins' | 'missingChanges'>,
  workers: readonly WorkerSummary[],
): readonly WaitingGroup[] {
  if (pins === undefined) return waiting;
  return [
    ...explainStranded(pins, workers),
    ...missingChanges.map(({ change, ...counted }) => ({ ...describeMissingChange(change), ...counted })),
    ...waiting.map((group) => (STRANDED_CODES.has(group.code) ? { ...group, tasks: 0 } : group)),
  ];
}

/** Keeps the stranded tasks, however few they are. */
function summarizeReasons({ waiting, isSampled }: TaskSurvey): readonly ReasonSummary[] {
  const groups = Map.groupBy(
    waiting.filter(({ tasks }) => tasks > 0),
    ({ code, message }) => (code in GROUP_PREFIXES || code === BLOB_WAIT.code ? code : message),
  );
  const byTasks = (a: ReasonSummary, b: ReasonSummary) => b.tasks - a.tasks;
  return Array.from(groups.values(), (group) => toSummary(group, { isSampled }))
    .sort((a, b) => Number(STRANDED_CODES.has(b.code)) - Number(STRANDED_CODES.has(a.code)) || byTasks(a, b))
    .slice(0, REASONS_MAX)
    .sort(byTasks);
}

function toSummary(groups: readonly WaitingGroup[], { isSampled }: Pick<TaskSurvey, 'isSampled'>): ReasonSummary {
  const tasks = groups.reduce((sum, group) => sum + group.tasks, 0);
  const first = groups.reduce((a, b) => ((b.dueAt ?? 0) < (a.dueAt ?? 0) ? b : a));
  const { code, message } = first.code === BLOB_WAIT.code ? BLOB_WAIT : first;
  const prefix = tasks > 1 ? GROUP_PREFIXES[code] : undefined;
  // A sample may lack the earliest task.
  const which = TIMED_CODES.has(code) && !isSampled ? 'earliest' : 'for example';
  return {
    code,
    message: prefix === undefined ? message : `${prefix}; ${which}: ${message}`,
    tasks: Math.round(tasks),
  };
}
