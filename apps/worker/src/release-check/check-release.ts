import { resolve } from 'node:path';
import { onAbort } from '@reeve/base/signals';
import {
  type CheckTasksOptions,
  checkTasks,
  type ReplaySourceOptions,
  readReplaySource,
} from '@reeve/durable/release-check';
import type { ReleaseReport, ReleaseSelection, ReplayReport } from '@reeve/durable/release-check/release-report';
import { CheckerSupervisor } from './checker-supervisor.ts';
import { replayInNode } from './node-replay.ts';
import type { ReplayRequest } from './replay-request.ts';

export { withReadSession } from '@reeve/durable/release-check';

const REPLAY_TIMEOUT_MS = 10_000;

export interface ReleaseCheckOptions extends ReleaseSelection, Pick<CheckTasksOptions, 'client' | 'root' | 'tls'> {
  readonly namespace: string;
}

/** Loads handler modules as a worker does, and replays the unfinished durable tasks of a namespace on them. */
export async function runReleaseCheck(options: ReleaseCheckOptions): Promise<ReleaseReport> {
  const { handlers, replayTimeoutMs: timeoutMs = REPLAY_TIMEOUT_MS, namespace, signal } = options;
  const env = { ...toHandlerEnv(namespace), REEVE_CHECK_RELEASE: '1' };
  const runner = new CheckerSupervisor({ modules: handlers.map((file) => resolve(file)), timeoutMs, env });
  const unsubscribe = signal && onAbort(signal, () => runner.kill());
  try {
    return await checkTasks({ ...options, runner });
  } catch (error) {
    signal?.throwIfAborted();
    throw error;
  } finally {
    await runner.stop();
    unsubscribe?.();
  }
}

export interface RunReplayOptions
  extends ReplaySourceOptions,
    Pick<ReplayRequest, 'handlers' | 'runsSteps' | 'inspect'> {
  readonly namespace: string;
  readonly runtime: 'node' | 'python';
}

/** Loads handler modules as a worker does, and runs one task on them from its records. */
export async function runReplay(options: RunReplayOptions): Promise<ReplayReport> {
  const env = { ...toHandlerEnv(options.namespace), REEVE_REPLAY: '1' };
  const request = { ...options, ...(await readReplaySource(options)), env };
  if (options.runtime === 'node') return replayInNode(request);
  // Loaded here, because it brings the engine into this process.
  return (await import('./python-replay.ts')).replayInPython(request);
}

/** Handlers do not inherit credentials from a worker either. */
function toHandlerEnv(namespace: string): NodeJS.ProcessEnv {
  const { REEVE_AUTH: _, REEVE_HISTORY_DATABASE: __, ...inherited } = process.env;
  return { ...inherited, REEVE_NAMESPACE: namespace };
}
