import {
  describeAbandoned,
  isAbandonedSubscription,
  isNotificationWorker,
  listBackupProblems,
  listOutboxProblems,
} from '@reeve/tasks';
import type { Problem } from '../api/schemas/responses.ts';
import { listCertificateProblems } from '../ensemble/expiring-certificates.ts';
import { describeOutage, findCoordinatorProblems } from './coordinator-problems.ts';
import { findHistoryProblems } from './history-problems.ts';
import { countText, type Finding, type ProblemSources, toDetailPath, toProblem, withSubject } from './problem.ts';
import { findLateQueues, findStrandedTasks, findUnstartableTasks } from './waiting-problems.ts';

const HOUR_MS = 3_600_000;

/** Most urgent first. */
const FINDERS: readonly ((sources: ProblemSources) => readonly Finding[])[] = [
  findPrimaryProblems,
  findCoordinatorProblems,
  findZooKeeperProblems,
  findWorkerProblems,
  findFailingFleets,
  findStrandedTasks,
  findUnstartableTasks,
  findOpenBreakers,
  findFailingHandlers,
  findFailures,
  findLateQueues,
  findExpiringCertificates,
  ({ cluster, now }) => findHistoryProblems(cluster.history, now),
  findServiceProblems,
  findScheduleProblems,
  findLongPauses,
];

/** Lists the problems that need an operator, most urgent first, without I/O. */
export function findProblems(sources: ProblemSources): Problem[] {
  const { away, ensemble } = sources;
  if (away === undefined) return FINDERS.flatMap((find) => find(sources)).map(toProblem);
  // Past failures remain valid during an outage. The rest is unknown.
  return [describeOutage(away.since, ensemble), ...findFailures(sources)].map(toProblem);
}

/** `critical`: no task can run, or data is at risk. `ok`: the cluster does what it was told, or the event is over. */
const GRADES: Readonly<Record<string, 'critical' | 'ok'>> = {
  no_coordinator: 'critical',
  coordinator_failing: 'critical',
  zookeeper_full: 'critical',
  no_primary: 'critical',
  primary_failing: 'critical',
  no_workers: 'critical',
  late: 'ok',
  paused: 'ok',
  history_gap: 'ok',
};

/** Returns the status of `reeve status --check` for a cluster with this problem. */
export function gradeProblem({ code }: Pick<Problem, 'code'>): 'critical' | 'warning' | 'ok' {
  return GRADES[code] ?? 'warning';
}

/** Keeps `shown` problems of each code and sums up the others, so that a widespread problem does not hide the rest. */
export function summarizeProblems(problems: readonly Problem[], { shown = 4, isSampled = false } = {}): Problem[] {
  return [...Map.groupBy(problems, ({ code }) => code)].flatMap(([code, all]) => {
    if (all.length <= shown + 1) return all;
    const others = all.slice(shown);
    const { severity, retry, page = retry && '/failures' } = others[0] as Problem;
    const tasks = others.reduce((sum, problem) => sum + (problem.tasks ?? 0), 0);
    const affected = tasks === 0 ? '' : `, with ${isSampled ? '~' : ''}${countText(tasks, 'task')}`;
    const message = `${countText(others.length, 'more problem')} of this kind${affected}`;
    const section = page?.match(/^\/[^/]+/)?.[0];
    const rest = { code, subject: '…', severity, message, ...(tasks > 0 && { tasks }) };
    return [...all.slice(0, shown), toProblem({ ...rest, ...(section && { page: section }) })];
  });
}

function findPrimaryProblems({ cluster: { primary } }: ProblemSources): readonly Finding[] {
  const shared = { severity: 'error', page: '/machines' } as const;
  if (primary === undefined) {
    const advice = 'Start a master with "reeve serve" or "reeve master".';
    return [{ code: 'no_primary', ...shared, message: 'No primary master: tasks are not being assigned', advice }];
  }
  if (primary.failing === undefined) return [];
  const { terms, reason } = primary.failing;
  const message = `Primary master ${primary.masterId} has failed ${countText(terms, 'time')} in a row: ${reason}`;
  return [{ code: 'primary_failing', ...shared, message, advice: 'Look for "primary_failed" in its log.' }];
}

