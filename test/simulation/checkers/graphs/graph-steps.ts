/* Generated workflows: compares the steps that ran, their payloads, and what `workflows.get()` showed with the model. */

import { isDeepStrictEqual } from 'node:util';
import type { Call } from '../../history.ts';
import { type Graph, type GraphNode, isWait, listDependencies, toUndoName } from '../../workloads/graph-shape.ts';
import type { Run } from '../task.ts';
import { type Frame, GraphModel, isDue, isSkipped, listItems, type StepState, type World } from './graph-model.ts';
import { endOf, findLatest, hasStarted, isForcedOrLost, type Subject, startOf, startsWithin } from './graph-runs.ts';

interface Context extends Subject {
  readonly model: GraphModel;
  /** The nested steps that lead to the workflow. */
  readonly steps: readonly GraphNode[];
}

type Shown = NonNullable<Call['steps']>[number];

const describe = (worlds: readonly World[]) =>
  worlds.map((world) => [...world].map(([name, { is }]) => `${name} ${is}`).join(', ')).join('; or ');

export function* checkSteps(graph: Graph, subject: Subject): Generator<string> {
  const context = { ...subject, model: new GraphModel(graph, subject), steps: [] };
  yield* checkWorkflow(graph, context);
  for (const call of subject.calls) if (call.steps !== undefined) yield* checkReport(call, context);
}

function* checkWorkflow({ nodes }: Graph, context: Context): Generator<string> {
  const { steps, stepRuns } = context;
  const path = steps.map(({ name }) => `/${name}`).join('');
  for (const node of nodes) {
    for (const item of listItems(node))
      for (const run of stepRuns.get(`${path}/${node.name}#${item}`) ?? [])
        yield* checkStart({ node, item, run }, context);
    if (node.inner !== undefined) yield* checkWorkflow(node.inner, { ...context, steps: [...steps, node] });
  }
  for (const run of stepRuns.get(`${path}#`) ?? []) if (run.end !== undefined) yield* checkEnd(run, context);
}

interface Start {
  readonly node: GraphNode;
  readonly item: string;
  readonly run: Run;
}

function* checkStart({ node, item, run }: Start, { model, steps }: Context): Generator<string> {
  const frame = model.findFrame(steps, startOf(run));
  const name = `${frame.path}/${node.name}#${item}`;
  const all = model.listWorlds(frame);
  const worlds = all.filter((world) => isDue(world.get(node.name) as StepState));
  if (worlds.length === 0) return yield `${name} started out of turn: ${describe(all)}`;
  const previous = model.listRuns(frame, node.name, item).at(-1);
  if (previous !== undefined && model.isKept(frame, node, { run: previous, item }))
    yield `${name} ran again, although it had ${previous.status?.outcome} for good`;
  const { work } = run.specs[0]?.spec ?? {};
  const { saw } = (work?.kind === 'handler' ? work.payload : {}) as { readonly saw?: unknown };
  const expected = worlds.map((world) =>
    node.reads?.map(({ from }) => from.map((other) => world.get(other)?.result).find(Boolean) ?? null),
  );
  if (!expected.some((values) => isDeepStrictEqual(values, saw)))
    yield `${name} got ${JSON.stringify(saw)} instead of the results ${JSON.stringify(expected[0])}`;
}

function* checkEnd(run: Run, context: Context): Generator<string> {
  const { model, steps } = context;
  if (isForcedOrLost(run, context) || !hasStarted(run)) return;
  const frame = model.findFrame(steps, endOf(run));
  const worlds = model.listWorlds(frame);
  const { outcome } = run.status ?? {};
  const graph = mayBeStoppedFromOutside(run, frame, context)
    ? { ...frame.graph, onFailure: 'stop' as const }
    : frame.graph;
  if (!worlds.some((world) => canEnd({ ...frame, graph }, world, readEnd(run, frame, model))))
    yield `a run of ${frame.path || 'the workflow'} ${outcome} with these steps: ${describe(worlds)}`;
}

/** The failure of a step outside stops a nested workflow, whatever its own `onFailure` says. */
function mayBeStoppedFromOutside(run: Run, { path }: Frame, { root, stepRuns }: Context): boolean {
  const from = startOf(findLatest(root.runs, startOf(run) + 1) as Run);
  const hasFailed = (one: Run) => from < endOf(one) && endOf(one) < endOf(run) && one.status?.outcome !== 'succeeded';
  const isOutside = (key: string) => !key.startsWith(`${path}/`) && !key.startsWith(`${path}#`);
  return [...stepRuns].some(([key, runs]) => isOutside(key) && runs.some(hasFailed));
}

