/*
 * Generated workflows: no retry silently repeats work whose undo has failed or never ran. Only the runs of the tasks count
 * here, and not what their errors say.
 */

import { type Graph, type GraphNode, toUndoName } from '../../workloads/graph-shape.ts';
import type { Run } from '../task.ts';
import {
  endOf,
  findLatest,
  hasBegun,
  hasStarted,
  isForcedOrLost,
  listRetriedRuns,
  type Subject,
  startOf,
  startsWithin,
} from './graph-runs.ts';

/** A step that has an undo step, or one of its items. */
interface Undoable {
  readonly key: string;
  readonly node: GraphNode;
  readonly work: readonly Run[];
  readonly undos: readonly Run[];
  /** The runs of the workflow that the step belongs to. */
  readonly owners: readonly Run[];
}

const hasSucceeded = ({ status }: Run) => status?.outcome === 'succeeded';

/** Whether an attempt of the run has ended without its handler's own error, so that its effect is in doubt. */
export function wasInterrupted(run: Run): boolean {
  const ends = [...(run.status?.history ?? []), ...(hasSucceeded(run) ? [] : [run.status?.error])];
  return hasBegun(run) && ends.some((end) => end?.code !== 'handler_failed');
}

/** Lists them at any depth. @param path the names of the enclosing steps, such as `/b/a` */
function listUndoables({ nodes }: Graph, path: string, subject: Subject): readonly Undoable[] {
  const read = (key: string) => subject.stepRuns.get(key) ?? [];
  return nodes.flatMap((node) => {
    const { name, kind, undo, inner } = node;
    return [
      ...(undo === undefined ? [] : kind === 'each' ? ['0', '1'] : ['']).map((item) => ({
        key: `${path}/${name}#${item}`,
        node,
        work: read(`${path}/${name}#${item}`),
        undos: read(`${path}/${toUndoName(name)}#${item}`),
        owners: read(`${path}#`),
      })),
      ...(inner ? listUndoables(inner, `${path}/${name}`, subject) : []),
    ];
  });
}

/** Whether the undo of this run was due by a position, and had not succeeded. The success of its workflow calls it off. */
function isOpen({ node, undos, owners }: Undoable, run: Run, position: number): boolean {
  if (node.isGuarded && !hasSucceeded(run) && !run.isRetry && !wasInterrupted(run)) return false;
  const endsWithin = (one: Run) => startOf(run) < endOf(one) && endOf(one) < position;
  const ended = owners.filter((owner) => endsWithin(owner) || owner === findLatest(owners, startOf(run)));
  const isDue = ended.some((owner) => endOf(owner) < position) && !ended.some(hasSucceeded);
  return isDue && !undos.some((undo) => hasSucceeded(undo) && startOf(undo) > startOf(run) && endsWithin(undo));
}

/** Any other task than a plain one may have failed with nothing in place. */
function hasLeftWork({ node: { kind } }: Undoable, run: Run): boolean {
  return hasSucceeded(run) || ((kind === 'task' || kind === 'each') && hasBegun(run));
}

/** Whether a nested step has work inside whose undo is open at a position. A retry may then refuse to start the step over. */
export function hasOpenUndo(
  { name, inner }: GraphNode,
  { path, position, isCertain }: { readonly path: string; readonly position: number; readonly isCertain?: boolean },
  subject: Subject,
): boolean {
  if (inner === undefined) return false;
  const { stepRuns } = subject;
  const passes = listRetriedRuns(subject, ({ givesUpUndos }) => givesUpUndos === true);
  const outermost = `${path}/${name}`.split('/')[1];
  return listUndoables(inner, `${path}/${name}`, subject).some((undoable) => {
    // A retry resets the count of attempts.
    const mayHaveBegun = undoable.work.filter((one) => hasBegun(one) || one.isRetry);
    const run = findLatest(mayHaveBegun, position);
    if (run === undefined || !isOpen(undoable, run, position)) return false;
    if (isCertain && !hasLeftWork(undoable, run)) return false;
    const whole = findLatest(stepRuns.get(`/${outermost}#`) ?? [], startOf(run)) as Run;
    return !passes.some(startsWithin(startOf(whole), position));
  });
}

/**
 * Whether the condition of an undo step has met a task without a result that may have had its effect. Every run then fails,
 * until a retry has `force`. Only the steps of the outermost workflow have such conditions.
 */
export function isInDoubt(node: GraphNode, position: number, subject: Subject): boolean {
  const { root, stepRuns } = subject;
  const run = node.isGuarded ? findLatest(stepRuns.get(`/${node.name}#`) ?? [], position) : undefined;
  if (run === undefined || hasSucceeded(run) || run.isRetry || !wasInterrupted(run)) return false;
  if (listRetriedRuns(subject, ({ givesUpUndos }) => givesUpUndos === true).some(startsWithin(startOf(run), position)))
    return false;
  return root.runs.some(
    (one) => endOf(run) < endOf(one) && endOf(one) <= position && hasStarted(one) && !isForcedOrLost(one, subject),
  );
}

/** Such work gets a new task only after a retry with `force`. */
export function* checkOpenUndos(graph: Graph, subject: Subject): Generator<string> {
  const retries = subject.calls.filter(({ method, error }) => method === 'retry' && error === undefined);
  for (const undoable of listUndoables(graph, '', subject)) {
    const { key } = undoable;
    const work = undoable.work.filter(hasBegun);
    for (const [at, run] of work.entries()) {
      const previous = work[at - 1];
      if (previous === undefined || run.isRetry || !isOpen(undoable, previous, startOf(run))) continue;
      if (!hasLeftWork(undoable, previous)) continue;
      // A nested workflow can submit a step after the retry, before the forced cancellation has reached it.
      const calls = retries.filter(startsWithin(startOf(previous), startOf(run)));
      if (calls.length > 0 && !calls.some(({ givesUpUndos }) => givesUpUndos))
        yield `${key} ran again without force, although its undo had failed or never ran`;
    }
  }
}
