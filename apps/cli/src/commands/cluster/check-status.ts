import { CodedError, codeOf, messageOf } from '@reeve/base';
import { TIMED_OUT, withTimeout } from '@reeve/base/async';
import {
  type EnsembleView,
  type HeldCertificate,
  hasStoppedOverData,
  listCertificateProblems,
  queryEnsemble,
} from '@reeve/console/ensemble';
import type { Overview, Reeve } from '@reeve/sdk';
import type { BlobProblem, HistoryState } from '@reeve/task-store';
import type { PrimaryFailure } from '@reeve/tasks';
import { describeAbandoned } from '@reeve/tasks/events';
import { type Context, withReeve } from '../../context.ts';
import { EXIT_CODES, type ExitCode } from '../../exit-codes.ts';
import { clientTls } from '../../input/tls-files.ts';
import { count } from '../../output/format.ts';
import type { OutboxStatus } from '../outbox/status.ts';
import type { BackupStatus } from './read-backups.ts';
import type { ZooKeeperProblem } from './zookeeper-problems.ts';

/** The lowest severity at which `reeve status --check` exits with a non-zero code. */
export const CHECK_LEVELS = ['warning', 'critical'] as const;
export type CheckLevel = (typeof CHECK_LEVELS)[number];

/** Exit codes by status (Monitoring Plugins guidelines, "Plugin Return Codes"). */
const STATUS_EXIT_CODES = { ok: 0, warning: 1, critical: 2, unknown: 3 } as const satisfies Record<string, ExitCode>;

export interface CheckResult {
  readonly status: keyof typeof STATUS_EXIT_CODES;
  /** Most severe first. */
  readonly problems: readonly string[];
}

/** Monitoring systems time out after ten seconds, which include the start and the exit of the process. */
const CHECK_MS_MAX = 9_000;
/** A cluster that takes longer to open a session, or to answer one request, counts as down. */
const CONNECT_MS_MAX = 4_000;
const REQUEST_MS_MAX = 3_000;

/** Waiting reasons that need an operator to resolve them. */
const STUCK: ReadonlySet<string> = new Set([
  'queue_not_served',
  'handler_not_loaded',
  'commands_not_run',
  'release_not_served',
  'change_not_deployed',
  'encryption_key_missing',
  'encryption_required',
  'labels_not_offered',
  'memory_not_offered',
  'resources_not_offered',
  'workers_draining',
  'slots_held_by_parents',
  'limit_held_by_parents',
]);

/** `reeve status --check`: prints one line, further problems on standard error, and returns a monitoring exit code. */
export async function checkStatus(context: Context, level: CheckLevel): Promise<ExitCode> {
  const { output, signal } = context;
  const [found, ensemble] = await Promise.all([overviewOrFailure(context), ensembleOrNothing(context)]);
  signal.throwIfAborted();
  const verdict =
    'failure' in found ? checkFailure(found.failure, ensemble) : checkOverview(found.overview, ensemble, found);
  const overview = 'overview' in found ? found.overview : undefined;
  await output.show({ ...verdict, overview, ensemble }, () => monitorLine(verdict, overview));
  for (const line of listFurtherProblems(verdict)) output.note(line);
  return verdict.status === 'warning' && level === 'critical' ? EXIT_CODES.ok : STATUS_EXIT_CODES[verdict.status];
}

/** What the check reads besides the overview. */
interface NamespaceState {
  readonly history?: Pick<HistoryState, 'servers' | 'problem'> | undefined;
  readonly blobProblems?: readonly BlobProblem[];
  readonly missingStandby?: string | undefined;
  readonly otherProcesses?: readonly string[];
  readonly zooKeeper?: readonly ZooKeeperProblem[];
  /** The certificates of the consoles and of this command. */
  readonly certificates?: readonly HeldCertificate[];
  readonly backups?: Pick<BackupStatus, 'problems'> | undefined;
  readonly outboxes?: readonly Pick<OutboxStatus, 'problems'>[];
}

