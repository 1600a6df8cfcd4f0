/* Generated workflows: the runs of their tasks, by step. */

import type { Call } from '../../history.ts';
import { groupBy } from '../limits/groups.ts';
import { type Run, readHandler, type Task } from '../task.ts';

/** The runs of the tasks of each step and item, oldest first, by a path such as `/b/a#1`. The root is `#`. */
export type StepRuns = ReadonlyMap<string, readonly Run[]>;

export interface Subject {
  readonly root: Task;
  /** The calls about the root. */
  readonly calls: readonly Call[];
  readonly stepRuns: StepRuns;
}

export const startOf = ({ start }: Run | Call) => start.position;
export const endOf = (run: Run) => run.end?.position ?? Number.POSITIVE_INFINITY;
export const hasBegun = ({ status, claims }: Run) => (status?.attempts ?? claims.length) > 0;
/** A cancellation that reaches the worker together with the assignment ends a workflow before it starts. */
export function hasStarted(run: Run): boolean {
  const { outcome, attempts, startedAt, history = [] } = run.status ?? {};
  // A run that is cancelled while it waits after a drain has the start of its attempt only in its history.
  const isUnstarted = (startedAt ?? history[0]?.startedAt) === undefined;
  return hasBegun(run) && !(outcome === 'cancelled' && attempts === 1 && isUnstarted);
}
export const findLatest = (runs: readonly Run[], before: number) => runs.findLast((run) => startOf(run) < before);
export const startsWithin = (from: number, to: number) => (one: Run | Call) => from < startOf(one) && startOf(one) < to;

export function groupStepRuns(root: Task, tasks: ReadonlyMap<string, Task>): StepRuns {
  const findPath = (task: Task): string | undefined => {
    if (task === root) return '';
    const parent = tasks.get(task.spec.parent ?? '');
    const outer = parent && /^workflow:(graph|inner)$/.test(readHandler(parent) ?? '') ? findPath(parent) : undefined;
    return outer === undefined ? undefined : `${outer}/${task.spec.tags?.step}`;
  };
  const groups = groupBy(tasks.values(), (task) => {
    const path = findPath(task);
    return path === undefined ? undefined : `${path}#${task.spec.tags?.item ?? ''}`;
  });
  const sortRuns = (group: readonly Task[]) =>
    group.flatMap(({ runs }) => runs).sort((a, b) => startOf(a) - startOf(b));
  return new Map([...groups].map(([path, group]) => [path, sortRuns(group)]));
}

/** The runs of the root that such a manual retry has begun. */
export function listRetriedRuns({ root, calls }: Subject, isMeant: (retry: Call) => boolean): readonly Run[] {
  const retries = calls.filter(({ method, error }) => method === 'retry' && error !== 'retry_refused');
  return root.runs.filter((run) => {
    const before = retries.filter((call) => startOf(call) < startOf(run));
    const isOpen = ({ end, error }: Call) => error === undefined && (end?.position ?? startOf(run)) >= startOf(run);
    const retry = before.findLast(isOpen) ?? before.at(-1);
    return retry !== undefined && isMeant(retry);
  });
}

/** Whether the run of a workflow has ended without its worker, which then neither awaits its steps nor cleans up. */
export function isForcedOrLost(run: Run, { root, calls }: Subject): boolean {
  const { outcome } = run.status ?? {};
  const from = startOf(findLatest(root.runs, startOf(run) + 1) as Run);
  const isForced = calls.some((call) => call.isForced && !call.error && startsWithin(from, endOf(run))(call));
  return outcome === 'lost' || (isForced && outcome !== 'succeeded');
}
