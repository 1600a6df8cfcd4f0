/* Generated workflows: which steps run, when, and how often across retries. */

import type { Call, Violation } from '../../history.ts';
import { FAILING_RUNS_MAX, generateGraph } from '../../workloads/graph.ts';
import {
  type Graph,
  type GraphNode,
  isWait,
  listDependencies,
  listUpstream,
  mayFail,
  toUndoName,
} from '../../workloads/graph-shape.ts';
import { groupBy } from '../limits/groups.ts';
import { type Run, readHandler, readPayload, type Task } from '../task.ts';
import { checkApprovals } from './graph-approvals.ts';
import { listItems } from './graph-model.ts';
import { checkOpenUndos, hasOpenUndo, isInDoubt } from './graph-open-undos.ts';
import {
  endOf,
  type Subject as Family,
  groupStepRuns,
  hasStarted,
  isForcedOrLost,
  listRetriedRuns,
  type StepRuns,
  startsWithin,
} from './graph-runs.ts';
import { checkSteps } from './graph-steps.ts';
import { checkUndoSteps, listUndoRuns } from './graph-undos.ts';

/** A step with tasks of its own, or one of its two parts. */
interface Unit {
  readonly name: string;
  /** The enclosing steps, outermost first, and then its own. */
  readonly steps: readonly Place[];
  /** The runs of all its tasks, oldest first. */
  readonly runs: readonly Run[];
  /** The runs of the undo steps of the unit and of the enclosing steps. */
  readonly undos: readonly Run[];
}

interface Place {
  readonly graph: Graph;
  readonly node: GraphNode;
  /** The steps that it depends on, directly or not. */
  readonly upstream: readonly GraphNode[];
}

interface Subject extends Family {
  readonly graph: Graph;
  readonly units: readonly Unit[];
  /** For each run of a task in the family, the run of the root that it belongs to. */
  readonly rootRuns: ReadonlyMap<Run, Run | undefined>;
}

const hasSucceeded = (run: Run | undefined) => run?.status?.outcome === 'succeeded';
const findLatest = ({ runs }: Pick<Unit, 'runs'>, before: number) =>
  runs.findLast(({ start }) => start.position < before);
const wasUndone = ({ undos }: Unit, run: Run | undefined, before: number) =>
  undos.some(({ start }) => run !== undefined && run.start.position < start.position && start.position < before);
/** Whether the workflow can succeed without the unit. Only the model knows when. */
const isConditional = ({ steps }: Unit) =>
  steps.some(({ graph, node, upstream }) =>
    [node, ...upstream].some(
      (one) => one.run === 'unsuccessful' || one.run === 'failed' || one.when || one.failuresMax || mayFail(graph, one),
    ),
  );
const isWithin = ({ steps }: Unit, nodes: readonly GraphNode[]) => steps.some(({ node }) => nodes.includes(node));

/** Returns the generated workflow that the task is, or descends from. */
export function findGraphRoot(task: Task, tasks: ReadonlyMap<string, Task>): Task | undefined {
  const parent = tasks.get(task.spec.parent ?? '');
  if (parent !== undefined) return findGraphRoot(parent, tasks);
  return readHandler(task) === 'workflow:graph' ? task : undefined;
}

export function* checkGraphs(tasks: ReadonlyMap<string, Task>, calls: readonly Call[]): Generator<Violation> {
  for (const [root, family] of groupBy(tasks.values(), (task) => findGraphRoot(task, tasks))) {
    const { shape } = (readPayload(root) as { readonly input: { readonly shape: number } }).input;
    const [graph, stepRuns] = [generateGraph(shape), groupStepRuns(root, tasks)];
    const units = listUnits(graph, { tasks: groupBy(family, toUnitName), stepRuns, enclosing: [] });
    const isStepRetry = ({ method, taskId, error }: Call) =>
      method === 'retry' && !error && taskId !== root.id && family.some(({ id }) => id === taskId);
    const own = calls.filter(({ taskId }) => taskId === root.id);
    const history = { root, stepRuns, calls: own };
    const rootRuns = new Map(
      family.flatMap((task) => task.runs.map((run) => [run, findRootRun(task, run, tasks)] as const)),
    );
    const subject = { ...history, graph, units, rootRuns };
    const findings = [
      ...calls.filter(isStepRetry).map(({ taskId }) => `the step ${taskId} was retried alone`),
      ...units.flatMap((unit) => [...checkRepeats(unit, subject), ...checkOrder(unit, subject)]),
      ...root.runs.flatMap((run) => [...checkEnd(run, subject)]),
      ...checkSteps(graph, history),
      ...checkUndoSteps(graph, history),
      ...checkOpenUndos(graph, history),
      ...checkApprovals(graph, history),
    ];
    for (const finding of findings) yield { rule: 'workflow', taskId: root.id, message: `shape ${shape}: ${finding}` };
  }
}

