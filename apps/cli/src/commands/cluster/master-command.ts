import { type Logger, MEBIBYTE } from '@reeve/base';
import { ensureChroot } from '@reeve/command/chroot';
import { type Context, checkNamespace } from '@reeve/command/context';
import type { ExitCode } from '@reeve/command/exit-codes';
import { duration, sessionDuration } from '@reeve/command/input/duration';
import { memoryWithin } from '@reeve/command/input/memory';
import { plainName } from '@reeve/command/input/names';
import { wholeNumber } from '@reeve/command/input/numbers';
import { clientTls } from '@reeve/command/input/tls-files';
import type { MasterCount } from '@reeve/master';
import { createLogger } from '../../logger.ts';
import { type RawMetrics, withMetrics } from '../../metrics/metrics-options.ts';
import { serveMetrics } from '../../metrics/serve-metrics.ts';
import { CrashWatch } from '../../processes/crash-watch.ts';
import { limitHeapGrowth } from '../../processes/limit-heap-growth.ts';
import { serve } from '../../processes/serve.ts';
import { type RawStart, startService, withStartTimeout } from '../../processes/start-service.ts';
import type { CliCommand } from '../action.ts';

interface RawMaster extends RawStart, RawMetrics {
  readonly name?: string;
  readonly sessionTimeout?: number;
  readonly rank?: number;
  readonly handOverAfter?: number;
  readonly retain?: number;
  readonly retainMax?: number;
  readonly retainSize?: number;
  readonly retainFailed?: number;
}

/** On shutdown a master only waits for its in-flight writes. */
const STOP_MS_MAX = 5_000;

export function addMaster(program: CliCommand): void {
  program
    .command('master')
    .summary('Run a master')
    .description(
      'Run a master. The primary master assigns tasks to workers; the others are standbys. With several ' +
        'namespaces, each master is primary for some and standby for the rest.',
    )
    .option('--name <name>', 'Name of this master (default: host name and process id)', plainName)
    .option(
      '--session-timeout <duration>',
      'Heartbeat timeout before a standby takes over (default: 6s)',
      sessionDuration,
    )
    .option(
      '--rank <number>',
      'Election preference; the lowest rank becomes primary (default: 100)',
      wholeNumber({ min: 1, max: 1_000 }),
    )
    .option(
      '--hand-over-after <duration>',
      'How long a preferred master must be on standby before this one hands over to it (default: 30s)',
      duration,
    )
    .option('--retain <duration>', 'Retention period of finished tasks (default: 7d)', duration)
    .option(
      '--retain-max <number>',
      'Maximum number of finished tasks to keep (default: 100000; less on a small coordinator or ZooKeeper)',
      wholeNumber({ min: 1, max: 10_000_000 }),
    )
    .option(
      '--retain-size <amount>',
      'Maximum total size of retained payloads and results (default: 512M; less on a small coordinator or ZooKeeper)',
      memoryWithin({ min: 1, max: 1_048_576 }),
    )
    .option('--retain-failed <duration>', 'Retention period of failed tasks (default: 30d)', duration)
    .with(withStartTimeout, withMetrics)
    .examples('reeve master', 'reeve master --rank 1', 'reeve master --connect a:2181,b:2181,c:2181 --retain 1d')
    .run(master);
}

async function master(context: Context, raw: RawMaster): Promise<ExitCode> {
  const { connect, root, auth, tls, logLevel } = context.settings;
  const { runMaster } = await import('@reeve/master');
  const logger = await createLogger({ name: raw.name ?? 'master', level: logLevel });
  const options = {
    connect,
    root,
    auth,
    ...clientTls(tls),
    logger,
    ...(raw.name === undefined ? {} : { name: raw.name }),
    ...(raw.sessionTimeout === undefined ? {} : { sessionTimeoutMs: raw.sessionTimeout }),
    ...(raw.rank === undefined ? {} : { rank: raw.rank }),
    ...(raw.handOverAfter === undefined ? {} : { handOverAfterMs: Math.max(1, raw.handOverAfter) }),
    ...(raw.retain === undefined ? {} : { retainFinishedMs: Math.max(1, raw.retain) }),
    ...(raw.retainMax === undefined ? {} : { retainFinishedMax: raw.retainMax }),
    ...(raw.retainSize === undefined ? {} : { retainFinishedBytes: raw.retainSize * MEBIBYTE }),
    ...(raw.retainFailed === undefined ? {} : { retainFailedMs: Math.max(1, raw.retainFailed) }),
  };
  const served = await serveMetrics(raw, () => loadMetrics(logger), logger);
  // A changed flag invalidates the code caches of the Node.js modules that are loaded after it.
  limitHeapGrowth();
  const onCount = (count: MasterCount) => served?.metrics.count(count);
  const watch = new CrashWatch(context.settings);
  const running = await startService(context, { ...raw, logger }, async () => {
    await checkNamespace(context);
    await ensureChroot(context);
    return runMaster({ ...options, onCount, onSession: (session) => watch.session(session) });
  });
  served?.metrics.watch(running);
  const facts = { masterId: running.masterId, connect, metricsPort: served?.port, pid: process.pid };
  const message = `Master ${running.masterId} started, connected to ${connect}`;
  const stop = async () => {
    await running.stop().finally(() => served?.stop());
    watch.stop();
  };
  return serve(context, { facts, message, stop, stopMsMax: STOP_MS_MAX, probe: served?.probe });
}

async function loadMetrics(logger: Logger) {
  const { MasterMetrics } = await import('../../metrics/master-metrics.ts');
  return new MasterMetrics(logger);
}
