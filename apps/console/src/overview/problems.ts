import { type FailureGroup, failuresSince, type OpenTasks, type TaskIndex } from '@reeve/task-index';
import { describeAbandoned, isAbandonedSubscription, listBackupProblems, listOutboxProblems } from '@reeve/tasks';
import type { Problem } from '../api/schemas/responses.ts';
import { formatDuration } from '../api/schemas/time-input.ts';
import type { Cached } from '../cache/cached-value.ts';
import type { ClusterMembership, Ensemble } from '../cache/cluster-caches.ts';
import { listCertificateProblems } from '../ensemble/expiring-certificates.ts';
import { findHistoryProblems } from './history-problems.ts';
import { findChangeProblems, findReleaseProblems } from './release-problems.ts';
import type { WaitingKind } from './waiting.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
/** Failures count as problems for a day. */
const FAILURES_MS = 24 * HOUR_MS;
/** Grace period for a worker that starts just after its tasks were submitted. */
const START_MS = 5_000;
/** Grace period for a coordinator restart. */
const MISSING_MS = 10_000;
/** Default queue latency threshold. */
const LATE_MS = 5 * MINUTE_MS;
/** Problems of one kind beyond this number are summarized in one line. */
const SHOWN = 4;

/** The parts of a schedule report that can indicate a problem. */
export interface ScheduleHealth {
  readonly name: string;
  readonly paused?: { readonly since: number } | undefined;
  readonly reason?: { readonly code: string; readonly message: string };
}

type CountedProblem = Problem & { readonly tasks: number };

interface Sources {
  readonly index: TaskIndex;
  readonly cluster: Cached<ClusterMembership>;
  readonly coordinators: Ensemble | undefined;
  readonly schedules: readonly ScheduleHealth[];
  readonly waiting: readonly WaitingKind[];
  readonly open?: readonly OpenTasks[];
  readonly now: number;
}

/** Lists the problems that need an operator, most urgent first. */
export function findProblems(sources: Sources): Problem[] {
  const { cluster, coordinators } = sources;
  const away = cluster.away;
  if (away !== undefined) {
    const troubled = describeUnhealthy(coordinators);
    const advice = troubled === '' ? 'Run "reeve coordinator status" for details.' : `${troubled}.`;
    const message = 'No coordinator is reachable. The data shown may be out of date';
    // Past failures remain valid during an outage. The state of waiting tasks is unknown.
    return [{ code: 'no_coordinator', severity: 'error', message, since: away.since, advice }, ...failing(sources)];
  }
  return [
    ...missingPrimary(sources),
    ...failingPrimary(sources),
    ...missingCoordinators(sources),
    ...strandedTasks(sources),
    ...handedBackTasks(sources),
    ...unstartableTasks(sources),
    ...openBreakers(sources),
    ...failingHandlers(sources),
    ...failing(sources),
    ...highLatency(sources),
    ...expiringCertificates(sources),
    ...findHistoryProblems(cluster.value.history, sources.now),
    ...backupProblems(sources),
    ...outboxProblems(sources),
    ...subscriptionProblems(sources),
    ...scheduleProblems(sources),
    ...longPauses(sources),
  ];
}

function backupProblems({ cluster, now }: Sources): readonly Problem[] {
  return listBackupProblems(cluster.value.backups ?? {}, now).map((problem) => ({ ...problem, severity: 'warning' }));
}

function outboxProblems({ cluster, now }: Sources): readonly Problem[] {
  const problems = (cluster.value.outboxes ?? []).flatMap((outbox) => listOutboxProblems(outbox, now));
  return problems.map((problem) => ({ ...problem, severity: 'warning' }));
}

function subscriptionProblems({ cluster, now }: Sources): readonly Problem[] {
  const abandoned = (cluster.value.subscriptions ?? []).filter((one) => isAbandonedSubscription(one, now));
  return abandoned.map((one) => ({ ...describeAbandoned(one), severity: 'warning', page: '/handlers' }));
}

