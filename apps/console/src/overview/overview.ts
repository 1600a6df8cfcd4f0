import type { OpenTasks, Survey, TaskIndex } from '@reeve/task-index';
import { BLOB_WAIT, countBusySlots, countSlots, listBlobWaits, NOTICE_QUEUE } from '@reeve/tasks';
import type { Overview, QueueSummary } from '../api/schemas/responses.ts';
import type { Cached } from '../cache/cached-value.ts';
import type { ClusterMembership, Ensemble } from '../cache/cluster-caches.ts';
import { type DetailedReasons, withDetailedReasons } from './detailed-reasons.ts';
import { longestFirst } from './overview-changes.ts';
import { findProblems, type ScheduleHealth } from './problems.ts';
import { explainKinds, type WaitingKind } from './waiting.ts';

const REASONS_MAX = 100;
const QUEUE_REASONS_MAX = 50;
/** Maximum number of queues that are listed only because they have finished tasks. */
const IDLE_QUEUES_MAX = 1_000;

export interface OverviewSources {
  readonly index: TaskIndex;
  readonly survey: Survey;
  readonly cluster: Cached<ClusterMembership>;
  /** Missing until the first read. */
  readonly coordinators: Ensemble | undefined;
  readonly schedules: readonly ScheduleHealth[];
  /** Waiting reasons that the index cannot determine. */
  readonly detailed: DetailedReasons;
  readonly now: number;
}

/** Builds the overview from cached state, without I/O. */
export function buildOverview(sources: OverviewSources): Overview {
  const { index, cluster, coordinators, detailed, now } = sources;
  const { workers, masters, primary } = cluster.value;
  const { counts, open } = sources.survey;
  const waiting = withDetailedReasons(explainKinds(open, cluster.value, now), detailed);
  const { rates } = index;
  const queues = withReasons(summarizeQueues(open, sources), waiting);
  return {
    at: now,
    ...(cluster.away && { away: cluster.away }),
    ...(primary && { primary: { ...primary } }),
    masters: masters.length,
    workers: workers.length,
    ...(coordinators && { coordinators: summarizeEnsemble(coordinators) }),
    slots: countSlots(workers),
    busySlots: countBusySlots(workers),
    tasks: counts,
    queues,
    reasons: summarizeReasons(waiting, listBlobWaits(workers).length),
    problems: findProblems({ ...sources, waiting, open }),
    perMinute: {
      submitted: [...rates.perMinute('submitted', now)],
      succeeded: [...rates.perMinute('succeeded', now)],
      failed: [...rates.perMinute('failed', now)],
    },
  };
}

function summarizeEnsemble({ status, participants, members }: Ensemble): Overview['coordinators'] {
  return { status, known: participants?.all ?? members.length };
}

/** Summarizes the queues that have tasks, workers or settings. */
function summarizeQueues(open: readonly OpenTasks[], { index, survey, cluster, now }: OverviewSources): QueueSummary[] {
  const { limits, pauses, lateness, throttles } = cluster.value;
  const configured = [...pauses.keys(), ...limits.keys(), ...lateness.keys(), ...throttles.listQueues()];
  const workers = countWorkersByQueue(cluster.value);
  const used = [...new Set(survey.kinds.map(({ queue }) => queue))].slice(-IDLE_QUEUES_MAX);
  // The console itself serves the notification queue, which matters only while it has a backlog.
  const idle = [...workers.keys(), ...used].filter((queue) => queue !== NOTICE_QUEUE);
  const tallies = new Map<string, QueueTally>([...configured, ...idle].map((queue) => [queue, NO_TASKS]));
  for (const { kind, ready, delayed, running, readySince = Number.POSITIVE_INFINITY } of open) {
    const known = tallies.get(kind.queue) ?? NO_TASKS;
    tallies.set(kind.queue, {
      ready: known.ready + ready,
      delayed: known.delayed + delayed,
      running: known.running + running,
      readySince: Math.min(known.readySince, readySince),
    });
  }
  const all = [...tallies].map(([queue, { ready, delayed, running, readySince }]) => {
    const [limit, paused, lateMs] = [limits.get(queue), pauses.get(queue), lateness.get(queue)];
    return {
      queue,
      waiting: ready + delayed,
      running,
      ready,
      delayed,
      workers: workers.get(queue) ?? 0,
      ...(Number.isFinite(readySince) && { readySince }),
      ...(limit !== undefined && { limit }),
      ...(lateMs !== undefined && { lateMs }),
      ...(paused && { paused: { ...paused } }),
      submittedPerSecond: index.rates.perSecond('submitted', now, queue),
      succeededPerSecond: index.rates.perSecond('succeeded', now, queue),
      failedPerSecond: index.rates.perSecond('failed', now, queue),
    };
  });
  return all.sort(longestFirst);
}

function withReasons(queues: readonly QueueSummary[], waiting: readonly WaitingKind[]): QueueSummary[] {
  const byQueue = new Map<string, Map<string, NonNullable<QueueSummary['reasons']>[number]>>();
  for (const { kind, reason, ready } of waiting) {
    const [{ queue, handler }, { code, message }] = [kind, reason];
    if (code === 'next_in_line') continue;
    const reasons = byQueue.get(queue) ?? new Map();
    const key = JSON.stringify([handler, message]);
    const tasks = (reasons.get(key)?.tasks ?? 0) + ready;
    byQueue.set(queue, reasons.set(key, { code, message, tasks, ...(handler !== undefined && { handler }) }));
  }
  return queues.map((queue) => {
    const reasons = [...(byQueue.get(queue.queue)?.values() ?? [])].sort((a, b) => b.tasks - a.tasks);
    return reasons.length === 0 ? queue : { ...queue, reasons: reasons.slice(0, QUEUE_REASONS_MAX) };
  });
}

function countWorkersByQueue({ workers }: ClusterMembership): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const { record } of workers)
    for (const queue of new Set(record?.queues)) counts.set(queue, (counts.get(queue) ?? 0) + 1);
  return counts;
}

type QueueTally = Required<Pick<OpenTasks, 'ready' | 'delayed' | 'running' | 'readySince'>>;
const NO_TASKS: QueueTally = { ready: 0, delayed: 0, running: 0, readySince: Number.POSITIVE_INFINITY };

function summarizeReasons(waiting: readonly WaitingKind[], blobWaits: number): Overview['reasons'] {
  const reasons = new Map<string, Overview['reasons'][number]>();
  if (blobWaits > 0) reasons.set(BLOB_WAIT.message, { ...BLOB_WAIT, tasks: blobWaits });
  for (const { reason, ready } of waiting) {
    const tasks = (reasons.get(reason.message)?.tasks ?? 0) + ready;
    reasons.set(reason.message, { code: reason.code, message: reason.message, tasks });
  }
  return [...reasons.values()].sort((a, b) => b.tasks - a.tasks).slice(0, REASONS_MAX);
}
