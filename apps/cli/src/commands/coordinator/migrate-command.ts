import type { AuthInfo, Client, ClientOptions } from '@reeve/client';
import { splitChroot } from '@reeve/command/chroot';
import { interrupted, quote, usageError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { addIdentity } from '@reeve/command/input/identities';
import { wholeNumber } from '@reeve/command/input/numbers';
import { repeatable } from '@reeve/command/input/option-value';
import { clientTls, type TlsFiles } from '@reeve/command/input/tls-files';
import { withOutputOptions } from '@reeve/command/settings';
import type { MigrateOptions } from '@reeve/migration';
import { createLogger } from '../../logger.ts';
import { comparisonLines, reportLines, shortcomings } from '../../output/migration.ts';
import type { CliCommand } from '../action.ts';

interface RawMigrate {
  readonly from: string;
  readonly to: string;
  readonly path: string;
  readonly exclude?: readonly string[];
  readonly fromTls?: true;
  readonly toTls?: true;
  readonly fromAuth?: readonly AuthInfo[];
  readonly toAuth?: readonly AuthInfo[];
  readonly fromDataDir?: string;
  readonly fromLogDir?: string;
  readonly allPersistent?: true;
  readonly quotas?: true;
  readonly counterMax: number;
  readonly dryRun?: true;
  readonly continue?: true;
  readonly verify?: true;
}

/** Give up after this many passes if the source keeps changing. */
const PASSES_MAX = 20;
const COUNTER_PAIRS_MAX = 1_000_000;
/** Generous, because either side may be remote or busy with the copy. */
const REQUEST_MS_MAX = 60_000;
const SESSION_MS = 30_000;
/** Large enough for a hundred znodes of maximum size in one reply. */
const REPLY_BYTES_MAX = 256 * 1024 * 1024;

export function addMigrate(program: CliCommand): void {
  program
    .command('migrate')
    .summary('Copy znodes between Apache ZooKeeper and Reeve')
    .description(
      'Copy znodes with their data, ACLs and sequence counters from one ZooKeeper service to another. The ' +
        'source can stay in use; copying repeats until nothing changes. --from-data-dir also preserves container ' +
        'and TTL znodes. Ephemeral znodes are not copied. Exits with 1 if the target still differs.',
    )
    .with(withSides, withScope)
    .option('--dry-run', 'Show what would be copied without writing')
    .option('--continue', 'Synchronize a non-empty target, overwriting and deleting znodes as needed')
    .option('--verify', 'Compare both sides afterwards; with --dry-run, only compare')
    .globals(withOutputOptions)
    .examples(
      'reeve migrate --from zk1:2181 --to reeve:2181 --auth @super.txt --from-data-dir /var/lib/zookeeper',
      'reeve migrate --from zk1:2181 --to reeve:2181 --auth @super.txt --continue --verify',
    )
    .run(migrateBetween);
}

function withSides(command: CliCommand): CliCommand {
  return command
    .requiredOption('--from <hosts>', 'Source servers: host:port[,host:port…][/chroot]')
    .requiredOption('--to <hosts>', 'Target servers: host:port[,host:port…][/chroot]')
    .option(
      '--auth <identity>',
      'Credentials for both sides: digest:user:password or @FILE (default: $REEVE_AUTH)',
      addIdentity,
    )
    .option('--from-auth <identity>', 'Additional credentials for the source', addIdentity)
    .option('--to-auth <identity>', 'Additional credentials for the target', addIdentity)
    .option('--from-tls', 'Connect to the source with TLS')
    .option('--to-tls', 'Connect to the target with TLS')
    .option('--tls-ca <file>', 'Trusted CA certificates, PEM (default: $REEVE_TLS_CA)')
    .option('--tls-cert <file>', 'Client certificate, PEM (default: $REEVE_TLS_CERT)')
    .option('--tls-key <file>', 'Private key of the client certificate, PEM (default: $REEVE_TLS_KEY)')
    .option('--from-data-dir <directory>', "The source's dataDir, read to identify container and TTL znodes")
    .option('--from-log-dir <directory>', "The source's dataLogDir, if separate")
    .option('--all-persistent', 'Assume that the source has no container or TTL znodes');
}

function withScope(command: CliCommand): CliCommand {
  return command
    .option('--path <path>', 'Root of the subtree to copy', '/')
    .option('--exclude <path>', 'Subtree to skip (can be repeated)', repeatable(String))
    .option('--quotas', 'Also copy the quotas under /zookeeper/quota')
    .option(
      '--counter-max <number>',
      'Maximum number of create/delete pairs used to advance one sequence counter',
      wholeNumber({ min: 0, max: 0x7fffffff }),
      COUNTER_PAIRS_MAX,
    );
}

async function migrateBetween(context: Context, raw: RawMigrate): Promise<ExitCode> {
  validateOptions(raw);
  const sides: Client[] = [];
  // On Ctrl-C, closing the sessions fails the in-flight requests. The migration can be run again.
  const giveUp = () => void Promise.all(sides.map((side) => side.close()));
  context.signal.addEventListener('abort', giveUp, { once: true });
  try {
    const { auth, tls: files = noFiles } = context.settings;
    sides.push(
      await side({ servers: raw.from, auth: [...auth, ...(raw.fromAuth ?? [])], ...clientTls(raw.fromTls && files) }),
    );
    sides.push(
      await side({ servers: raw.to, auth: [...auth, ...(raw.toAuth ?? [])], ...clientTls(raw.toTls && files) }),
    );
    return await runMigration(context, raw, sides as [Client, Client]);
  } catch (error) {
    throw context.signal.aborted ? interrupted() : error;
  } finally {
    context.signal.removeEventListener('abort', giveUp);
    await Promise.all(sides.map((one) => one.close()));
  }
}

function validateOptions({ from, to, quotas, fromDataDir, fromLogDir, allPersistent }: RawMigrate): void {
  if (quotas && (isChrooted(from) || isChrooted(to))) {
    throw usageError(
      '--quotas cannot be used with a chroot, because quotas use absolute paths',
      'Remove the chroot from --from and --to.',
    );
  }
  if (fromLogDir !== undefined && fromDataDir === undefined) {
    throw usageError('--from-log-dir requires --from-data-dir', 'Pass the snapshot directory as --from-data-dir.');
  }
  if (allPersistent && fromDataDir !== undefined) {
    throw usageError('--all-persistent cannot be combined with --from-data-dir');
  }
}

const noFiles: TlsFiles = { ca: undefined, cert: undefined, key: undefined, servername: undefined };

async function side(options: Pick<ClientOptions, 'servers' | 'auth' | 'tls'>): Promise<Client> {
  const { connect } = await import('@reeve/client');
  return connect({
    ...options,
    requestTimeoutMs: REQUEST_MS_MAX,
    sessionTimeoutMs: SESSION_MS,
    replyBytesMax: REPLY_BYTES_MAX,
  });
}

async function runMigration(context: Context, raw: RawMigrate, [source, target]: [Client, Client]): Promise<ExitCode> {
  const { compareTrees, migrate } = await import('@reeve/migration');
  const { output } = context;
  const isComparisonOnly = raw.dryRun && raw.verify;
  let exitCode: ExitCode = EXIT_CODES.ok;
  const { barStream, showProgress } = await import('@reeve/command/output/progress');
  const progress = showProgress({ label: 'znodes scanned', total: 0, stream: barStream(output) });
  const options = await toMigrateOptions(context, raw, {
    source,
    target,
    onProgress: (count) => progress.advance(count),
  });
  try {
    if (!isComparisonOnly) {
      const report = await migrate(options);
      progress.stop();
      const missing = shortcomings(report, { lifetimes: raw.allPersistent ? 'known' : 'as_told' });
      await output.show({ kind: 'report', ...report, shortcomings: missing }, () => reportLines(report, options.mode));
      for (const sentence of missing) output.note(output.colors.red(sentence));
      if (missing.length > 0) exitCode = EXIT_CODES.failed;
    }
    if (!raw.verify) return exitCode;
    const comparison = await compareTrees(options);
    progress.stop();
    await output.show({ kind: 'comparison', ...comparison }, () => comparisonLines(comparison));
    return comparison.differences.length > 0 ? EXIT_CODES.failed : exitCode;
  } finally {
    progress.stop();
  }
}

async function toMigrateOptions(
  context: Context,
  raw: RawMigrate,
  connections: Pick<MigrateOptions, 'source' | 'target' | 'onProgress'>,
): Promise<MigrateOptions> {
  const { path, exclude = [], quotas, counterMax, dryRun, fromDataDir, fromLogDir } = raw;
  const logger = await createLogger({ name: 'migrate', level: context.settings.logLevel });
  const readOrigins = async (dataDirectory: string) => {
    const { readOrigins: read } = await import('@reeve/archive');
    const { lastZxid, get } = await read({ dataDirectory, logDirectory: fromLogDir ?? dataDirectory, logger });
    const root = splitChroot(raw.from).chroot;
    return { lastZxid, get: (path: string) => get(path === '/' && root !== '' ? root : root + path) };
  };
  return {
    ...connections,
    format: await import('@reeve/operations/copied-records'),
    path: checkedPath(path),
    exclude: exclude.map(checkedPath),
    quotas: quotas ? 'copied' : 'left_out',
    root: isChrooted(raw.from) && isChrooted(raw.to) ? 'chroot' : 'server',
    mode: dryRun ? 'rehearse' : 'copy',
    existing: raw.continue ? 'make_equal' : 'refuse',
    readOrigins: fromDataDir === undefined ? undefined : () => readOrigins(fromDataDir),
    counterPairsMax: counterMax,
    passesMax: PASSES_MAX,
  };
}

function isChrooted(servers: string): boolean {
  return splitChroot(servers).chroot !== '';
}

function checkedPath(path: string): string {
  if (path === '/' || /^(?:\/[^/]+)+$/.test(path)) return path;
  throw usageError(
    `Invalid znode path ${quote(path)}`,
    'A path starts with "/" and has no trailing slash, such as /shop/tills.',
  );
}
