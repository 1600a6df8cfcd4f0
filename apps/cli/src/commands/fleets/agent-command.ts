import { fileURLToPath } from 'node:url';
import type { Command } from 'commander';
import { usageError } from '../../cli-error.ts';
import { type Context, checkNamespace } from '../../context.ts';
import type { ExitCode } from '../../exit-codes.ts';
import { duration, sessionDuration } from '../../input/duration.ts';
import { parseMemory } from '../../input/memory.ts';
import { port } from '../../input/numbers.ts';
import { optionValue } from '../../input/option-value.ts';
import { addPair, type Pairs } from '../../input/pairs.ts';
import { clientTls } from '../../input/tls-files.ts';
import { createLogger } from '../../logger.ts';
import { interruptible } from '../../processes/interruptible.ts';
import { serve } from '../../processes/serve.ts';
import { reach } from '../../processes/wait-for-coordinator.ts';
import { identityEnvironment, withSettings } from '../../settings.ts';
import { type Act, examples } from '../action.ts';

interface RawAgent {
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

/** What it may take beyond the end of its workers. */
const STOP_MS_MAX = 5_000;

/** `reeve agent`: runs the workers of fleets on this machine. */
export function addAgent(program: Command, act: Act): void {
  const command = program
    .command('agent')
    .summary('run the workers of fleets on this machine')
    .description(
      'Runs the workers that fleets want on this machine, starts them again when they end, and replaces them in a roll. When ' +
        'it stops, its workers go on, and the next agent takes them over.',
    )
    .option('--host <name>', 'what the machine is called (default: its host name)')
    .option('--label <name=value>', 'a label that fleets and tasks can ask for; may be repeated', addPair)
    .option(
      '--memory <amount>',
      'what workers may take together, such as 8G (default: 3/4 of what there is)',
      optionValue(parseMemory),
    )
    .option('--data-dir <directory>', 'where releases and logs are kept', './reeve-agent')
    .option('--listen <address>', 'where it serves releases and logs (default: the address that coordinators see)')
    .option('--port <port>', 'on which port, 0 for a free one', port, 0)
    .option(
      '--stop-workers <duration>',
      'when stopped, have its workers end within so long (default: they go on)',
      duration,
    )
    .option(
      '--finish-once <duration>',
      'with --stop-workers: how long tasks may take to finish that may run only once (default: 1h)',
      duration,
    )
    .option(
      '--session-timeout <duration>',
      'out of touch for so long, and it counts as away (default: 10s)',
      sessionDuration,
    );
  withSettings(command)
    .addHelpText(
      'after',
      examples('reeve agent --label zone=a --memory 8G', 'reeve agent --connect a:2181,b:2181,c:2181'),
    )
    .action((raw: RawAgent, self: Command) => act(self, (context) => agent(context, raw)));
}

async function agent(context: Context, raw: RawAgent): Promise<ExitCode> {
  const { settings, stop } = context;
  if (raw.finishOnce !== undefined && raw.stopWorkers === undefined) {
    throw usageError('--finish-once needs --stop-workers', 'Without it, workers go on when their agent stops.');
  }
  await checkNamespace(context);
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
    env: { ...identityEnvironment(settings), REEVE_LOG_LEVEL: settings.logLevel },
    directory: raw.dataDir,
    listenPort: raw.port,
    ...(raw.stopWorkers !== undefined && { stopWorkersMs: raw.stopWorkers }),
    ...(raw.finishOnce !== undefined && { finishOnceMs: raw.finishOnce }),
    ...(raw.host !== undefined && { host: raw.host }),
    ...(raw.label && { labels: raw.label }),
    ...(raw.memory !== undefined && { memoryMb: raw.memory }),
    ...(raw.listen !== undefined && { listenHost: raw.listen }),
    ...(raw.sessionTimeout !== undefined && { sessionTimeoutMs: raw.sessionTimeout }),
  };
  const running = await interruptible(
    reach(settings, () => runAgent(options)),
    stop,
  );
  const { host, address } = running;
  const workersMsMax = raw.stopWorkers === undefined ? 0 : Math.max(raw.stopWorkers, raw.finishOnce ?? FINISH_ONCE_MS);
  const facts = { host, address, connect, pid: process.pid };
  return serve(context, {
    facts,
    sentence: `agent ${host} runs what fleets want, by ${connect}`,
    stop: () => running.stop(),
    stopMsMax: workersMsMax + STOP_MS_MAX,
  });
}
