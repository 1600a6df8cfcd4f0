import { groupTasks, type TaskIndex } from '@reeve/task-index';

const PERIOD_MS = 3_600_000;
/** Fewer failures say little about a release. */
const FAILURES_MIN = 3;
/** These ends of an attempt are not the fault of its code. */
const EXCUSED_CODES: ReadonlySet<string | undefined> = new Set([undefined, 'deferred', 'worker_stopped']);

interface Outcomes {
  readonly failed: number;
  readonly succeeded: number;
}

/** By the name of the worker, which is its id without the session. */
export type WorkerOutcomes = ReadonlyMap<string, Outcomes>;

/** Counts the tasks that finished in the last hour. A task that waits for a retry counts as failed. */
export function countWorkerOutcomes({ rows }: TaskIndex, now: number): WorkerOutcomes {
  const finished = groupTasks(rows, { state: ['succeeded', 'failed', 'lost'], finishedSince: now - PERIOD_MS }, [
    'worker',
    'state',
  ]);
  const retrying = groupTasks(rows, { phase: { among: ['retrying'], at: now } }, ['worker', 'cause']);
  const groups = [...finished.groups, ...retrying.groups.filter(({ error }) => !EXCUSED_CODES.has(error?.code))];
  const byName = new Map<string, Outcomes>();
  for (const { worker = '', state, tasks } of groups) {
    const name = worker.slice(0, worker.lastIndexOf('-'));
    const { failed = 0, succeeded = 0 } = byName.get(name) ?? {};
    byName.set(
      name,
      state === 'succeeded' ? { failed, succeeded: succeeded + tasks } : { failed: failed + tasks, succeeded },
    );
  }
  return byName;
}

/** Returns the totals of these workers if most of their tasks fail. */
export function findFailing(outcomes: WorkerOutcomes, names: readonly string[]): Outcomes | undefined {
  const sum = (field: keyof Outcomes) => names.reduce((total, name) => total + (outcomes.get(name)?.[field] ?? 0), 0);
  const [failed, succeeded] = [sum('failed'), sum('succeeded')];
  return failed >= FAILURES_MIN && failed > succeeded ? { failed, succeeded } : undefined;
}
