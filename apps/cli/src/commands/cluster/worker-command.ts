import type { Logger } from '@reeve/base';
import { NAMESPACE_DEFAULT } from '@reeve/tasks/namespace-name';
import { MEMORY_MB_MAX } from '@reeve/tasks/task';
import type { AttemptReport, Registration, RunnerUser, WorkerOptions } from '@reeve/worker';
import type { Command } from 'commander';
import { usageError } from '../../cli-error.ts';
import { nameOption } from '../../completion/name-kinds.ts';
import { type Context, checkNamespace } from '../../context.ts';
import type { ExitCode } from '../../exit-codes.ts';
import { duration, sessionDuration } from '../../input/duration.ts';
import { readableFiles } from '../../input/files.ts';
import { memoryWithin } from '../../input/memory.ts';
import { addQueues } from '../../input/names.ts';
import { wholeNumber } from '../../input/numbers.ts';
import { addPair, type Pairs } from '../../input/pairs.ts';
import { clientTls } from '../../input/tls-files.ts';
import { runnerUser } from '../../input/user.ts';
import { createLogger } from '../../logger.ts';
import { type RawMetrics, withMetrics } from '../../metrics/metrics-options.ts';
import { serveMetrics } from '../../metrics/serve-metrics.ts';
import { CrashWatch } from '../../processes/crash-watch.ts';
import { interruptible } from '../../processes/interruptible.ts';
import { stepBack } from '../../processes/process-priority.ts';
import { serve } from '../../processes/serve.ts';
import { type RawTaskLogs, TaskLogServer, withTaskLogs } from '../../processes/task-log-server.ts';
import { reach } from '../../processes/wait-for-coordinator.ts';
import { withSettings } from '../../settings.ts';
import { type Act, examples } from '../action.ts';

interface RawWorker extends RawMetrics, RawTaskLogs {
  readonly handlers?: readonly string[];
  readonly commands?: true;
  readonly slots?: number;
  readonly concurrency?: number;
  readonly queues?: readonly string[];
  readonly name?: string;
  readonly fleet?: string;
  readonly label?: Pairs;
  readonly sessionTimeout?: number;
  readonly memory?: number;
  readonly runAs?: RunnerUser;
  readonly nice?: number;
  readonly grace?: number;
  readonly drain?: number;
  readonly finishOnce?: true;
  readonly showOutput?: true;
  readonly statusFile?: string;
  readonly watch?: true;
  readonly check?: string;
}

/** How long a worker waits for what runs, unless told otherwise. */
const DRAIN_MS = 30_000;
/** Beyond that it has its last writes to wait for, and its handlers' processes to end. */
const STOP_MS_MAX = 15_000;

/** `reeve worker`: a process that runs tasks. */
export function addWorker(program: Command, act: Act): void {
  const command = program
    .command('worker')
    .summary('run a worker')
    .description('Runs a worker: it takes tasks and runs their handlers or commands, each in a process of its own.')
    .option('--handlers <files...>', 'modules that export handlers, JavaScript or TypeScript')
    .option('--watch', 'load handlers again as soon as their files change')
    .addOption(
      nameOption('handler', '--check <handler>', 'run this handler once before taking tasks, and end if it fails'),
    )
    .option('--commands', 'run commands as well: whoever may submit a task can then run any program here')
    .option('--slots <number>', 'tasks that run at the same time (default: 4)', wholeNumber({ min: 1, max: 10_000 }))
    .option(
      '--concurrency <number>',
      'the same, for handlers that mostly wait: they share a few processes',
      wholeNumber({ min: 1, max: 10_000 }),
    )
    .addOption(
      nameOption('task_queue', '--queues <names...>', 'queues to take tasks from (default: "default")').argParser(
        addQueues,
      ),
    )
    .option('--name <name>', 'first part of its id (default: the host)')
    .option('--fleet <name>', 'the group it belongs to (default: "default")')
    .option('--label <name=value>', 'a label that tasks can ask for; may be repeated', addPair)
    .option('--session-timeout <duration>', 'dead for so long, and its tasks move on (default: 10s)', sessionDuration)
    .option(
      '--memory <amount>',
      'what each task may take, such as 2G: the limit of the heap of each handler process',
      memoryWithin({ min: 16, max: MEMORY_MB_MAX }),
    )
    .option('--run-as <user>', 'the user as whom tasks run, where root starts the worker', runnerUser)
    .option(
      '--nice <number>',
      'how far tasks step back for other programs, 0 to 19 (default: 5 beside its coordinator, otherwise 0)',
      wholeNumber({ min: 0, max: 19 }),
    )
    .option('--grace <duration>', 'between asking an attempt to stop and ending it (default: 2s)', duration)
    .option('--drain <duration>', 'when stopped, wait for what runs at most so long (default: 30s)', duration)
    .option('--finish-once', 'when stopped, finish tasks that may run only once, however long they take')
    .option('--show-output', 'print what handlers write; otherwise the log has it, at level debug')
    .option('--status-file <file>', 'keep what the worker is in this file, for whoever looks after it');
  withSettings(withTaskLogs(withMetrics(command)))
    .addHelpText(
      'after',
      examples('reeve worker --handlers ./handlers.ts --slots 8', 'reeve worker --commands --queues builds'),
    )
    .action((raw: RawWorker, self: Command) => act(self, (context) => worker(context, raw)));
}

