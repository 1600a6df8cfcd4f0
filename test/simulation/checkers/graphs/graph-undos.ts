/* Generated workflows: when their undo steps run, and in which order. */

import { type Graph, type GraphNode, listUpstream, mayFail, toUndoName } from '../../workloads/graph-shape.ts';
import type { Run } from '../task.ts';
import { listItems } from './graph-model.ts';
import {
  endOf,
  findLatest,
  hasBegun,
  listRetriedRuns,
  type StepRuns,
  type Subject,
  startOf,
  startsWithin,
} from './graph-runs.ts';

/** A step that has an undo step, or one of its items. */
interface Pair {
  readonly name: string;
  readonly work: readonly Run[];
  /** Whether a task without a result may need no undo: by a condition, or because it has left nothing in place. */
  readonly mayBeSpared: boolean;
  /** Whether the workflow continues past its failure, which it then has to undo first. */
  readonly isOptional: boolean;
  readonly undos: readonly Run[];
  /** The runs of the workflow that the step belongs to. */
  readonly owners: readonly Run[];
  /** The runs of the undo steps of the steps that depend on it. */
  readonly laterUndos: readonly Run[];
  /** Whether a retry with `force`, or the undo of its workflow, has started the step over between two positions. */
  readonly wasReset: (from: number, to: number) => boolean;
  /** Whether an operator has given up its undos between two positions. Undefined in a nested workflow. */
  readonly wasPassed: ((from: number, to: number) => boolean) | undefined;
}

const toPath = (nodes: readonly GraphNode[]) => nodes.map(({ name }) => `/${name}`).join('');

/** Lists the runs that have begun to undo a part of the last of these nested steps. */
export function listUndoRuns(stepRuns: StepRuns, nodes: readonly GraphNode[], part: number): readonly Run[] {
  return nodes.flatMap(({ kind }, depth) => {
    const name = `${toUndoName(toPath(nodes.slice(0, depth + 1)))}#${kind === 'each' ? part : ''}`;
    return (stepRuns.get(name) ?? []).filter(hasBegun);
  });
}

export function* checkUndoSteps(graph: Graph, subject: Subject): Generator<string> {
  for (const pair of listPairs(graph, subject, [])) {
    yield* checkUndos(pair);
    yield* checkRepeats(pair);
    yield* checkFailedRuns(pair, subject);
    yield* checkSucceededRuns(pair);
  }
}

/** @param outer the enclosing steps */
function* listPairs(graph: Graph, subject: Subject, outer: readonly GraphNode[]): Generator<Pair> {
  const { nodes } = graph;
  const { stepRuns } = subject;
  const path = toPath(outer);
  const read = (name: string, item = '') => stepRuns.get(`${path}/${name}#${item}`) ?? [];
  const passes = listRetriedRuns(subject, ({ givesUpUndos }) => givesUpUndos === true);
  const resets = [...passes, ...listUndoRuns(stepRuns, outer, 0)];
  for (const node of nodes) {
    if (node.inner) yield* listPairs(node.inner, subject, [...outer, node]);
    const later = nodes.filter((other) => listUpstream(graph, other).includes(node));
    for (const item of node.undo ? listItems(node) : []) {
      yield {
        name: `${path}/${node.name}#${item}`,
        work: read(node.name, item),
        mayBeSpared: node.isGuarded === true || (node.kind !== 'task' && node.kind !== 'each'),
        isOptional: mayFail(graph, node) || node.failuresMax !== undefined,
        undos: read(toUndoName(node.name), item),
        owners: stepRuns.get(`${path}#`) ?? [],
        laterUndos: later.flatMap((other) => listItems(other).flatMap((one) => read(toUndoName(other.name), one))),
        wasReset: (from, to) => resets.some(startsWithin(from, to)),
        wasPassed: path === '' ? (from, to) => passes.some(startsWithin(from, to)) : undefined,
      };
    }
  }
}

function* checkUndos({ name, isOptional, work, undos, owners, laterUndos }: Pair): Generator<string> {
  // The retry of a task only completes an undo that has failed.
  for (const undo of undos.filter(({ isRetry }) => !isRetry)) {
    const undone = findLatest(work.filter(hasBegun), startOf(undo));
    const owner = findLatest(owners, startOf(undo)) as Run;
    if (undone === undefined) yield `${name} was undone although it never began`;
    else if (endOf(undone) > startOf(undo)) yield `${name} was undone before it had finished`;
    else if (undos.filter(hasBegun).some(startsWithin(startOf(undone), startOf(undo))))
      yield `${name} was undone twice`;
    if (isOptional && undone?.status?.outcome !== 'succeeded') continue;
    if (owner.status?.outcome === 'succeeded') yield `${name} was undone in a run that succeeded`;
    if (laterUndos.filter(startsWithin(startOf(owner), endOf(owner))).some((later) => endOf(later) > startOf(undo)))
      yield `${name} was undone before a later step`;
  }
}

function* checkRepeats({ name, work, undos, wasReset }: Pair): Generator<string> {
  for (const run of work) {
    const undo = findLatest(undos.filter(hasBegun), startOf(run));
    if (undo === undefined || findLatest(work, startOf(undo)) !== findLatest(work, startOf(run))) continue;
    if (run.isRetry) yield `${name} resumed its task after it was undone`;
    const isComplete = undo.status?.outcome === 'succeeded' && endOf(undo) < startOf(run);
    if (!isComplete && !wasReset(startOf(undo), startOf(run))) yield `${name} ran again before its undo had succeeded`;
  }
}

function* checkSucceededRuns({ name, undos, owners, wasPassed }: Pair): Generator<string> {
  for (const owner of owners.filter(({ status }) => status?.outcome === 'succeeded')) {
    const undo = findLatest(undos.filter(hasBegun), endOf(owner));
    if (
      undo !== undefined &&
      undo.status?.outcome !== 'succeeded' &&
      wasPassed?.(startOf(undo), endOf(owner)) === false
    )
      yield `a run succeeded although the undo of ${name} had not`;
  }
}

function* checkFailedRuns(
  { name, mayBeSpared, work, undos, owners, wasReset }: Pair,
  { root, calls }: Subject,
): Generator<string> {
  for (const owner of owners.filter(hasBegun)) {
    const { outcome } = owner.status ?? {};
    const from = startOf(findLatest(root.runs, startOf(owner) + 1) as Run);
    const isForced = calls.some((call) => call.isForced && startsWithin(from, endOf(owner))(call));
    const done = findLatest(work.filter(hasBegun), endOf(owner));
    if ((outcome !== 'failed' && outcome !== 'cancelled') || isForced || done === undefined) continue;
    if (mayBeSpared && done.status?.outcome !== 'succeeded') continue;
    const undo = undos.findLast(startsWithin(startOf(done), endOf(owner)));
    if (undo === undefined && !wasReset(startOf(done), endOf(owner)))
      yield `${name} was not undone in a ${outcome} run`;
    if (undo !== undefined && startOf(undo) > startOf(owner) && endOf(undo) > endOf(owner))
      yield `a run ended while the undo of ${name} was unfinished`;
  }
}
