import type { TaskStatus } from '@reeve/sdk';
import type { Commit, Violation } from '../history.ts';

/** No record reports a worker as lost that stopped gracefully and could reach the coordinators. */
export function* checkStops(commits: readonly Commit[], stoppedWorkers: ReadonlySet<string>): Generator<Violation> {
  const reported = new Set<string>();
  for (const { path, data } of commits.flatMap(({ changes }) => changes)) {
    const [, , folder, , taskId] = path.split('/');
    if ((folder !== 'statuses' && folder !== 'retries') || taskId === undefined || reported.has(taskId)) continue;
    const { history = [], error, workerId } = (data ?? {}) as Partial<TaskStatus>;
    const lost = [...history, { code: error?.code, workerId }].find(
      (attempt) => attempt.code === 'worker_lost' && stoppedWorkers.has(attempt.workerId ?? ''),
    );
    if (lost === undefined) continue;
    reported.add(taskId);
    yield { rule: 'graceful-stop', taskId, message: `${lost.workerId} stopped gracefully, but is reported as lost` };
  }
}