/**
 * Follows the runs that have submitted each other. The time does not tell: a nested workflow can submit a step after the
 * root's retry was accepted, until the forced cancellation of the earlier run has reached it.
 */
function findRootRun(task: Task, run: Run | undefined, tasks: ReadonlyMap<string, Task>): Run | undefined {
  const parent = tasks.get(task.spec.parent ?? '');
  if (parent === undefined || run === undefined) return run;
  return findRootRun(parent, findLatest(parent, run.start.position), tasks);
}

function toUnitName(task: Task): string | undefined {
  const { node = '', part = task.spec.shard?.index ?? 0 } = readPayload(task);
  return readHandler(task) === 'work' ? `${node.slice(node.indexOf('/') + 1)}#${part}` : undefined;
}

interface Members {
  readonly tasks: ReadonlyMap<string, Task[]>;
  readonly stepRuns: StepRuns;
  readonly enclosing: readonly Place[];
}

function listUnits(graph: Graph, { tasks, stepRuns, enclosing }: Members): readonly Unit[] {
  return graph.nodes.flatMap((node) => {
    const steps = [...enclosing, { graph, node, upstream: listUpstream(graph, node) }];
    if (node.inner !== undefined) return listUnits(node.inner, { tasks, stepRuns, enclosing: steps });
    if (isWait(node)) return [];
    return (node.kind === 'task' ? [0] : [0, 1]).map((part) => {
      const name = `${steps.map((step) => step.node.name).join('/')}#${part}`;
      const runs = (tasks.get(name) ?? []).flatMap((task) => task.runs);
      const undos = listUndoRuns(
        stepRuns,
        steps.map((step) => step.node),
        part,
      );
      return { name, steps, undos, runs: runs.sort((a, b) => a.start.position - b.start.position) };
    });
  });
}

/** Whether a retry has asked for the unit to run again although it had succeeded. */
function wasReset(unit: Unit, subject: Subject, { from, to }: { readonly from: number; readonly to: number }): boolean {
  const names = unit.steps.slice(0, 1).flatMap(({ node, upstream }) => [node, ...upstream].map(({ name }) => name));
  const isMeant = ({ isFresh, fromStep = '' }: Call) => isFresh === true || names.includes(fromStep);
  return listRetriedRuns(subject, isMeant).some(startsWithin(from, to));
}

function* checkRepeats(unit: Unit, subject: Subject): Generator<string> {
  for (const [at, run] of unit.runs.entries()) {
    const previous = unit.runs[at - 1];
    if (previous === undefined) continue;
    const span = { from: previous.start.position, to: run.start.position };
    if (subject.rootRuns.get(previous) === subject.rootRuns.get(run)) yield `${unit.name} ran twice in one run`;
    if (endOf(previous) > span.to) yield `${unit.name} was submitted while its earlier task was unfinished`;
    if (hasSucceeded(previous) && !wasReset(unit, subject, span) && !wasUndone(unit, previous, span.to))
      yield `${unit.name} ran again after it had succeeded`;
  }
}

function* checkOrder(unit: Unit, subject: Subject): Generator<string> {
  const { units } = subject;
  const { runs } = unit;
  for (const { graph, node } of unit.steps) {
    const direct = listDependencies(graph, node);
    for (const other of units.filter((one) => isWithin(one, direct))) {
      const mustSucceed = node.run === 'succeeded' && !isConditional(other);
      const isEarly = ({ start: { position } }: Run) => {
        const needed = findLatest(other, position);
        const isCurrent = hasSucceeded(needed) && !wasUndone(other, needed, position);
        return (needed !== undefined && endOf(needed) > position) || (mustSucceed && !isCurrent);
      };
      if (runs.some(isEarly)) yield `${unit.name} did not wait for ${other.name}`;
    }
  }
}