function missingPrimary({ cluster }: Sources): readonly Problem[] {
  if (cluster.value.primary !== undefined) return [];
  const message = 'No primary master: tasks are not being assigned';
  return [
    {
      code: 'no_primary',
      severity: 'error',
      message,
      advice: 'Start a master with "reeve serve" or "reeve master".',
      page: '/machines',
    },
  ];
}

function failingPrimary({ cluster }: Sources): readonly Problem[] {
  const { masterId, failing } = cluster.value.primary ?? {};
  if (failing === undefined) return [];
  const message = `Primary master ${masterId} keeps failing, so tasks may not be assigned: ${failing.reason}`;
  const advice = 'Look for "primary_failed" in the log of the master.';
  return [{ code: 'primary_failing', severity: 'error', message, advice, page: '/machines' }];
}

/** Reports only a degraded ensemble. If no member responds, their ports may just be closed to the console. */
function missingCoordinators({ coordinators, now }: Sources): readonly Problem[] {
  if (coordinators?.status !== 'degraded') return [];
  const { participants, since = now } = coordinators;
  if (now - since < MISSING_MS) return [];
  const troubled = describeUnhealthy(coordinators);
  const message =
    troubled === ''
      ? `Only ${participants?.working} of ${participants?.all} coordinators are online`
      : `Coordinator ${troubled}`;
  const advice = 'The cluster stops if it loses a majority of its coordinators.';
  return [{ code: 'coordinator_missing', severity: 'error', message, since, advice, page: '/machines' }];
}

/** Describes the unhealthy coordinators, such as `b:2181 is unreachable`. */
function describeUnhealthy(coordinators: Ensemble | undefined): string {
  const troubled = coordinators?.members.filter(({ problem }) => problem !== '') ?? [];
  return troubled.map(({ address, problem }) => `${address} ${problem}`).join(', ');
}

/** Waiting reasons that do not resolve without an operator. */
const PERSISTENT_REASONS: ReadonlySet<string> = new Set([
  'no_worker',
  'queue_not_served',
  'handler_not_loaded',
  'commands_not_run',
  'labels_not_offered',
  'memory_not_offered',
  'resources_not_offered',
  'slots_held_by_parents',
  'limit_held_by_parents',
]);

/** Intentional waiting reasons, which do not count as latency. */
const INTENTIONAL_REASONS: ReadonlySet<string> = new Set([
  'queue_paused',
  'handler_paused',
  'key_limited',
  'key_rate_limited',
  'key_held',
  'breaker_open',
  'batch_filling',
]);

function strandedTasks({ open = [], cluster }: Sources): readonly Problem[] {
  return summarizeTail(findReleaseProblems(open, cluster.value.workers), (others) => {
    const tasks = others.reduce((sum, problem) => sum + problem.tasks, 0);
    const message = `${numberText(tasks)} more pinned tasks have no worker; run "reeve releases"`;
    return { code: 'release_not_served', severity: 'error', message, tasks, page: '/machines' };
  });
}

function handedBackTasks({ open = [] }: Sources): readonly Problem[] {
  return summarizeTail(findChangeProblems(open), (others) => {
    const tasks = others.reduce((sum, problem) => sum + problem.tasks, 0);
    const message = `${numberText(tasks)} more tasks wait for code that can continue them; run "reeve status"`;
    return { code: 'change_not_deployed', severity: 'error', message, tasks, page: '/machines' };
  });
}

function unstartableTasks({ waiting, now }: Sources): readonly Problem[] {
  const found = new Map<string, CountedProblem & { readonly since: number }>();
  for (const { reason, ready, readySince = now, kind } of waiting) {
    if (!PERSISTENT_REASONS.has(reason.code) || now - readySince < START_MS) continue;
    const known = found.get(reason.message);
    const tasks = (known?.tasks ?? 0) + ready;
    const cannot = tasks === 1 ? '1 task cannot start' : `${numberText(tasks)} tasks cannot start`;
    found.set(reason.message, {
      code: 'cannot_start',
      severity: 'error',
      message: `${cannot}: ${reason.message}`,
      since: Math.min(known?.since ?? now, readySince),
      tasks,
      filter:
        reason.code === 'no_worker'
          ? { state: 'waiting' }
          : { state: 'waiting', queue: kind.queue, ...workFilter(kind) },
      page: '/machines',
    });
  }
  const all = [...found.values()].sort((a, b) => b.tasks - a.tasks);
  return summarizeTail(all, (others) => {
    const tasks = others.reduce((sum, problem) => sum + problem.tasks, 0);
    const message = `${numberText(tasks)} more tasks cannot start, for ${others.length} other reasons`;
    return { code: 'cannot_start', severity: 'error', message, since: earliestSince(others), tasks, page: '/queues' };
  });
}

