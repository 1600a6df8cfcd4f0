/* Generated workflows: when their undo steps run, and in which order. */

import { type Graph, type GraphNode, listUpstream, toUndoName } from '../workloads/graph-shape.ts';
import { listItems } from './graph-model.ts';
import { endOf, findLatest, hasBegun, type StepRuns, type Subject, startOf, startsWithin } from './graph-runs.ts';
import type { Run } from './task.ts';

/** A step that has an undo step, or one of its items. */
interface Pair {
  readonly name: string;
  readonly work: readonly Run[];
  /** Whether only a task with a result is undone. */
  readonly isGuarded: boolean;
  readonly undos: readonly Run[];
  /** The runs of the workflow that the step belongs to. */
  readonly owners: readonly Run[];
  /** The runs of the undo steps of the steps that depend on it. */
  readonly laterUndos: readonly Run[];
  /** Whether its workflow has started the step over between two positions. */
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
  for (const pair of listPairs(graph, subject, { nodes: [], followsCleanUp: false, reruns: [] })) {
    yield* checkUndos(pair);
    yield* checkRepeats(pair);
    yield* checkFailedRuns(pair, subject);
    yield* checkSucceededRuns(pair);
  }
}

function* listPairs(
  graph: Graph,
  subject: Subject,
  outer: { readonly nodes: readonly GraphNode[]; readonly followsCleanUp: boolean; readonly reruns: readonly Run[] },
): Generator<Pair> {
  const { nodes } = graph;
  const { root, calls, stepRuns } = subject;
  const path = toPath(outer.nodes);
  const read = (name: string, item = '') => stepRuns.get(`${path}/${name}#${item}`) ?? [];
  const listRestarts = (isMeant: (fromStep: string) => boolean) =>
    root.runs.filter((run) => {
      const call = calls.findLast((one) => one.method === 'retry' && startOf(one) < startOf(run));
      return call?.isFresh === true || (call?.fromStep !== undefined && isMeant(call.fromStep));
    });
  const restarts = listRestarts(() => true);
  for (const node of nodes) {
    const upstream = listUpstream(graph, node);
    const reruns = [
      ...outer.reruns,
      ...upstream.flatMap((other) => (other.undo ? [] : listItems(other).flatMap((item) => read(other.name, item)))),
    ];
    const followsCleanUp = outer.followsCleanUp || [node, ...upstream].some(({ run }) => run !== 'succeeded');
    if (node.inner) yield* listPairs(node.inner, subject, { nodes: [...outer.nodes, node], followsCleanUp, reruns });
    const later = nodes.filter((other) => listUpstream(graph, other).includes(node));
    // A clean-up, and every step after it, may start over in any run.
    const resets = [...(followsCleanUp ? root.runs : restarts), ...reruns, ...listUndoRuns(stepRuns, outer.nodes, 0)];
    const passes = listRestarts((fromStep) => fromStep === node.name);
    for (const item of node.undo ? listItems(node) : []) {
      yield {
        name: `${path}/${node.name}#${item}`,
        work: read(node.name, item),
        isGuarded: node.isGuarded === true,
        undos: read(toUndoName(node.name), item),
        owners: stepRuns.get(`${path}#`) ?? [],
        laterUndos: later.flatMap((other) => listItems(other).flatMap((one) => read(toUndoName(other.name), one))),
        wasReset: (from, to) => resets.some(startsWithin(from, to)),
        wasPassed: path === '' ? (from, to) => passes.some(startsWithin(from, to)) : undefined,
      };
    }
  }
}

function* checkUndos({ name, work, undos, owners, laterUndos }: Pair): Generator<string> {
  // The retry of a task only completes an undo that has failed.
  for (const undo of undos.filter(({ isRetry }) => !isRetry)) {
    const undone = findLatest(work.filter(hasBegun), startOf(undo));
    const owner = findLatest(owners, startOf(undo)) as Run;
    if (undone === undefined) yield `${name} was undone although it never began`;
    else if (endOf(undone) > startOf(undo)) yield `${name} was undone before it had finished`;
    else if (undos.filter(hasBegun).some(startsWithin(startOf(undone), startOf(undo))))
      yield `${name} was undone twice`;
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
  { name, isGuarded, work, undos, owners, wasReset }: Pair,
  { root, calls }: Subject,
): Generator<string> {
  for (const owner of owners.filter(hasBegun)) {
    const { outcome } = owner.status ?? {};
    const from = startOf(findLatest(root.runs, startOf(owner) + 1) as Run);
    const isForced = calls.some((call) => call.isForced && startsWithin(from, endOf(owner))(call));
    const done = findLatest(work.filter(hasBegun), endOf(owner));
    if ((outcome !== 'failed' && outcome !== 'cancelled') || isForced || done === undefined) continue;
    if (isGuarded && done.status?.outcome !== 'succeeded') continue;
    const undo = undos.findLast(startsWithin(startOf(done), endOf(owner)));
    if (undo === undefined && !wasReset(startOf(done), endOf(owner)))
      yield `${name} was not undone in a ${outcome} run`;
    if (undo !== undefined && startOf(undo) > startOf(owner) && endOf(undo) > endOf(owner))
      yield `a run ended while the undo of ${name} was unfinished`;
  }
}
