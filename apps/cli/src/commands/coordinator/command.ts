import { setFlagsFromString } from 'node:v8';
import { usageError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import type { ExitCode } from '@reeve/command/exit-codes';
import { duration } from '@reeve/command/input/duration';
import { ALLOW_ANONYMOUS } from '@reeve/command/input/listen-host';
import { memoryWithin } from '@reeve/command/input/memory';
import { port } from '@reeve/command/input/numbers';
import { interruptible } from '@reeve/command/processes/interruptible';
import { instructions, toHealth } from '@reeve/command/processes/parent';
import { withOutputOptions } from '@reeve/command/settings';
import { createLogger } from '../../logger.ts';
import { serve } from '../../processes/serve.ts';
import type { CliCommand } from '../action.ts';
import { addBackup, addRestore } from './backup-command.ts';
import { addCoordinatorCapacity } from './capacity-command.ts';
import { addCoordinatorCompare } from './compare-command.ts';
import { addInspect } from './inspect-command.ts';
import { addCoordinatorMembers } from './members-command.ts';
import { addCoordinatorStatus } from './status-command.ts';

/**
 * The znodes are outside the V8 heap, which therefore stays near 12 MiB. V8 counts buffers towards that heap's growth, and
 * would collect all of it several times a second in a busy coordinator, which copies each write for its log. This is the
 * most growth that V8 itself chooses.
 */
const HEAP_GROWTH = '--heap-growing-percent=300';

interface RawCoordinator {
  readonly config?: string;
  readonly dataDir?: string;
  readonly port?: number;
  readonly host?: string;
  readonly tick?: number;
  readonly adminPort?: number;
  readonly metricsPort?: number;
  readonly memoryLimit?: number;
  readonly jaas?: string;
  readonly allowAnonymous?: true;
  readonly tlsCa?: string;
  readonly tlsCert?: string;
  readonly tlsKey?: string;
}

/** On shutdown a coordinator only waits for its in-flight writes. */
const STOP_MS_MAX = 10_000;

/** `reeve coordinator`: runs one member of the ensemble. */
export function addCoordinator(program: CliCommand): void {
  const command = program
    .command('coordinator')
    .summary('Run a coordinator')
    .description('Run a coordinator. It stores all cluster state on disk and serves the ZooKeeper client protocol.')
    .option('--config <file>', 'Read all settings from this zoo.cfg file')
    .option('--data-dir <directory>', 'Directory for the transaction log and snapshots')
    .option('--port <port>', 'Client port; 0 picks a free one (default: 2181)', port)
    .option('--host <address>', 'Address to listen on; "*" for all interfaces (default: 127.0.0.1)')
    .option('--tick <duration>', 'Tick time; session timeouts range from 2 to 20 ticks (default: 2s)', duration)
    .option('--admin-port <port>', 'HTTP port for admin commands; 0 picks a free one (default: disabled)', port)
    .option(
      '--metrics-port <port>',
      'HTTP port for /metrics and /healthz; 0 picks a free one (default: disabled)',
      port,
    )
    .option(
      '--memory-limit <size>',
      'Memory that this coordinator may use (default: the limit of its container, ulimit or machine)',
      memoryWithin({ min: 64, max: 2 ** 30 }),
    )
    .option('--jaas <file>', 'JAAS file with the SASL users in its Server section (default: a generated credential)')
    .option('--allow-anonymous', ALLOW_ANONYMOUS)
    .option('--tls-cert <file>', 'Serve TLS with this certificate (PEM)')
    .option('--tls-key <file>', 'Private key of the certificate (PEM)')
    .option('--tls-ca <file>', 'Require client certificates signed by these CAs (PEM)')
    .globals(withOutputOptions)
    .examples('reeve coordinator --data-dir ./data', 'reeve coordinator --config zoo.cfg')
    .run(serveCoordinator);
  addBackup(command);
  addRestore(command);
  addInspect(command);
  addCoordinatorStatus(command);
  addCoordinatorCapacity(command);
  addCoordinatorCompare(command);
  addCoordinatorMembers(command);
}

async function serveCoordinator(context: Context, raw: RawCoordinator): Promise<ExitCode> {
  const where = instructions?.zooCfg ?? toServerOptions(raw);
  const { runCoordinator } = await import('@reeve/coordinator');
  const logger = await createLogger({ name: 'coordinator', level: context.settings.logLevel });
  // After the imports, whose code caches a changed flag would invalidate, and before the recovery.
  setFlagsFromString(HEAP_GROWTH);
  const coordinator = await interruptible(runCoordinator({ ...where, logger }), context.stop);
  const { host, dataDirectory } = coordinator.config;
  const { port, securePort, adminPort, metricsPort, credentialFile } = coordinator;
  const secure = securePort === 0 ? {} : { securePort };
  const ports = { port: port === 0 ? securePort : port, ...secure };
  const facts = { ...ports, host, dataDirectory, adminPort, metricsPort, credentialFile, pid: process.pid };
  const { secureHost } = coordinator.config;
  const places = [port === 0 ? [] : [`${host}:${port}`], securePort === 0 ? [] : [`${secureHost}:${securePort} (TLS)`]];
  const credential =
    credentialFile === undefined ? '' : `\nOther users and ZooKeeper clients need the credential in ${credentialFile}`;
  const message = `Coordinator listening on ${places.flat().join(' and ')}, data in ${dataDirectory}${credential}`;
  const { failed } = coordinator;
  const probe = { health: () => toHealth(coordinator.findProblem()), metrics: coordinator.readMetrics };
  return serve(context, { facts, message, failed, probe, stop: () => coordinator.stop(), stopMsMax: STOP_MS_MAX });
}

function toServerOptions({ config, jaas: jaasFile, allowAnonymous, ...place }: RawCoordinator) {
  const { dataDir, port, host, tick, adminPort, metricsPort, memoryLimit: memoryLimitMb } = place;
  const tls = toTlsOptions(place);
  const hasServerOptions = [dataDir, port, host, tick, adminPort, metricsPort, memoryLimitMb, tls].some(
    (option) => option !== undefined,
  );
  if (config !== undefined && hasServerOptions)
    throw usageError(
      '--config cannot be combined with other server options',
      'Set the directory, ports, host, memory limit and certificates in the file.',
    );
  if (config !== undefined) return { configFile: config, jaasFile, allowAnonymous };
  if (dataDir !== undefined)
    return { dataDir, port, host, tickMs: tick, adminPort, metricsPort, memoryLimitMb, tls, jaasFile, allowAnonymous };
  throw usageError('A data directory is required', 'Pass --data-dir DIRECTORY or --config FILE.');
}

function toTlsOptions({ tlsCert: cert, tlsKey: key, tlsCa: ca }: RawCoordinator) {
  if (cert !== undefined && key !== undefined) return { cert, key, ca };
  if (cert === undefined && key === undefined && ca === undefined) return undefined;
  throw usageError('TLS requires a certificate and its private key', 'Pass both --tls-cert and --tls-key.');
}