async function worker(context: Context, raw: RawWorker): Promise<ExitCode> {
  const { connect } = context.settings;
  await checkNamespace(context);
  stepBack(connect, raw.nice);
  const { runWorker, TaskLogs } = await import('@reeve/worker');
  const options = await workerOptionsOf(context, raw);
  // What runs here is not to learn the worker's secrets.
  delete process.env.REEVE_AUTH;
  // What they submit is for the same namespace.
  const { namespace } = context.settings.place;
  if (namespace !== (process.env.REEVE_NAMESPACE || NAMESPACE_DEFAULT)) process.env.REEVE_NAMESPACE = namespace;
  // Otherwise a program that does it runs above this one.
  if (process.pid === 1) {
    options.logger.warn(
      { event: 'zombies_possible' },
      'this worker is process 1, and nothing here removes what its tasks leave behind',
    );
  }
  const { logger } = options;
  const taskLogs = raw.logs ? new TaskLogServer(context, raw, { logs: new TaskLogs(logger), logger }) : undefined;
  const served = await serveMetrics(raw, () => loadMetrics({ logger, namespace }), logger);
  const status = raw.statusFile === undefined ? undefined : await statusFile(raw.statusFile, options.logger);
  const onAttempt = (attempt: AttemptReport) => {
    served?.metrics.count(attempt);
    status?.count(attempt);
  };
  // An agent looks after its workers itself.
  const watch = status === undefined ? new CrashWatch(context.settings) : undefined;
  const onRegistered = (registration: Registration) => {
    status?.registered(registration);
    watch?.session(registration.session);
  };
  const onRunners = (pids: readonly number[]) => {
    status?.runners(pids);
    watch?.runners(pids);
  };
  const running = await interruptible(
    reach(context.settings, () =>
      runWorker({ ...options, ...(taskLogs && { taskLogs }), onAttempt, onRegistered, onRunners }),
    ),
    context.stop,
  );
  served?.metrics.watch(running);
  status?.watch(running);
  const facts = { workerId: running.workerId, connect, metricsPort: served?.port, pid: process.pid };
  const sentence = `worker ${running.workerId} takes tasks from ${connect}`;
  return serve(context, {
    facts,
    sentence,
    stop: async () => {
      await running.drain().finally(() => Promise.all([served?.stop(), taskLogs?.stop()]));
      watch?.stop();
    },
    stopMsMax: raw.finishOnce === true ? Number.POSITIVE_INFINITY : (raw.drain ?? DRAIN_MS) + STOP_MS_MAX,
  });
}

async function statusFile(file: string, logger: Logger) {
  const { WorkerStatusFile } = await import('../../processes/worker-status-file.ts');
  return new WorkerStatusFile(file, logger);
}

async function loadMetrics(told: { readonly logger: Logger; readonly namespace: string }) {
  const { WorkerProcessMetrics } = await import('../../metrics/worker-process-metrics.ts');
  return new WorkerProcessMetrics(told);
}

async function workerOptionsOf(
  { settings }: Context,
  raw: RawWorker,
): Promise<WorkerOptions & { readonly logger: Logger }> {
  if (raw.handlers === undefined && raw.commands === undefined) {
    throw usageError('there is nothing that this worker could run', 'Add --handlers FILE, or --commands, or both.');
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
    ...(raw.label === undefined ? {} : { labels: raw.label }),
    ...(raw.sessionTimeout === undefined ? {} : { sessionTimeoutMs: raw.sessionTimeout }),
    ...(raw.memory === undefined ? {} : { memoryMaxMb: raw.memory }),
    ...(raw.runAs === undefined ? {} : { runAs: raw.runAs }),
    ...(raw.grace === undefined ? {} : { graceMs: Math.max(1, raw.grace) }),
    drainMs: Math.max(1, raw.drain ?? DRAIN_MS),
    once: raw.finishOnce === true ? 'finished' : 'stopped',
  };
}