function findZooKeeperProblems({ zooKeeper }: ProblemSources): readonly Finding[] {
  return zooKeeper.map(({ severity, subject, message }) =>
    severity === 'critical'
      ? { code: 'zookeeper_full', severity: 'error', message }
      : { code: 'zookeeper_at_risk', subject, severity, message },
  );
}

function findWorkerProblems({ cluster }: ProblemSources): readonly Finding[] {
  const { workers, fleets, namespaces, lostWorkers, otherProcesses } = cluster;
  const found = [
    ...otherProcesses.map(({ description }) => ({
      code: 'other_version',
      subject: description,
      message: `${description} runs another major version of Reeve; stop it`,
    })),
    ...lostWorkers.map(({ workerId, tasks }) => ({
      code: 'worker_lost',
      subject: workerId,
      message: `Worker ${workerId} was lost with ${countText(tasks, 'task')}`,
    })),
  ].map((problem): Finding => ({ ...problem, severity: 'warning', page: '/machines' }));
  const hasWorker = workers.some(({ record }) => record === undefined || !isNotificationWorker(record));
  // A fleet that has scaled itself to zero starts a worker for the next task.
  const isIdle = fleets.values().some(({ count, problem }) => count === 0 && problem === undefined);
  if (hasWorker || isIdle) return found;
  // A cluster may use only its other namespaces.
  const message = `No workers are connected${namespaces.length === 0 ? '' : ' to the default namespace'}`;
  const advice = 'Start one with "reeve worker".';
  return [{ code: 'no_workers', severity: 'error', message, advice, page: '/machines' }, ...found];
}

function findFailingFleets({ cluster }: ProblemSources): readonly Finding[] {
  return [...cluster.fleets].flatMap(([name, { problem }]) => {
    if (problem === undefined) return [];
    // The further lines are a worker's log, which not every reader of problems may see.
    const message = `Fleet ${name}: ${problem.split('\n')[0]}`;
    const advice = `Run "reeve fleet get ${name}" for details.`;
    const page = toDetailPath('fleets', name);
    return { code: 'fleet_failing', subject: name, severity: 'error', message, advice, page };
  });
}

function findOpenBreakers({ cluster }: ProblemSources): readonly Finding[] {
  return cluster.openBreakers.map(({ kind, name, since }) => ({
    code: 'breaker_open',
    subject: `${kind} ${name}`,
    severity: 'warning',
    message: `The circuit breaker of ${kind} ${name} is open`,
    since,
    advice: 'Its tasks wait until a probe succeeds. To start them now, run "reeve breakers close".',
    page: '/queues',
  }));
}

/** The primary publishes only the code of the last error. Its message comes from the newest failure with that code. */
function findFailingHandlers({ cluster, failures = [] }: ProblemSources): readonly Finding[] {
  const newestFirst = failures.toSorted((a, b) => (a.latest < b.latest ? 1 : -1));
  return cluster.failingHandlers.map(({ handler, error, message }) => {
    const last = newestFirst.find(
      ({ work, cause }) => (work.handler ?? '(command)') === handler && cause.code === error,
    );
    return {
      code: 'handler_failing',
      subject: handler,
      severity: 'error',
      message: last === undefined ? message : `Handler ${handler} is failing: ${last.cause.message}`,
      advice: 'If it fails by design, run "reeve handlers set" with --max-failure-rate.',
      ...(handler === '(command)'
        ? { page: '/failures' }
        : { filter: { handler }, page: toDetailPath('handlers', handler) }),
    };
  });
}

