import type { Logger } from '@reeve/base';
import { timeoutSignal } from '@reeve/base/timers';
import { usageError } from '@reeve/command/cli-error';
import { type Context, checkNamespace } from '@reeve/command/context';
import type { ExitCode } from '@reeve/command/exit-codes';
import { duration, sessionDuration } from '@reeve/command/input/duration';
import { withEnvFile } from '@reeve/command/input/env-file';
import { readableFiles } from '@reeve/command/input/files';
import { memoryWithin } from '@reeve/command/input/memory';
import { addQueues } from '@reeve/command/input/names';
import { wholeNumber } from '@reeve/command/input/numbers';
import { clientTls } from '@reeve/command/input/tls-files';
import { runnerUser } from '@reeve/command/input/user';
import { nameOption } from '@reeve/command/name-kinds';
import { interruptible } from '@reeve/command/processes/interruptible';
import { withConnectionDiagnosis } from '@reeve/command/processes/wait-for-coordinator';
import { NAMESPACE_DEFAULT } from '@reeve/tasks/namespace-name';
import { MEMORY_MB_MAX } from '@reeve/tasks/task';
import type { AttemptReport, Registration, RunnerUser, RunningWorker, WorkerOptions } from '@reeve/worker';
import { addPair, type Pairs } from '../../input/pairs.ts';
import { type RawResources, withResources } from '../../input/resources.ts';
import { createLogger } from '../../logger.ts';
import { type RawMetrics, withMetrics } from '../../metrics/metrics-options.ts';
import { serveMetrics } from '../../metrics/serve-metrics.ts';
import { CrashWatch } from '../../processes/crash-watch.ts';
import { lowerProcessPriority } from '../../processes/process-priority.ts';
import { serve } from '../../processes/serve.ts';
import { type RawStart, startService, withStartTimeout } from '../../processes/start-service.ts';
import { type RawTaskLogs, serveTaskLogs, withTaskLogs } from '../../processes/task-logs.ts';
import type { StatusFileOptions } from '../../processes/worker-status-file.ts';
import type { CliCommand } from '../action.ts';

interface RawWorker extends RawStart, RawMetrics, RawResources, RawTaskLogs {
  readonly handlers?: readonly string[];
  readonly commands?: true;
  readonly slots?: number;
  readonly concurrency?: number;
  readonly queues?: readonly string[];
  readonly name?: string;
  readonly fleet?: string;
  readonly release?: string;
  readonly pinnedOnly?: true;
  readonly label?: Pairs;
  readonly sessionTimeout?: number;
  readonly memory?: number;
  readonly recycleTasks?: number;
  readonly recycleMemory?: number;
  readonly runAs?: RunnerUser;
  readonly nice?: number;
  readonly grace?: number;
  readonly drain?: number;
  readonly finishOnce?: boolean;
  readonly showOutput?: true;
  readonly statusFile?: string;
  readonly watch?: true;
  readonly check?: string;
}

/** Default time that running tasks get to finish on shutdown. */
const DRAIN_MS = 30_000;
/** Extra time after draining, for in-flight writes and for handler processes to exit. */
const STOP_MS_MAX = 15_000;

const RESOURCE_HELP =
  'Counted resource that tasks can ask for with --needs, such as cpu=16 or memory=64G (can be repeated)';

