import { request as httpRequest, type IncomingMessage } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { json } from 'node:stream/consumers';
import { messageOf } from '@reeve/base';
import { timeoutSignal } from '@reeve/base/timers';
import { notFound } from '@reeve/command/cli-error';
import { type Context, withClient } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { readPem } from '@reeve/command/input/tls-files';
import { type Detail, renderDetails } from '@reeve/command/output/details';
import { count, formatBytes, formatTime, withThousands } from '@reeve/command/output/format';
import { readHistoryHealth } from '@reeve/operations/history/manage-history';
import type { HistoryFailure, HistoryStatus } from '@reeve/task-index';
import type { HistoryGap, HistoryServerRecord } from '@reeve/tasks';

const ANSWER_MS_MAX = 6_000;
const NAMED_TASKS_MAX = 5;

const GAP_REASONS: Readonly<Record<NonNullable<HistoryGap['reason' | 'cause']>, string>> = {
  retention: 'deleted before they were archived',
  retried: 'retried before they were archived',
  unreadable: 'with records that history cannot read',
  rejected: 'that the database rejected',
  database_restored: 'that the database lost in a failover or restore',
  coordinators_restored: 'that a restore of the coordinators discarded',
  interrupted: 'that were deleted while history was disabled',
};

type ServerReport = HistoryServerRecord & { readonly status?: HistoryStatus; readonly error?: string };

/** Exits with 1 unless an archiver is running and can write, and the blob store has no problem. */
export async function showHistoryStatus(context: Context): Promise<ExitCode> {
  const { settings, output } = context;
  const state = await withClient(context, (client) => readHistoryHealth(client, settings.root));
  if (state === undefined)
    throw notFound('Task history is not enabled', 'Start it with "reeve serve" or "reeve history".');
  const { blobProblems, awaitingBlob, standby } = state;
  const servers = await Promise.all(state.servers.map((server) => queryServer(context, server, state.token)));
  context.stop.throwIfAborted();
  const archiver = servers.find(({ status }) => status?.role === 'archiver')?.status;
  const { role: _, ...figures } = archiver ?? servers.find(({ status }) => status)?.status ?? { role: undefined };
  const absence =
    servers.length === 0
      ? 'No history process is connected: it may be stopped, frozen or cut off from the coordinators.'
      : 'No archiver answers.';
  const archiving = (servers.length > 0 ? state.problem : undefined) ?? (archiver === undefined ? absence : undefined);
  const problem = archiving ?? blobProblems[0]?.message;
  const report = { namespace: settings.place.namespace, healthy: problem === undefined, problem, ...figures };
  const now = Date.now();
  await output.show(
    { ...report, servers, gaps: state.gaps, blobProblems, lost: state.lost, awaitingBlob, missingStandby: standby },
    () =>
      renderDetails(
        [
          ['Status', archiving ?? 'Archiving'],
          ['Blob store', blobProblems.flatMap(({ message, advice }) => [message, advice]).join('\n') || undefined],
          ['Awaiting a blob', describeWaiting(awaitingBlob)],
          ['Processes', servers.map(describeServer).join('\n') || 'none'],
          ['Standby', standby && `${standby.message}\n${standby.advice}`],
          ...('runs' in figures ? describeFigures(figures, now) : []),
          ['Gaps', state.gaps.map((gap) => describeGap(gap, now)).join('\n') || 'none'],
        ],
        output,
      ),
  );
  return problem === undefined ? EXIT_CODES.ok : EXIT_CODES.failed;
}

async function queryServer(
  context: Context,
  server: HistoryServerRecord,
  token: string | undefined,
): Promise<ServerReport> {
  const { place, tls } = context.settings;
  const url = `${server.address}/v1/namespaces/${place.namespace}/status`;
  const signal = AbortSignal.any([context.stop, timeoutSignal(ANSWER_MS_MAX)]);
  const options = {
    method: 'POST',
    headers: { authorization: `Bearer ${token}` },
    ca: tls?.ca === undefined ? undefined : readPem('--tls-ca', tls.ca),
    signal,
  };
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      (url.startsWith('https:') ? httpsRequest : httpRequest)(url, options, resolve).on('error', reject).end('{}');
    });
    const body = await json(response);
    if (response.statusCode === 200) return { ...server, status: body as HistoryStatus };
    return { ...server, error: (body as HistoryFailure).message };
  } catch (error) {
    const silence = `no answer within ${ANSWER_MS_MAX / 1_000} s; check the process and its database`;
    return { ...server, error: signal.aborted ? silence : messageOf(error) };
  }
}

function describeServer({ address, database, host, pid, status, error }: ServerReport): string {
  return `${address} (${database === 'sqlite' ? 'SQLite' : 'PostgreSQL'}, ${host}, process ${pid}): ${status?.role ?? error}`;
}

function describeFigures(figures: Omit<HistoryStatus, 'role'>, now: number): readonly Detail[] {
  const { runs, bytes, retainBytes, oldestFinishedAt, lag, retentionHeldUntil: heldUntil } = figures;
  return [
    ['Runs', withThousands(runs)],
    ['Oldest', oldestFinishedAt === undefined ? undefined : formatTime(oldestFinishedAt, now)],
    ['Size', `${formatBytes(bytes)}, ${Math.round((100 * bytes) / retainBytes)} % of --retain-size`],
    [
      'Blobs',
      figures.blobs?.count ? `${withThousands(figures.blobs.count)}, ${formatBytes(figures.blobs.bytes)}` : undefined,
    ],
    ['Warning', heldUntil === undefined ? undefined : describeHold(heldUntil, now)],
    ['Lag', lag && (lag.runs === 0 ? 'none' : `${count(lag.runs, 'run')}, ${(lag.ms / 1_000).toFixed(1)} s`)],
  ];
}

function describeHold(until: number, now: number): string {
  const advice = 'Correct it, or apply it now with --confirm-retain or --confirm-retain-size.';
  return `The new --retain or --retain-size deletes most of the archive at ${formatTime(until, now)}.\n${advice}`;
}

function describeGap({ reason, cause, from, to, count: runs }: HistoryGap, now: number): string {
  const amount = runs === 0 ? 'any runs' : `up to ${count(runs, 'run')}`;
  return `${formatTime(from, now)} to ${formatTime(to, now)}: ${amount} ${GAP_REASONS[cause ?? reason]}`;
}

function describeWaiting(taskIds: readonly string[]): string | undefined {
  const more =
    taskIds.length > NAMED_TASKS_MAX
      ? [`and ${withThousands(taskIds.length - NAMED_TASKS_MAX)} more; --json lists them`]
      : [];
  return [...taskIds.slice(0, NAMED_TASKS_MAX), ...more].join('\n') || undefined;
}