/** A run that cannot complete an earlier undo stops its steps, as a cancellation does. */
function readEnd(run: Run, frame: Frame, model: GraphModel): string | undefined {
  const isStopped = frame.graph.nodes
    .flatMap((node) => listItems(node).flatMap((item) => model.listRuns(frame, toUndoName(node.name), item)))
    .some((undo) => undo.isRetry && startOf(undo) > startOf(run) && undo.status?.outcome !== 'succeeded');
  const hasResumed = ({ name }: GraphNode) =>
    model.listRuns(frame, name, '').some((one) => startOf(one) > startOf(run));
  const isBlocked = frame.graph.nodes.some((node) => model.owesUndo(frame, node) && !hasResumed(node));
  return (isStopped || isBlocked) && run.status?.outcome === 'failed' ? 'cancelled' : run.status?.outcome;
}

function canEnd({ graph }: Frame, world: World, outcome: string | undefined): boolean {
  const select = (...states: readonly StepState['is'][]) =>
    graph.nodes.filter(({ name }) => states.includes((world.get(name) as StepState).is));
  if (select('open', 'running').length > 0 || select('stopped').some(({ run }) => run !== 'succeeded')) return false;
  if (outcome === 'cancelled') return true;
  if (outcome === 'succeeded') return select('failed', 'stopped').length === 0;
  return select('failed').length > 0 && (graph.onFailure !== 'continue' || select('stopped').length === 0);
}

function* checkReport(call: Call, context: Context): Generator<string> {
  const { root, model, calls } = context;
  const [from, to] = [startOf(call), call.end?.position ?? 0];
  const run = root.runs.findLast((one) => startOf(one) < to) as Run;
  if (startOf(run) > from) return;
  const shown = new Map(call.steps?.map((step) => [step.name, step]));
  const text = call.steps?.map(({ name, state, why, kept }) => `${name} ${kept ? 'kept' : (why ?? state)}`).join(', ');
  if (endOf(run) > from) {
    // Such a call may have seen the end, after which the steps have no final states.
    if (endOf(run) < to && isForcedOrLost(run, context)) return;
    const frames = [from, Math.min(to, endOf(run))].map((position) => model.findFrame([], position));
    for (const problem of checkProgress(shown, frames, context)) yield `get() showed ${problem}, in: ${text}`;
    return;
  }
  const isFresh = calls.findLast((one) => one.method === 'retry' && !one.error && startOf(one) < startOf(run))?.isFresh;
  if (isFresh && !hasStarted(run) && call.steps?.some(({ state }) => state === 'succeeded' || state === 'failed'))
    yield `get() showed ${text} after a fresh retry that never started`;
  // The steps of such a run have no final states.
  if (isForcedOrLost(run, context) || !hasStarted(run)) return;
  if (calls.some((other) => other.method === 'delete' && startsWithin(endOf(run), to)(other))) return;
  if ([...context.stepRuns.values()].flat().some(startsWithin(endOf(run), to))) return;
  const frame = model.findFrame([], endOf(run));
  const worlds = model.listWorlds(frame).filter((world) => canEnd(frame, world, readEnd(run, frame, model)));
  const isShown = (world: World) => [...world].every(([name, state]) => matches(shown.get(name), state));
  if (worlds.length > 0 && !worlds.some(isShown))
    yield `get() showed ${text} after a run that ${run.status?.outcome} with ${describe(worlds)}`;
}

function matches(shown: Shown | undefined, expected: StepState): boolean {
  const { is, isBeingUndone } = expected;
  if (isBeingUndone) return shown?.state === 'failed';
  if (!isSkipped(expected)) return shown?.state === (is === 'allowed' ? 'failed' : is) && !shown.kept;
  // A skipped step shows the success of an earlier run whose work is still in place.
  if (shown?.kept) return shown.state === 'succeeded';
  const reasons = { stopped: ['stopped'], blocked: ['upstream_failed'] }[is as string];
  return (reasons ?? ['condition', 'not_needed', 'upstream_skipped']).includes(shown?.why ?? '');
}

/** During a run, a step that is shown as finished has that outcome, and a step before one that has begun is finished. */
function* checkProgress(
  shown: ReadonlyMap<string, Shown>,
  frames: readonly Frame[],
  context: Context,
): Generator<string> {
  const { model, root } = context;
  const [first] = frames as [Frame];
  const worlds = frames.flatMap((frame) => model.listWorlds(frame));
  const since = Math.max(...root.runs.map(startOf).filter((start) => start < first.position));
  const hasStarted = (node: GraphNode) =>
    listItems(node).some((item) => model.listRuns(first, node.name, item).some((run) => startOf(run) > since));
  for (const node of first.graph.nodes) {
    const step = shown.get(node.name);
    const isFinished = step !== undefined && ['succeeded', 'failed', 'skipped'].includes(step.state);
    if (isFinished && !worlds.some((world) => matches(step, world.get(node.name) as StepState)))
      yield `${node.name} as ${step.state} too early or wrongly (${describe(worlds.slice(-1))})`;
    const isPassed = (other: GraphNode) =>
      !isWait(other) && listDependencies(first.graph, other).includes(node) && hasStarted(other);
    if (!isFinished && first.graph.nodes.some(isPassed)) yield `${node.name} as ${step?.state} behind a later step`;
  }
}
