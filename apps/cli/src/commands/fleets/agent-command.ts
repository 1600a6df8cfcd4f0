import { fileURLToPath } from 'node:url';
import { usageError } from '@reeve/command/cli-error';
import { type Context, checkNamespace } from '@reeve/command/context';
import type { ExitCode } from '@reeve/command/exit-codes';
import { duration, sessionDuration } from '@reeve/command/input/duration';
import {
  type RawListenCertificate,
  readListenCertificate,
  resolveListenCertificate,
  toListenEnvironment,
  withListenCertificate,
} from '@reeve/command/input/listen-certificate';
import { parseMemory } from '@reeve/command/input/memory';
import { port } from '@reeve/command/input/numbers';
import { optionValue } from '@reeve/command/input/option-value';
import { clientTls } from '@reeve/command/input/tls-files';
import { instructions, toHealth } from '@reeve/command/processes/parent';
import { identityEnvironment } from '@reeve/command/settings';
import { addPair, type Pairs } from '../../input/pairs.ts';
import { type RawResources, withResources } from '../../input/resources.ts';
import { createLogger } from '../../logger.ts';
import { serve } from '../../processes/serve.ts';
import { type RawStart, startService, withStartTimeout } from '../../processes/start-service.ts';
import type { CliCommand } from '../action.ts';

interface RawAgent extends RawStart, RawResources, RawListenCertificate {
  readonly host?: string;
  readonly label?: Pairs;
  readonly memory?: number;
  readonly dataDir: string;
  readonly listen?: string;
  readonly port: number;
  readonly stopWorkers?: number;
  readonly finishOnce?: number;
  readonly sessionTimeout?: number;
}

/** Shutdown time for the agent itself, after its workers have exited. */
const STOP_MS_MAX = 5_000;

const RESOURCE_HELP =
  'Counted resource to divide among workers, such as cpu=32 (can be repeated; default: all CPUs, and --memory)';

/** `reeve agent`: runs the workers of fleets on this machine. */
export function addAgent(program: CliCommand): void {
  program
    .command('agent')
    .summary('Run the agent that supervises fleet workers on this machine')
    .description(
      'Run the fleet workers assigned to this machine, restart them when they exit, and replace them during ' +
        'rolling deployments. When the agent stops, its workers keep running and the next agent adopts them.',
    )
    .option('--host <name>', 'Name of this host (default: host name)')
    .option('--label <name=value>', 'Host label that fleets and tasks can select (can be repeated)', addPair)
    .option(
      '--memory <amount>',
      'Total memory available to workers, such as 8G (default: 75% of the memory of the container or machine)',
      optionValue(parseMemory),
    )
    .option('--data-dir <directory>', 'Directory for releases and logs', './reeve-agent')
    .option(
      '--listen <address>',
      'Address for serving releases and logs (default: the address used to reach the coordinators)',
    )
    .option('--port <port>', 'Port for serving releases and logs; 0 picks a free one', port, 0)
    .option(
      '--stop-workers <duration>',
      'On shutdown, stop the workers within this time (default: leave them running)',
      duration,
    )
    .option(
      '--finish-once <duration>',
      'With --stop-workers, how long at-most-once tasks may take to finish (default: 1h)',
      duration,
    )
    .option(
      '--session-timeout <duration>',
      'Heartbeat timeout before this host is considered offline (default: 10s)',
      sessionDuration,
    )
    .with((command) => withResources(command, RESOURCE_HELP))
    .with((command) => withListenCertificate(command, 'releases and logs'), withStartTimeout)
    .examples('reeve agent --label zone=a --memory 8G', 'reeve agent --connect a:2181,b:2181,c:2181')
    .run(agent);
}

async function agent(context: Context, raw: RawAgent): Promise<ExitCode> {
  const { settings } = context;
  if (raw.finishOnce !== undefined && raw.stopWorkers === undefined) {
    throw usageError('--finish-once requires --stop-workers', 'Without it, workers keep running when the agent stops.');
  }
  const { FINISH_ONCE_MS, runAgent } = await import('@reeve/agent');
  const logger = await createLogger({ name: raw.host ?? 'agent', level: settings.logLevel });
  const { connect, root, auth, tls } = settings;
  const options = {
    connect,
    root,
    auth,
    ...clientTls(tls),
    logger,
    command: [process.execPath, fileURLToPath(import.meta.resolve('#reeve'))],
    listenCertificate: readListenCertificate(raw),
    env: {
      ...identityEnvironment(settings),
      ...toListenEnvironment(resolveListenCertificate(raw)),
      REEVE_LOG_LEVEL: settings.logLevel,
    },
    directory: raw.dataDir,
    listenPort: raw.port,
    workerMetrics: instructions !== undefined,
    ...(raw.stopWorkers !== undefined && { stopWorkersMs: raw.stopWorkers }),
    ...(raw.finishOnce !== undefined && { finishOnceMs: raw.finishOnce }),
    ...(raw.host !== undefined && { host: raw.host }),
    ...(raw.label && { labels: raw.label }),
    ...(raw.memory !== undefined && { memoryMb: raw.memory }),
    ...(raw.resource && { resources: raw.resource }),
    ...(raw.devices && { devices: raw.devices }),
    ...(raw.listen !== undefined && { listenHost: raw.listen }),
    ...(raw.sessionTimeout !== undefined && { sessionTimeoutMs: raw.sessionTimeout }),
  };
  // A machine may boot before the operator has created its namespace.
  const running = await startService(context, { ...raw, logger, transientCodes: ['namespace_unknown'] }, async () => {
    await checkNamespace(context);
    return runAgent(options);
  });
  const { host, address } = running;
  const workersMsMax = raw.stopWorkers === undefined ? 0 : Math.max(raw.stopWorkers, raw.finishOnce ?? FINISH_ONCE_MS);
  const facts = { host, address, connect, pid: process.pid };
  return serve(context, {
    facts,
    message: `Agent ${host} started, connected to ${connect}`,
    probe: { health: () => toHealth(running.findProblem()), metrics: () => running.metrics() },
    failed: running.failed,
    stop: () => running.stop(),
    stopMsMax: workersMsMax + STOP_MS_MAX,
  });
}
