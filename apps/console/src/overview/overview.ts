import { buildOverview } from '@reeve/sdk/following';
import { failuresSince, type OpenTasks, type Survey, type TaskIndex } from '@reeve/task-index';
import { NOTICE_QUEUE } from '@reeve/tasks';
import type { Overview, QueueSummary } from '../api/schemas/responses.ts';
import type { Cached } from '../cache/cached-value.ts';
import type { ClusterMembership, Ensemble } from '../cache/cluster-caches.ts';
import { findProblems, summarizeProblems } from '../problems/find-problems.ts';
import type { ProblemSources } from '../problems/problem.ts';
import { type DetailedReasons, withDetailedReasons } from './detailed-reasons.ts';
import { longestFirst } from './overview-changes.ts';
import { explainKinds, toWaitingGroups, type WaitingKind } from './waiting.ts';

/** Failures count as problems for a day. */
const FAILURES_MS = 24 * 3_600_000;
const QUEUE_REASONS_MAX = 50;
/** Maximum number of queues that are listed only because they have finished tasks. */
const IDLE_QUEUES_MAX = 1_000;

export interface OverviewSources extends Pick<ProblemSources, 'ensemble' | 'zooKeeper' | 'schedules' | 'now'> {
  readonly index: TaskIndex;
  readonly survey: Survey;
  readonly cluster: Cached<ClusterMembership>;
  /** Waiting reasons that the index cannot determine. */
  readonly detailed: DetailedReasons;
}

/** Builds the overview from the index and the caches, and adds the details that only the console has. */
export function surveyIndex(sources: OverviewSources): Overview {
  const { index, ensemble, detailed, now } = sources;
  const { value: cluster, away } = sources.cluster;
  const { counts: tasks, open } = sources.survey;
  const kinds = withDetailedReasons(explainKinds(open, cluster, now), detailed);
  const queues = withReasons(summarizeQueues(open, sources), kinds);
  const waiting = toWaitingGroups(kinds, open, cluster);
  const survey = { tasks, counts: 'exact', queues, waiting, isSampled: false } as const;
  const { primary, masters, workers, slots, busySlots, reasons } = buildOverview(cluster, survey, now);
  const failures = failuresSince(index.rows, { since: now - FAILURES_MS, now, withoutTags: true });
  const { rates } = index;
  return {
    at: now,
    ...(away && { away }),
    ...(primary && { primary: { ...primary } }),
    ...(ensemble && { coordinators: summarizeEnsemble(ensemble) }),
    ...{ masters, workers, slots, busySlots, tasks, queues },
    reasons: [...reasons],
    problems: summarizeProblems(findProblems({ ...sources, cluster, away, waiting, failures })),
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