async function overviewOrFailure(
  context: Context,
): Promise<(NamespaceState & { readonly overview: Overview }) | { readonly failure: unknown }> {
  const deadline = performance.now() + CHECK_MS_MAX;
  const ask = { signal: context.signal, timeoutMs: REQUEST_MS_MAX };
  const { describeMissingStandby, findBlobProblems, readHistoryState } = await import('./read-history-state.ts');
  const { readOtherProcesses } = await import('./read-other-processes.ts');
  const { readBackups } = await import('./read-backups.ts');
  const { readCertificates } = await import('./read-certificates.ts');
  const { readOutboxStatuses } = await import('../outbox/status.ts');
  const { readZooKeeperProblems } = await import('./read-zookeeper.ts');
  const read = (reeve: Reeve) =>
    withinCheckTime(
      Promise.all([
        reeve.status(ask),
        readHistoryState(reeve, ask),
        readCertificates(reeve, context.settings.tls, ask),
        readBackups(reeve, ask),
        readOutboxStatuses(reeve, ask),
        readOtherProcesses(reeve, ask),
        readZooKeeperProblems(reeve, context.settings, ask),
      ]),
      deadline - performance.now(),
    );
  try {
    const [overview, history, certificates, backups, outboxes, otherProcesses, zooKeeper] = await withReeve(
      context,
      read,
      {
        connectTimeoutMs: CONNECT_MS_MAX,
      },
    );
    const missingStandby = describeMissingStandby(history);
    return {
      overview,
      history,
      blobProblems: findBlobProblems(history),
      missingStandby,
      otherProcesses,
      zooKeeper,
      certificates,
      backups,
      outboxes,
    };
  } catch (failure) {
    return { failure };
  }
}

/** A cluster that answers every request, but too slowly for all of them, is not down: the error leaves its health unknown. */
export async function withinCheckTime<T>(reads: Promise<T>, msLeft: number): Promise<T> {
  const result = await withTimeout(reads, msLeft);
  if (result !== TIMED_OUT) return result;
  throw new CodedError(
    { code: 'too_slow' },
    `the cluster answers, but reading its status took over ${CHECK_MS_MAX / 1_000} s; run "reeve status", which waits longer`,
  );
}

/** Invalid TLS files fail the overview too, which reports them. */
async function ensembleOrNothing({ settings }: Context): Promise<EnsembleView | undefined> {
  try {
    return await queryEnsemble(settings.connect, clientTls(settings.tls).tls);
  } catch {
    return undefined;
  }
}

/** Describes the coordinators that are missing or unhealthy. */
export async function readCoordinatorProblems(context: Context): Promise<readonly string[]> {
  const ensemble = await ensembleOrNothing(context);
  return ensemble === undefined ? [] : listCoordinatorProblems(ensemble);
}

/** An unreachable cluster is critical, as is a full disk, which opens no sessions. Otherwise its health is unknown. */
export function checkFailure(error: unknown, ensemble?: EnsembleView): CheckResult {
  const critical = listCriticalCoordinators(ensemble);
  const isDown = critical.length > 0 || ['unreachable', 'deadline_exceeded'].includes(codeOf(error) ?? '');
  const known = ensemble === undefined ? [] : listCoordinatorProblems(ensemble);
  return { status: isDown ? 'critical' : 'unknown', problems: [...new Set([...critical, messageOf(error), ...known])] };
}

/**
 * `critical` if no task can run, a coordinator is full or the replicas differ; `warning` if a coordinator is missing or
 * unhealthy, a worker is lost, a handler fails, history or its standby is down, the blob store has a problem, a certificate
 * expires soon, backups fail or are stale, an outbox has a problem, a process runs another version, some tasks have no
 * suitable worker, or a setting of Apache ZooKeeper will hurt.
 */
