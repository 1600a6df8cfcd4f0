import { resolve } from 'node:path';
import { MEBIBYTE } from '@reeve/base/units';
import { followTlsFiles } from '@reeve/client/tls';
import { ensureChroot } from '@reeve/command/chroot';
import { quote, usageError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import type { ExitCode } from '@reeve/command/exit-codes';
import { duration, parseDuration, sessionDuration } from '@reeve/command/input/duration';
import { isLoopback, isWildcard } from '@reeve/command/input/listen-host';
import { archiveSize, memoryWithin } from '@reeve/command/input/memory';
import { port, wholeNumber } from '@reeve/command/input/numbers';
import { optionValue } from '@reeve/command/input/option-value';
import { clientTls, readPem } from '@reeve/command/input/tls-files';
import { instructions, toHealth } from '@reeve/command/processes/parent';
import type { DatabaseOptions } from '@reeve/history';
import { readUrlFile } from '../../input/database-file.ts';
import { createLogger } from '../../logger.ts';
import { limitHeapGrowth } from '../../processes/limit-heap-growth.ts';
import { serve } from '../../processes/serve.ts';
import { type RawStart, startService, withStartTimeout } from '../../processes/start-service.ts';
import type { CliCommand } from '../action.ts';

interface RawHistory extends RawStart {
  readonly dataDir?: string;
  readonly database?: string;
  readonly databaseFile?: string;
  readonly blobs?: string;
  readonly host: string;
  readonly port: number;
  readonly advertise?: string;
  readonly certFile?: string;
  readonly keyFile?: string;
  readonly plain?: true;
  readonly retain?: number;
  readonly retainSize?: number;
  readonly auditRetain?: number;
  readonly auditRetainSize?: number;
  readonly confirmRetain?: number;
  readonly confirmCluster?: string;
  readonly confirmRetainSize?: number;
  readonly minFree?: number;
  readonly expectProcesses?: number;
  readonly sessionTimeout?: number;
}

const PORT = 7181;
const DATA_DIR = '.reeve/history';
const VARIABLE = 'REEVE_HISTORY_DATABASE';
const PROCESSES_VARIABLE = 'REEVE_HISTORY_PROCESSES';
const PROCESSES_MAX = 100;
const SIZE_MAX = 1024 ** 3;
const STOP_MS_MAX = 10_000;

const AUDIT_RETAIN_MS_MIN = 86_400_000;

/** A shorter period is probably a number of months, typed with `m`, and would delete the log at once. */
const auditDuration = optionValue((text) => {
  const ms = parseDuration(text);
  if (ms >= AUDIT_RETAIN_MS_MIN) return ms;
  throw usageError('The audit log must be kept for at least a day', '"m" means minutes. For months, write 6mo.');
});

const processCount = wholeNumber({ min: 1, max: PROCESSES_MAX });

/** `reeve history`: the process, and the commands that manage it. */
export function addHistory(program: CliCommand): void {
  const command = program
    .command('history')
    .summary('Archive finished tasks to SQLite or PostgreSQL')
    .description(
      'Archive the finished tasks and logs of all namespaces to a database, answer queries about them, and store large values.',
    )
    .option('--data-dir <directory>', `Directory of the SQLite database (default: ${DATA_DIR})`)
    .option('--database <url>', `PostgreSQL URL, instead of SQLite (env: ${VARIABLE})`)
    .option('--database-file <file>', 'File that holds the PostgreSQL URL')
    .option(
      '--blobs <url>',
      'Keep large values in s3://BUCKET/PREFIX, or with "disk" beside SQLite although the coordinators are replicated (env: REEVE_HISTORY_BLOBS)',
    )
    .option('--host <address>', 'Address to listen on; "*" for all interfaces', '127.0.0.1')
    .option('--port <port>', 'Port for queries, /healthz and /metrics; 0 picks a free one', port, PORT)
    .option(
      '--advertise <host>',
      'Host name or address that clients connect to (default: --host, or the local address)',
    )
    .option('--cert-file <file>', 'Certificate for serving TLS, in PEM format')
    .option('--key-file <file>', 'Private key of --cert-file')
    .option('--plain', 'Allow remote access without TLS; tokens and tasks are sent unencrypted')
    .option('--retain <duration>', 'Retention period of archived tasks, such as 2w, 6mo or 1y (default: 30d)', duration)
    .option(
      '--retain-size <amount>',
      'Maximum size of the database and the blobs of its tasks (default: 10G)',
      archiveSize,
    )
    .option('--audit-retain <duration>', 'Retention period of the audit log, at least 1d (default: 1y)', auditDuration)
    .option(
      '--audit-retain-size <amount>',
      'Maximum size of the audit log, besides --retain-size (default: 1G)',
      archiveSize,
    )
    .option('--confirm-retain <duration>', 'Apply this --retain at once, even if it deletes most tasks', duration)
    .option(
      '--confirm-retain-size <amount>',
      'Apply this --retain-size at once, even if it deletes most tasks',
      archiveSize,
    )
    .option('--confirm-cluster <id>', 'Serve this cluster the tasks that were archived under the roles of a lost one')
    .option(
      '--min-free <amount>',
      'Free disk space below which SQLite stops archiving and storing blobs (default: 1G)',
      memoryWithin({ min: 0, max: SIZE_MAX }),
    )
    .option(
      '--expect-processes <number>',
      `Report a problem while fewer history processes run (env: ${PROCESSES_VARIABLE}; default: 2, once two have run together)`,
      processCount,
    )
    .option(
      '--session-timeout <duration>',
      'Heartbeat timeout before a standby takes over (default: 10s)',
      sessionDuration,
    )
    .with(withStartTimeout)
    .examples(
      'reeve history --data-dir /var/lib/reeve-history',
      'reeve history --database postgres://db/reeve',
      'reeve history status',
    )
    .run(serveHistory);
  addSubcommands(command);
}

function addSubcommands(command: CliCommand): void {
  command
    .command('status')
    .description('Show the size, lag and gaps of task history')
    .load(async () => (await import('./history-status.ts')).showHistoryStatus);
  command
    .command('verify')
    .summary('Check that every large value has its data')
    .description(
      'Download the large values of all live and archived tasks of the namespace, and check their hashes. Exits with 1 if one is missing or corrupt.',
    )
    .load(async () => (await import('./history-actions.ts')).verifyHistory);
  command
    .command('accept-loss')
    .summary('Give up lost large values, or a lost blob store')
    .description(
      'Give up the large values that the blob store lacks, in all namespaces. Tasks that wait for them fail with blob_missing, without running their undos. If no history process has a working store, the next one keeps its store, even an empty one.',
    )
    .load(async () => (await import('./history-actions.ts')).acceptLoss);
  command
    .command('forget-standby')
    .summary('Stop expecting a standby')
    .description('Stop reporting a missing history standby in all namespaces, after you have removed it on purpose.')
    .load(async () => (await import('./history-actions.ts')).expectNoStandby);
  command
    .command('disable')
    .summary('Stop using task history')
    .description(
      'Stop using task history in all namespaces, so that retention does not wait for it. Keeps the database.',
    )
    .option(
      '--forget',
      'Also stop recording deletions for the database, and give up its blobs, because it will not be used again',
    )
    .load(async () => (await import('./history-actions.ts')).disable);
}

async function serveHistory(context: Context, raw: RawHistory): Promise<ExitCode> {
  const { connect, place, auth, tls, logLevel } = context.settings;
  const [database, certificate] = [chooseDatabase(raw), readCertificate(raw)];
  if (raw.retain === 0) throw usageError('--retain must be longer than 0', 'Example: --retain 90d.');
  const { parseBlobPlace, runHistory } = await import('@reeve/history');
  const blobs = parseBlobPlace(raw.blobs ?? (process.env.REEVE_HISTORY_BLOBS || undefined), process.env);
  if (blobs.trustsDisk && database.kind !== 'sqlite')
    throw usageError('--blobs disk applies only to SQLite', 'Remove it: PostgreSQL keeps the large values.');
  const logger = await createLogger({ name: 'history', level: logLevel });
  // A changed flag invalidates the code caches of the Node.js modules that are loaded after it.
  limitHeapGrowth();
  const options = {
    connect,
    root: place.root,
    auth,
    ...clientTls(tls),
    database,
    ...blobs,
    certificate,
    certificateFile: raw.certFile && resolve(raw.certFile),
    expectedProcesses: chooseExpectedProcesses(raw, database),
    host: raw.host,
    port: raw.port,
    retainMs: raw.retain,
    retainBytes: toBytes(raw.retainSize),
    auditRetainMs: raw.auditRetain,
    auditRetainBytes: toBytes(raw.auditRetainSize),
    confirmedCluster: raw.confirmCluster?.trim(),
    confirmed: { retainMs: raw.confirmRetain, retainBytes: toBytes(raw.confirmRetainSize) },
    // `reeve serve` has them on its own port, behind its token.
    servesMetrics: instructions === undefined,
    sessionTimeoutMs: raw.sessionTimeout,
    logger,
  };
  const running = await startService(context, { ...raw, logger }, async () => {
    await ensureChroot(context);
    return runHistory({ ...options, advertise: await chooseAdvertisedHost(raw, connect) });
  });
  const facts = { address: running.address, port: running.port, database: database.kind, connect, pid: process.pid };
  const store = database.kind === 'sqlite' ? `SQLite in ${database.directory}` : 'PostgreSQL';
  const message = `History started at ${running.address} with ${store}, connected to ${connect}`;
  const probe = { health: () => running.findProblem().then(toHealth), metrics: running.readMetrics };
  return serve(context, { facts, message, probe, stop: () => running.stop(), stopMsMax: STOP_MS_MAX });
}

function toBytes(mebibytes: number | undefined): number | undefined {
  return mebibytes === undefined ? undefined : mebibytes * MEBIBYTE;
}

/** An option takes precedence over the environment. No message quotes the URL, which may hold a password. */
function chooseDatabase({ dataDir, database, databaseFile, minFree }: RawHistory): DatabaseOptions {
  if ([dataDir, database, databaseFile].filter((value) => value !== undefined).length > 1) {
    throw usageError('Only one of --data-dir, --database and --database-file can be used');
  }
  const inherited = dataDir === undefined ? process.env[VARIABLE]?.trim() || undefined : undefined;
  const url = (databaseFile === undefined ? (database ?? inherited) : readUrlFile(databaseFile))?.trim();
  if (url === undefined) {
    if (dataDir === '') throw usageError('--data-dir is empty', 'Example: --data-dir /var/lib/reeve-history.');
    return { kind: 'sqlite', directory: resolve(dataDir ?? DATA_DIR), freeBytesMin: toBytes(minFree) };
  }
  if (!/^postgres(ql)?:\/\/[^\r\n]*$/.test(url)) {
    const source = databaseFile ?? (database === undefined ? VARIABLE : '--database');
    const advice = 'Example: postgres://reeve:PASSWORD@db.example.com/reeve. For SQLite, use --data-dir.';
    throw usageError(`${source} does not hold a PostgreSQL URL`, advice);
  }
  if (minFree !== undefined) throw usageError('--min-free applies only to SQLite', 'Remove the option.');
  return { kind: 'postgres', url };
}

function chooseExpectedProcesses({ expectProcesses }: RawHistory, { kind }: DatabaseOptions): number | undefined {
  const inherited = process.env[PROCESSES_VARIABLE]?.trim() || undefined;
  const expected = expectProcesses ?? (inherited === undefined ? undefined : Number(inherited));
  if (expected === undefined) return undefined;
  if (!Number.isInteger(expected) || expected < 1 || expected > PROCESSES_MAX)
    throw usageError(
      `Invalid ${PROCESSES_VARIABLE} ${quote(inherited ?? '')}`,
      'Use a number of processes, such as 2.',
    );
  if (expected > 1 && kind === 'sqlite')
    throw usageError(`Cannot expect ${expected} history processes with SQLite`, 'A standby requires --database.');
  return expected;
}

function readCertificate({ certFile, keyFile, host, plain }: RawHistory) {
  if (certFile !== undefined && keyFile !== undefined) {
    if (plain === true) throw usageError('--plain cannot be used with --cert-file');
    return followTlsFiles({ cert: certFile, key: keyFile }, (field, file) => readPem(`--${field}-file`, file));
  }
  if (certFile !== undefined || keyFile !== undefined) throw usageError('TLS requires both --cert-file and --key-file');
  if (isLoopback(host) || plain === true) return undefined;
  const advice = 'Pass --cert-file and --key-file, or pass --plain on a trusted network.';
  throw usageError(`Refusing to listen on ${host} without TLS: tokens and tasks would be sent unencrypted`, advice);
}

async function chooseAdvertisedHost({ advertise, host }: RawHistory, connect: string): Promise<string> {
  if (advertise !== undefined && !/^([\w.-]+|[\da-f]*:[\da-f]*:[\da-f:.]*)$/i.test(advertise)) {
    throw usageError('--advertise takes a host name or address without a port', 'Example: history-1.example.com.');
  }
  if (advertise !== undefined || !isWildcard(host)) return advertise ?? host;
  return (await import('@reeve/agent/local-address')).localAddress(connect);
}
