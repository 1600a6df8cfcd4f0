import { resolve } from 'node:path';
import { formatDuration } from '@reeve/base';
import { usageError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { withEnvFile } from '@reeve/command/input/env-file';
import { readableFiles } from '@reeve/command/input/files';
import { ALLOW_ANONYMOUS } from '@reeve/command/input/listen-host';
import { addQueues } from '@reeve/command/input/names';
import { NOTIFY_TO, notifyHost } from '@reeve/command/input/notify-host';
import { port, wholeNumber } from '@reeve/command/input/numbers';
import { ALLOW_ORIGIN, allowedOrigin } from '@reeve/command/input/origin';
import { runnerUser } from '@reeve/command/input/user';
import type { Colors } from '@reeve/command/output/colors';
import { count } from '@reeve/command/output/format';
import { untilAborted } from '@reeve/command/processes/interruptible';
import type { SupervisorEvent } from '@reeve/command/processes/supervised-process';
import { DEFAULT_CONNECT, withIdentity, withOutputOptions } from '@reeve/command/settings';
import { DATA_DIR } from '@reeve/serve/data-layout';
import { LocalCluster, type LocalClusterOptions } from '@reeve/serve/local-cluster';
import type { RunnerUser } from '@reeve/worker';
import type { CliCommand } from '../action.ts';

interface RawUp {
  readonly dataDir: string;
  readonly port: number;
  readonly host: string;
  readonly jaas?: string;
  readonly allowAnonymous?: true;
  readonly masters: number;
  readonly workers: number;
  readonly slots: number;
  readonly concurrency?: number;
  readonly queues?: readonly string[];
  readonly handlers?: readonly string[];
  readonly watch?: true;
  readonly commands: boolean;
  readonly runAs?: RunnerUser;
  readonly console: boolean;
  readonly history: boolean;
  readonly consolePort?: number;
  readonly notifyTo?: readonly string[];
  readonly allowOrigin?: readonly string[];
  readonly logLevel?: string;
}

/** `reeve up`: runs a complete cluster on one machine. */
export function addUp(program: CliCommand): void {
  program
    .command('up')
    .summary('Run a complete cluster on this machine')
    .description(
      'Run a coordinator, masters, workers, task history and the web console on this machine, each in its own process.',
    )
    .option('--handlers <files...>', 'JavaScript or TypeScript modules that export handlers')
    .option('--watch', 'Reload handlers when their files change')
    .option('--workers <number>', 'Number of workers; 0 if you run your own', wholeNumber({ min: 0, max: 100 }), 2)
    .option(
      '--slots <number>',
      'Maximum number of concurrent tasks per worker',
      wholeNumber({ min: 1, max: 10_000 }),
      4,
    )
    .option(
      '--concurrency <number>',
      'Like --slots, but tasks share a few processes; for I/O-bound handlers',
      wholeNumber({ min: 1, max: 10_000 }),
    )
    .option('--masters <number>', 'Number of masters', wholeNumber({ min: 1, max: 100 }), 2)
    .option(
      '--queues <names...>',
      'Queues that the workers take tasks from (default: "default" and the default queues of the handlers)',
      addQueues,
    )
    .option('--no-commands', 'Run handlers only; otherwise every client can run commands on this machine')
    .option('--run-as <user>', 'User that tasks run as; requires root', runnerUser)
    .option('--data-dir <directory>', 'Directory for the transaction log, snapshots and task history', DATA_DIR)
    .option('--port <port>', 'Coordinator port; 0 picks a free one', port, 2181)
    .option('--host <address>', 'Address to listen on', '127.0.0.1')
    .option('--jaas <file>', 'JAAS file with the SASL users; requires --auth (default: a generated credential)')
    .option('--allow-anonymous', ALLOW_ANONYMOUS)
    .option('--console-port <port>', 'Web console port (default: 7338, or a free one)', port)
    .option('--notify-to <hosts...>', NOTIFY_TO, notifyHost)
    .option('--allow-origin <origins...>', ALLOW_ORIGIN, allowedOrigin)
    .option('--no-console', 'Do not start the web console')
    .option('--no-history', 'Do not archive finished tasks')
    .with(withEnvFile, withIdentity)
    .globals(withOutputOptions)
    .examples(
      'reeve up',
      'reeve up --handlers ./handlers.ts --workers 4 --slots 8',
      'reeve up --port 0 --data-dir /tmp/try',
    )
    .run((context, _raw, self: CliCommand) => up(context, self.optsWithGlobals<RawUp>()));
}

async function up(context: Context, raw: RawUp): Promise<void> {
  const { output, stop } = context;
  const cluster = new LocalCluster(toClusterOptions(context, raw), (event) =>
    output.note(output.colors.yellow(formatEvent(event))),
  );
  const killAll = () => cluster.kill();
  process.once('exit', killAll);
  try {
    await Promise.race([cluster.start(), stopped(stop)]);
    if (!stop.aborted) {
      const { connect, consoleLink } = cluster;
      const facts = { connect, ...(consoleLink && { console: consoleLink }), pid: process.pid };
      await output.show(facts, () => formatBanner(cluster, raw, output.colors));
      await stopped(stop);
    }
    output.note(output.colors.dim('Shutting down. Press Ctrl-C again to force.'));
  } finally {
    await cluster.stop();
    process.off('exit', killAll);
  }
}

function toClusterOptions({ settings, stop, output }: Context, raw: RawUp): LocalClusterOptions {
  const { handlers = [], commands, dataDir } = raw;
  if (raw.workers === 0 && (raw.handlers ?? raw.watch ?? raw.queues ?? raw.concurrency ?? raw.runAs) !== undefined) {
    output.note('Warning: --handlers, --watch, --queues, --concurrency and --run-as have no effect with --workers 0.');
  }
  if (raw.workers > 0 && handlers.length === 0 && !commands) {
    throw usageError('The workers have nothing to run', 'Add --handlers FILE, or remove --no-commands.');
  }
  if (!raw.console && (raw.consolePort ?? raw.notifyTo ?? raw.allowOrigin) !== undefined) {
    throw usageError('--console-port, --notify-to and --allow-origin cannot be used with --no-console', 'Remove them.');
  }
  if (raw.jaas !== undefined && settings.auth.length === 0) {
    throw usageError('With --jaas, the masters and workers must log in too', 'Set REEVE_AUTH=sasl:USER:PASSWORD.');
  }
  const { tls } = settings;
  if (tls !== undefined && tls.cert === undefined) {
    throw usageError(
      'TLS requires a certificate',
      'Add --tls-cert FILE and --tls-key FILE. The coordinator uses the same certificate.',
    );
  }
  return {
    ...raw,
    stop,
    auth: settings.auth,
    tls,
    dataDir: resolve(dataDir),
    handlers: readableFiles(handlers),
    commands: commands ? 'allowed' : 'refused',
    ...(raw.console && { consolePort: raw.consolePort ?? 'any' }),
    // All processes share one terminal, so log only warnings by default.
    logLevel: raw.logLevel === undefined ? 'warn' : settings.logLevel,
  };
}

async function stopped(stop: AbortSignal): Promise<void> {
  await untilAborted(stop);
}

function formatEvent(event: SupervisorEvent): string {
  if (event.kind === 'not_started') return `${event.name} failed to start: ${event.reason}`;
  if (event.kind === 'restarted') return `${event.name} restarted (pid ${event.pid})`;
  const how = event.exit.signal ?? `exit code ${event.exit.code}`;
  const line = `${event.name} exited (${how}); restarting in ${formatDuration(event.restartInMs)}`;
  return event.failure === undefined ? line : `${event.failure.message}\n${line}`;
}

function formatBanner({ connect, consoleLink }: LocalCluster, raw: RawUp, colors: Colors): string {
  const { masters, workers, handlers = [] } = raw;
  const slots = raw.concurrency ?? raw.slots;
  const capacity = workers === 0 ? 'no workers' : `${count(workers, 'worker')} with ${count(slots, 'slot')} each`;
  const isDefault = connect === DEFAULT_CONNECT;
  const variable = isDefault ? '' : `export REEVE_CONNECT=${connect}`;
  // With npx, `reeve` may not be on the PATH.
  const reeve = process.env.npm_command === 'exec' ? 'npx reeve' : 'reeve';
  return [
    `${colors.green('Reeve is up')} at ${colors.bold(connect)}: a coordinator, ${count(masters, 'master')}, ${capacity}.`,
    ...(consoleLink === undefined ? [] : [`Web console: ${colors.bold(consoleLink)}`]),
    `Data directory: ${resolve(raw.dataDir)}. Press Ctrl-C to stop.`,
    '',
    'In another terminal:',
    ...(isDefault ? [] : [`  ${variable}`]),
    ...(workers === 0 ? [`  ${reeve} worker --handlers FILE`] : []),
    ...(workers > 0 && raw.commands ? [`  ${reeve} submit --wait -- echo hello`] : []),
    ...(workers > 0 && handlers.length > 0 ? [`  ${reeve} submit HANDLER --payload '{}' --wait`] : []),
    `  ${reeve} status`,
  ].join('\n');
}