export function addWorker(program: CliCommand): void {
  program
    .command('worker')
    .summary('Run a worker')
    .description('Run a worker. It executes the handlers and commands of its assigned tasks in child processes.')
    .option('--handlers <files...>', 'JavaScript or TypeScript modules that export handlers')
    .option('--watch', 'Reload handlers when their files change')
    .nameOption('handler', '--check <handler>', 'Handler to run once as a start-up check; the worker exits if it fails')
    .option(
      '--commands',
      'Also run command tasks; anyone who can submit tasks can then run any program on this machine',
    )
    .option('--slots <number>', 'Maximum number of concurrent tasks (default: 4)', wholeNumber({ min: 1, max: 10_000 }))
    .option(
      '--concurrency <number>',
      'Like --slots, but tasks share a few processes; for I/O-bound handlers',
      wholeNumber({ min: 1, max: 10_000 }),
    )
    .addOption(
      nameOption(
        'task_queue',
        '--queues <names...>',
        'Queues to take tasks from (default: "default" and the default queues of the handlers)',
      ).argParser(addQueues),
    )
    .option('--name <name>', 'Prefix of the worker id (default: host name)')
    .option('--fleet <name>', 'Fleet that this worker belongs to (default: "default")')
    .option('--release <name>', 'Name of the code that this worker runs, such as v42 (default: $REEVE_RELEASE)')
    .option('--pinned-only', "Take only the tasks that are pinned to this worker's release")
    .option('--label <name=value>', 'Label that tasks can select with --on (can be repeated)', addPair)
    .option(
      '--session-timeout <duration>',
      "Heartbeat timeout before this worker's tasks are reassigned (default: 10s)",
      sessionDuration,
    )
    .option(
      '--memory <amount>',
      'Memory per task, such as 2G; sets the heap limit of each handler process',
      memoryWithin({ min: 16, max: MEMORY_MB_MAX }),
    )
    .option(
      '--recycle-tasks <number>',
      'Replace a handler process after this many tasks (default: 1000000)',
      wholeNumber({ min: 1, max: Number.MAX_SAFE_INTEGER }),
    )
    .option(
      '--recycle-memory <amount>',
      'Replace a handler process whose resident memory exceeds this, such as 500M (default: only when it has leaked half of its heap)',
      memoryWithin({ min: 64, max: MEMORY_MB_MAX }),
    )
    .option('--run-as <user>', 'User that tasks run as; requires root', runnerUser)
    .option(
      '--nice <number>',
      'CPU priority (nice value) of tasks, 0 to 19 (default: 5 if the coordinator is local, otherwise 0)',
      wholeNumber({ min: 0, max: 19 }),
    )
    .option('--grace <duration>', 'Time between aborting an attempt and killing its process (default: 2s)', duration)
    .option('--show-output', 'Print handler output instead of logging it at debug level')
    .option('--status-file <file>', "Write the worker's status to this file, for a supervisor")
    .with(withShutdown, (command) => withResources(command, RESOURCE_HELP))
    .with(withStartTimeout, withEnvFile, withMetrics, withTaskLogs)
    .examples(
      'reeve worker --handlers ./handlers.ts --slots 8',
      'reeve worker --commands --queues builds',
      'reeve worker --commands --resource cpu=16 --resource memory=64G --devices gpu=0,1',
    )
    .run(worker);
}

function withShutdown(command: CliCommand): CliCommand {
  return command
    .option('--drain <duration>', 'Graceful shutdown timeout for running tasks (default: 30s)', duration)
    .option('--finish-once', 'On shutdown, wait for at-most-once tasks without a time limit (default)')
    .option('--no-finish-once', 'Abort at-most-once tasks after --drain too; they end as lost');
}

async function worker(context: Context, raw: RawWorker): Promise<ExitCode> {
  const { connect } = context.settings;
  lowerProcessPriority(connect, raw.nice);
  const { runWorker } = await import('@reeve/worker');
  const options = await toWorkerOptions(context, raw);
  await startService(context, { ...raw, logger: options.logger }, () => checkNamespace(context));
  // Tasks must not inherit the worker's credentials.
  delete process.env.REEVE_AUTH;
  delete process.env.REEVE_HISTORY_DATABASE;
  // Tasks submit child tasks to the worker's namespace.
  const { namespace } = context.settings.place;
  if (namespace !== (process.env.REEVE_NAMESPACE || NAMESPACE_DEFAULT)) process.env.REEVE_NAMESPACE = namespace;
  // The PID is only 1 here if no reaper could be started (see pid1.ts).
  if (process.pid === 1) {
    options.logger.warn(
      { event: 'zombies_possible' },
      'Running as PID 1 without an init process; orphaned task processes will become zombies',
    );
  }
  const { logger } = options;
  if (!raw.logs && (raw.logsPort ?? raw.logsHost) !== undefined) {
    context.output.note('Warning: --logs-port and --logs-host have no effect with --no-logs.');
  }
  const taskLogs = raw.logs ? await serveTaskLogs(context, raw, { logger }) : undefined;
  const served = await serveMetrics(raw, () => loadMetrics({ logger, namespace }), logger);
  const status =
    raw.statusFile === undefined ? undefined : await statusFile(raw.statusFile, { logger, metricsPort: served?.port });
  const onAttempt = (attempt: AttemptReport) => {
    served?.metrics.count(attempt);
    status?.count(attempt);
  };
  // A worker with a status file is supervised by an agent.
  const watch = status === undefined ? new CrashWatch(context.settings) : undefined;
  const onRegistered = (registration: Registration) => {
    status?.registered(registration);
    watch?.session(registration.session);
  };
  const onRunners = (pids: readonly number[]) => {
    status?.runners(pids);
    watch?.runners(pids);
  };
  const running = await finishStart(context, (onRegistering) =>
    runWorker({ ...options, ...(taskLogs && { taskLogs }), onAttempt, onRegistering, onRegistered, onRunners }),
  );
  served?.metrics.watch(running);
  status?.watch(running);
  const facts = { workerId: running.workerId, connect, metricsPort: served?.port, pid: process.pid };
  const message = `Worker ${running.workerId} started, connected to ${connect}`;
  return serve(context, {
    facts,
    message,
    probe: served?.probe,
    stop: async () => {
      await running.drain().finally(() => Promise.all([served?.stop(), taskLogs?.stop()]));
      watch?.stop();
    },
    stopMsMax: (raw.drain ?? DRAIN_MS) + STOP_MS_MAX,
    isFinishingWork: () => raw.finishOnce !== false && running.report().once > 0,
  });
}

