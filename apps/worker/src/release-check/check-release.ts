import { resolve } from 'node:path';
import { onAbort } from '@reeve/base/signals';
import { type CheckTasksOptions, checkTasks } from '@reeve/execution/release-check';
import type { ReleaseReport, ReleaseSelection, ReplayReport } from '@reeve/execution/release-report';
import { CheckerSupervisor } from './checker-supervisor.ts';
import { type RunReplayOptions, replayInProcess } from './run-replay.ts';

export { withReadSession } from '@reeve/execution/release-check';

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

/** Loads handler modules as a worker does, and runs one task on them from its records. */
export function runReplay(
  options: Omit<RunReplayOptions, 'env'> & { readonly namespace: string },
): Promise<ReplayReport> {
  return replayInProcess({ ...options, env: { ...toHandlerEnv(options.namespace), REEVE_REPLAY: '1' } });
}

/** Handlers do not inherit credentials from a worker either. */
function toHandlerEnv(namespace: string): NodeJS.ProcessEnv {
  const { REEVE_AUTH: _, REEVE_HISTORY_DATABASE: __, ...inherited } = process.env;
  return { ...inherited, REEVE_NAMESPACE: namespace };
}