/** Summarizes the tail of a long list, so that one widespread problem does not hide the others. */
function summarizeTail<P extends Problem>(
  all: readonly P[],
  summarize: (others: readonly P[]) => Problem,
): readonly Problem[] {
  return all.length <= SHOWN + 1 ? all : [...all.slice(0, SHOWN), summarize(all.slice(SHOWN))];
}

function earliestSince(problems: readonly { readonly since: number }[]): number {
  return problems.reduce((first, { since }) => Math.min(first, since), Number.POSITIVE_INFINITY);
}

function openBreakers({ cluster }: Sources): readonly Problem[] {
  const shared = { code: 'breaker_open', severity: 'warning', page: '/queues' } as const;
  const all = cluster.value.throttles.listOpenBreakers().map(({ kind, name, since }): Problem => {
    const advice = 'Its tasks wait until a probe succeeds. To start them now, run "reeve breakers close".';
    return { ...shared, message: `The circuit breaker of ${kind} ${name} is open`, since, advice };
  });
  return summarizeTail(all, ({ length }) => ({ ...shared, message: `${length} more circuit breakers are open` }));
}

function failingHandlers({ cluster }: Sources): readonly Problem[] {
  const all = (cluster.value.failingHandlers ?? []).map(({ handler, error }): Problem => {
    return {
      code: 'handler_failing',
      severity: 'error',
      // Omit the counts, which change all the time.
      message: `Handler ${handler} is failing (last error: ${error})`,
      advice: 'If it fails by design, run "reeve handlers set" with --max-failure-rate.',
      ...(handler === '(command)'
        ? { page: '/failures' }
        : { filter: { handler }, page: toDetailPath('handlers', handler) }),
    };
  });
  return summarizeTail(all, ({ length }) => {
    return {
      code: 'handler_failing',
      severity: 'error',
      message: `${length} more handlers are failing`,
      page: '/failures',
    };
  });
}

function expiringCertificates({ coordinators: ensemble, cluster, now }: Sources): readonly Problem[] {
  const { history, certificates: others } = cluster.value;
  return listCertificateProblems({ ensemble, history, others }, now).map(({ message, hasExpired }) => ({
    code: 'certificate_expiring',
    severity: hasExpired ? 'error' : 'warning',
    message,
    advice: 'Renew it, or remove it from the trust store. Connections fail once it has expired.',
  }));
}

function failing({ index, now }: Sources): readonly Problem[] {
  const causes = failuresSince(index.rows, { since: now - FAILURES_MS, now }).filter(({ tasks }) => tasks > 0);
  return summarizeTail(causes.map(toFailureProblem), (others) => {
    const tasks = others.reduce((sum, problem) => sum + problem.tasks, 0);
    const message = `${numberText(tasks)} more tasks failed with ${others.length} other causes`;
    return { code: 'failing', severity: 'warning', message, tasks, page: '/failures' };
  });
}

function toFailureProblem({ cause, work, tasks, firstAt, common }: FailureGroup): CountedProblem {
  const name = work.handler ?? work.command ?? 'a task';
  const times = tasks === 1 ? '' : ` ${numberText(tasks)} times`;
  const places = [common.host && `host ${common.host}`, common.release && `release ${common.release}`].filter(Boolean);
  const where = places.length === 0 ? '' : `, all on ${places.join(' and ')}`;
  return {
    code: ['worker_lost', 'worker_stopped', 'restored'].includes(cause.code) ? 'lost' : 'failing',
    severity: 'error',
    message: `${name} failed${times}${where}: ${cause.message}`,
    ...(firstAt !== undefined && { since: firstAt }),
    tasks,
    filter: { state: ['failed', 'lost', 'expired'], cause: cause.id, ...workFilter(work) },
    retry: 'possible',
  };
}