function* checkEnd(run: Run, subject: Subject): Generator<string> {
  const { root, units, stepRuns } = subject;
  const { outcome, error } = run.status ?? {};
  const [from, to, number] = [run.start.position, endOf(run), root.runs.indexOf(run) + 1];
  const isDuring = ({ start }: Run | Call) => from < start.position && start.position < to;
  if (outcome === undefined) return;
  const next = root.runs[number]?.start.position ?? Number.POSITIVE_INFINITY;
  const ownSteps = [...stepRuns].flatMap(([path, runs]) => (path.lastIndexOf('/') === 0 ? runs : []));
  if (ownSteps.some(startsWithin(to, next))) yield `a step was submitted after run ${number} had ended`;
  // The steps of such a run stop after it. `checkRepeats` and `checkOrder` require the next run to wait for them.
  if (isForcedOrLost(run, subject)) return;
  const started = units.flatMap(({ runs }) => runs.filter(isDuring));
  if (started.some((step) => endOf(step) > to)) yield `run ${number} ended while a step was unfinished`;
  // A step with an open undo inside that cannot resume fails every run until a retry has `force`.
  const blocked = subject.graph.nodes.filter(
    (node) => hasOpenUndo(node, { path: '', position: to }, subject) || isInDoubt(node, to, subject),
  );
  const isBlocked = blocked.length > 0;
  const isCertain = blocked.some(
    (node) => !node.inner || hasOpenUndo(node, { path: '', position: to, isCertain: true }, subject),
  );
  if (isCertain && (outcome === 'succeeded' || (hasStarted(run) && !error?.undoFailed)))
    yield `run ${number} ${outcome} without reporting the open undo in ${blocked[0]?.name}`;
  const hasCause = isBlocked || started.some(({ status }) => status?.outcome === 'lost');
  if (outcome === 'failed' && number > FAILING_RUNS_MAX && !hasCause)
    yield `run ${number} failed without a cause: ${error?.message}`;
  for (const unit of units) {
    const { node } = unit.steps.at(-1) as Place;
    const before = listPredecessors(unit, units);
    const latest = findLatest(unit, to);
    const since = latest?.start.position ?? 0;
    const isStale = (other: Unit) => (findLatest(other, to)?.start.position ?? 0) > since;
    // Only `keep` retains a result behind a step that runs again.
    const isKept = listRetriedRuns(subject, ({ keeps }) => keeps === true).some(startsWithin(since, to));
    const isSuperseded =
      (!isKept && before.some(isStale)) || wasReset(unit, subject, { from: since, to }) || wasUndone(unit, latest, to);
    if (outcome === 'succeeded' && !isConditional(unit) && (isSuperseded || !hasSucceeded(latest)))
      yield `run ${number} succeeded without a current result of ${unit.name}`;
    const guarded = listPredecessors({ ...unit, steps: unit.steps.slice(-1) }, units);
    const isOwed = !isKept && guarded.some((other) => other.runs.some(isDuring) && isStale(other));
    const mayStart = !isWithin(unit, blocked) && !hasUndoFailedAgain(unit, run, subject);
    if (node.run === 'finished' && !node.when && unit.name.endsWith('#0') && isOwed && mayStart)
      yield `run ${number} ended without the clean-up ${unit.name}`;
  }
}

/** Whether this run has retried the undo of the unit's step, and it failed again. The step then cannot run again, even as a clean-up. */
function hasUndoFailedAgain({ steps }: Unit, run: Run, { stepRuns }: Subject): boolean {
  const { node } = steps.at(-1) as Place;
  const path = [...steps.slice(0, -1).map((step) => step.node.name), toUndoName(node.name)].join('/');
  return listItems(node)
    .flatMap((item) => stepRuns.get(`/${path}#${item}`) ?? [])
    .filter(startsWithin(run.start.position, endOf(run)))
    .some((undo) => undo.isRetry && !hasSucceeded(undo));
}

function listPredecessors({ steps }: Unit, units: readonly Unit[]): readonly Unit[] {
  const nodes = steps.flatMap(({ upstream }) => upstream);
  return units.filter((other) => isWithin(other, nodes));
}