export function checkOverview(
  {
    primary,
    workers,
    reasons,
    areReasonsSampled,
    lostWorkers = [],
    failingHandlers = [],
    openBreakers = [],
    abandonedSubscriptions = [],
    namespaces,
  }: Overview,
  ensemble?: EnsembleView,
  {
    history,
    blobProblems = [],
    missingStandby,
    certificates,
    backups,
    outboxes = [],
    otherProcesses = [],
    zooKeeper = [],
  }: NamespaceState = {},
): CheckResult {
  const critical = [
    listCriticalCoordinators(ensemble),
    zooKeeper.flatMap(({ severity, message }) => (severity === 'critical' ? message : [])),
    primary === undefined ? 'no primary master' : [],
    primary?.failing === undefined ? [] : formatPrimaryFailure(primary.failing),
    workers === 0 ? describeMissingWorkers(namespaces) : [],
  ].flat();
  const stuck = reasons.filter(({ code }) => STUCK.has(code));
  const warnings = [
    ...otherProcesses,
    ...(ensemble === undefined ? [] : listCoordinatorProblems(ensemble)),
    ...lostWorkers.map(({ workerId, tasks }) => `worker ${workerId} was lost with ${count(tasks, 'task')}`),
    ...stuck.map(
      ({ message, tasks }) => `${areReasonsSampled ? '~' : ''}${count(tasks, 'task')} cannot start: ${message}`,
    ),
    ...failingHandlers.map(({ message }) => message),
    ...openBreakers.map(({ kind, name }) => `circuit breaker of ${kind} ${name} is open`),
    ...abandonedSubscriptions.map((subscription) => describeAbandoned(subscription).message),
    ...blobProblems.map(({ message }) => message),
    ...(history === undefined ? [] : listHistoryProblems(history)),
    ...(missingStandby === undefined ? [] : [missingStandby]),
    ...listCertificateProblems({ ensemble, history, others: certificates }, Date.now()).map(({ message }) => message),
    ...(backups?.problems ?? []).map(({ message }) => message),
    ...zooKeeper.map(({ message }) => message),
    ...outboxes.flatMap(({ problems }) => problems.map(({ message }) => message)),
  ];
  const problems = [...new Set([...critical, ...warnings])];
  if (critical.length > 0) return { status: 'critical', problems };
  return { status: problems.length === 0 ? 'ok' : 'warning', problems };
}

/** A cluster may use only its other namespaces, whose workers the check has not counted. */
function describeMissingWorkers(namespaces: Overview['namespaces']): string {
  if (namespaces === undefined) return 'no workers';
  return 'no workers in the default namespace (use --namespace to check another)';
}

function listHistoryProblems({ servers, problem }: Pick<HistoryState, 'servers' | 'problem'>): readonly string[] {
  if (servers.length === 0) return ['no history process is running or answering'];
  return problem === undefined ? [] : [`history is not archiving: ${problem}`];
}

function listCriticalCoordinators(ensemble: EnsembleView | undefined): readonly string[] {
  const critical = (ensemble?.members ?? []).filter(
    (member) => member.pressure?.level === 'critical' || hasStoppedOverData(member) || member.mismatch !== undefined,
  );
  return critical.map(({ address, problem }) => `coordinator ${address} ${problem}`);
}

function listCoordinatorProblems({ status, members, participants }: EnsembleView): readonly string[] {
  // The session worked, so these servers do not answer four-letter words, and their health is unknown.
  if (members.every(({ state }) => state !== 'serving')) return [];
  const problems = members.flatMap(({ address, problem }) => (problem ? `coordinator ${address} ${problem}` : []));
  if (problems.length > 0 || status !== 'degraded') return problems;
  // The leader also knows the members that --connect does not list.
  const { all = 0, working = 0 } = participants ?? {};
  return [working < all ? `only ${working} of ${all} voting coordinators are active` : 'a coordinator is lagging'];
}

/** Describes a primary whose terms keep failing. */
export function formatPrimaryFailure({ terms, reason }: PrimaryFailure): string {
  return `the primary master has failed ${count(terms, 'time')} in a row: ${reason}`;
}

/** Formats the status line, with performance data after the "|" (Monitoring Plugins guidelines). */
export function monitorLine({ status, problems }: CheckResult, overview: Overview | undefined): string {
  const [first = describeHealthy(overview), ...more] = problems;
  const text = `REEVE ${status.toUpperCase()} - ${first}${more.length === 0 ? '' : ` (and ${more.length} more)`}`;
  const line = toPluginText(text);
  if (overview === undefined) return line;
  const { masters, workers, slots, tasks } = overview;
  const figures = Object.entries({ waiting: tasks.waiting, running: tasks.running, masters, workers, slots });
  return `${line} | ${figures.map(([name, value]) => `${name}=${value}`).join(' ')}`;
}

/** Workers, tasks and handlers belong to a namespace, and the check has read only one. */
function describeHealthy(overview: Overview | undefined): string {
  const others = (overview?.namespaces?.length ?? 1) - 1;
  if (others === 0) return 'cluster healthy';
  return `default namespace healthy; ${count(others, 'other namespace')} not checked (use --namespace)`;
}

/** Returns a line for each problem that the status line only counts. */
export function listFurtherProblems({ problems }: CheckResult): readonly string[] {
  return problems.slice(1).map((problem) => `Also: ${toPluginText(problem)}`);
}

function toPluginText(text: string): string {
  return text.replaceAll('|', '/').replaceAll(/\s+/g, ' ');
}