function workFilter({ handler, command }: FailureGroup['work']): Record<string, string> {
  return { ...(handler !== undefined && { handler }), ...(command !== undefined && { command }) };
}

function highLatency({ waiting, cluster, now }: Sources): readonly Problem[] {
  const { lateness } = cluster.value;
  const oldest = new Map<string, { readonly since: number; readonly why: string }>();
  for (const { kind, reason, readySince = now } of waiting)
    if (
      !PERSISTENT_REASONS.has(reason.code) &&
      reason.code !== 'release_not_served' &&
      !INTENTIONAL_REASONS.has(reason.code) &&
      now - readySince > (lateness.get(kind.queue) ?? LATE_MS) &&
      readySince < (oldest.get(kind.queue)?.since ?? now)
    )
      oldest.set(kind.queue, { since: readySince, why: reason.message });
  const all = [...oldest]
    .sort(([, a], [, b]) => a.since - b.since)
    .map(([queue, { since, why }]) => ({
      code: 'late',
      severity: 'warning' as const,
      message: `Queue ${queue} has high latency: its oldest task has waited ${waitText(now - since, lateness.get(queue))}`,
      since,
      advice: `Reason: ${why}.`,
      filter: { state: 'waiting', queue },
      page: toDetailPath('queues', queue),
    }));
  return summarizeTail(all, (others) => {
    const message = `${others.length} other queues have high latency`;
    return { code: 'late', severity: 'warning', message, since: earliestSince(others), page: '/queues' };
  });
}

/** The text changes at most once a minute, because each change is sent to every viewer. */
function waitText(waitedMs: number, thresholdMs: number | undefined): string {
  if (thresholdMs === undefined) return `${Math.round(waitedMs / MINUTE_MS)} minutes`;
  return `more than ${formatDuration(thresholdMs)}, its configured threshold`;
}

function scheduleProblems({ schedules, now }: Sources): readonly Problem[] {
  return schedules.flatMap(({ name, paused, reason }): readonly Problem[] => {
    const page = toDetailPath('schedules', name);
    if (paused !== undefined && now - paused.since > HOUR_MS) {
      return [
        { code: 'paused', severity: 'warning', message: `Schedule ${name} is paused`, since: paused.since, page },
      ];
    }
    if (reason?.code !== 'overlap' && reason?.code !== 'too_late') return [];
    return [{ code: 'skipping', severity: 'warning', message: `Schedule ${name}: ${reason.message}`, page }];
  });
}

/** Reports pauses and drains older than an hour, which may have been forgotten. */
function longPauses({ cluster, now }: Sources): readonly Problem[] {
  const { pauses, handlerPauses, workers } = cluster.value;
  const drains = new Map(workers.flatMap(({ record, drain }) => (drain && record ? [[record.host, drain]] : [])));
  const held = [
    ...[...pauses].map(([queue, hold]) => ({
      hold,
      what: `Queue ${queue} is paused`,
      page: toDetailPath('queues', queue),
    })),
    ...[...handlerPauses].map(([name, hold]) => ({
      hold,
      what: `Handler ${name} is paused`,
      page: toDetailPath('handlers', name),
    })),
    ...[...drains].map(([host, hold]) => ({ hold, what: `Host ${host} is drained`, page: '/machines' })),
  ];
  return held.flatMap(({ hold: { since, by, reason }, what, page }) => {
    if (now - since < HOUR_MS) return [];
    const message = `${what}${by === undefined ? '' : ` by ${by}`}${reason === undefined ? '' : `: ${reason}`}`;
    return [{ code: 'paused', severity: 'warning' as const, message, since, page }];
  });
}

function toDetailPath(section: 'queues' | 'handlers' | 'schedules', name: string): string {
  return `/${section}/${encodeURIComponent(name)}`;
}

function numberText(count: number): string {
  return count.toLocaleString('en');
}