/** A stop signal interrupts the start, unless the worker is registering. It may have tasks then, so it must drain. */
async function finishStart(
  { settings, stop }: Context,
  start: (onRegistering: () => void) => Promise<RunningWorker>,
): Promise<RunningWorker> {
  let isRegistering = false;
  const starting = withConnectionDiagnosis(settings, () =>
    start(() => {
      // A stop signal does not abort the start-up, so prevent the worker from registering and taking tasks.
      stop.throwIfAborted();
      isRegistering = true;
    }),
  );
  try {
    return await interruptible(starting, stop);
  } catch (error) {
    if (!isRegistering) throw error;
    return await interruptible(starting, timeoutSignal(STOP_MS_MAX));
  }
}

async function statusFile(file: string, options: StatusFileOptions) {
  const { WorkerStatusFile } = await import('../../processes/worker-status-file.ts');
  return new WorkerStatusFile(file, options);
}

async function loadMetrics(options: { readonly logger: Logger; readonly namespace: string }) {
  const { WorkerProcessMetrics } = await import('../../metrics/worker-process-metrics.ts');
  return new WorkerProcessMetrics(options);
}

async function toWorkerOptions(
  { settings }: Context,
  raw: RawWorker,
): Promise<WorkerOptions & { readonly logger: Logger }> {
  if (raw.handlers === undefined && raw.commands === undefined) {
    throw usageError('The worker has nothing to run', 'Add --handlers FILE, --commands, or both.');
  }
  const logger = await createLogger({ name: raw.name ?? 'worker', level: settings.logLevel });
  return {
    connect: settings.connect,
    root: settings.root,
    auth: settings.auth,
    ...clientTls(settings.tls),
    logger,
    setLogLevel: (level = settings.logLevel) => {
      logger.level = level;
    },
    ...(raw.showOutput === true && { onOutput: (line: string) => void process.stdout.write(`${line}\n`) }),
    commands: raw.commands === true ? 'allowed' : 'refused',
    ...(raw.handlers === undefined ? {} : { handlers: readableFiles(raw.handlers) }),
    ...(raw.watch === true ? { watch: 'files' as const } : {}),
    ...(raw.check === undefined ? {} : { check: raw.check }),
    ...(raw.slots === undefined ? {} : { slots: raw.slots }),
    ...(raw.concurrency === undefined ? {} : { concurrency: raw.concurrency }),
    ...(raw.queues === undefined ? {} : { queues: raw.queues }),
    ...(raw.name === undefined ? {} : { name: raw.name }),
    ...(raw.fleet === undefined ? {} : { fleet: raw.fleet }),
    ...(raw.release === undefined ? {} : { release: raw.release }),
    ...(raw.pinnedOnly && { pinnedOnly: true }),
    ...(raw.label === undefined ? {} : { labels: raw.label }),
    ...(raw.resource && { resources: raw.resource }),
    ...(raw.devices && { devices: raw.devices }),
    ...(raw.sessionTimeout === undefined ? {} : { sessionTimeoutMs: raw.sessionTimeout }),
    ...(raw.startTimeout === undefined ? {} : { startTimeoutMs: raw.startTimeout }),
    ...(raw.memory === undefined ? {} : { memoryMaxMb: raw.memory }),
    ...(raw.runAs === undefined ? {} : { runAs: raw.runAs }),
    ...(raw.recycleTasks === undefined ? {} : { recycleTasks: raw.recycleTasks }),
    ...(raw.recycleMemory === undefined ? {} : { recycleMemoryMb: raw.recycleMemory }),
    ...(raw.grace === undefined ? {} : { graceMs: Math.max(1, raw.grace) }),
    drainMs: Math.max(1, raw.drain ?? DRAIN_MS),
    once: raw.finishOnce === false ? 'stopped' : 'finished',
  };
}