function findFailures({ failures = [] }: ProblemSources): readonly Finding[] {
  return failures.flatMap(({ cause, work, tasks, firstAt, common: { host, release } }) => {
    if (tasks === 0) return [];
    const name = work.handler ?? work.command ?? 'a task';
    const times = tasks === 1 ? '' : ` ${countText(tasks, 'time')}`;
    const places = [host && `host ${host}`, release && `release ${release}`].filter(Boolean);
    const where = places.length === 0 ? '' : `, all on ${places.join(' and ')}`;
    return {
      code: ['worker_lost', 'worker_stopped', 'restored'].includes(cause.code) ? 'lost' : 'failing',
      subject: `${name} ${cause.id}`,
      severity: 'error',
      message: `${name} failed${times}${where}: ${cause.message}`,
      ...(firstAt !== undefined && { since: firstAt }),
      tasks,
      filter: { state: ['failed', 'lost', 'expired'], cause: cause.id, ...work },
      retry: 'possible',
    };
  });
}

function findExpiringCertificates({ ensemble, cluster, now }: ProblemSources): readonly Finding[] {
  const { history, certificates: others } = cluster;
  return listCertificateProblems({ ensemble, history, others }, now).map(({ message, hasExpired }) => ({
    code: 'certificate_expiring',
    subject: message,
    severity: hasExpired ? 'error' : 'warning',
    message,
    advice: 'Renew it, or remove it from the trust store. Connections fail once it has expired.',
  }));
}

function findServiceProblems({ cluster: { backups, outboxes, subscriptions }, now }: ProblemSources): Finding[] {
  const abandoned = subscriptions.filter((one) => isAbandonedSubscription(one, now));
  return [
    ...listBackupProblems(backups, now).map(withSubject),
    ...outboxes.flatMap((outbox) => listOutboxProblems(outbox, now).map((one) => ({ ...one, subject: outbox.name }))),
    ...abandoned.map((one) => ({
      ...describeAbandoned(one),
      subject: `${one.event} ${one.handler}`,
      page: '/handlers',
    })),
  ].map((problem) => ({ ...problem, severity: 'warning' }));
}

function findScheduleProblems({ schedules = [], now }: ProblemSources): readonly Finding[] {
  return schedules.flatMap(({ name, paused, reason }) => {
    const shared = { subject: `Schedule ${name}`, severity: 'warning', page: toDetailPath('schedules', name) } as const;
    if (paused !== undefined && now - paused.since > HOUR_MS)
      return { code: 'paused', ...shared, message: `Schedule ${name} is paused`, since: paused.since };
    if (reason?.code !== 'overlap' && reason?.code !== 'too_late') return [];
    return { code: 'skipping', ...shared, message: `Schedule ${name}: ${reason.message}` };
  });
}

/** Reports pauses and drains older than an hour, which may have been forgotten. */
function findLongPauses({ cluster: { pauses, handlerPauses, workers }, now }: ProblemSources): readonly Finding[] {
  const drains = new Map(workers.flatMap(({ record, drain }) => (drain && record ? [[record.host, drain]] : [])));
  const listPauses = (noun: string, section: 'queues' | 'handlers', all: typeof pauses) =>
    [...all].map(([name, hold]) => ({ hold, subject: `${noun} ${name} is paused`, page: toDetailPath(section, name) }));
  const held = [
    ...listPauses('Queue', 'queues', pauses),
    ...listPauses('Handler', 'handlers', handlerPauses),
    ...[...drains].map(([host, hold]) => ({ hold, subject: `Host ${host} is drained`, page: '/machines' })),
  ];
  return held.flatMap(({ hold: { since, by, reason }, subject, page }) => {
    if (now - since < HOUR_MS) return [];
    const message = `${subject}${by === undefined ? '' : ` by ${by}`}${reason === undefined ? '' : `: ${reason}`}`;
    return { code: 'paused', subject, severity: 'warning', message, since, page };
  });
}
