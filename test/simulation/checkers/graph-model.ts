/* A reference model of docs/reference/workflows.md: the states that the steps of a workflow may have, given what has run. */

import type { Call } from '../history.ts';
import {
  findFallback,
  type Graph,
  type GraphNode,
  isWait,
  listDependencies,
  listUpstream,
  mayFail,
  type Test,
  toUndoName,
} from '../workloads/graph-shape.ts';
import { hasOpenUndo, isInDoubt, mayNeedUndo } from './graph-open-undos.ts';
import { endOf, hasBegun, isForcedOrLost, isRetriedById, type Subject, startOf, startsWithin } from './graph-runs.ts';
import type { Run } from './task.ts';

export interface StepState {
  /** `allowed` is a failure after which the workflow continues. `blocked` follows a failure, and `untaken` a decision. */
  readonly is: 'open' | 'running' | 'succeeded' | 'failed' | 'allowed' | 'stopped' | 'blocked' | 'untaken' | 'unneeded';
  readonly hasBegun?: boolean;
  readonly result?: unknown;
  /** Its tasks from before this position are outdated. */
  readonly since: number;
  /** So are the tasks of the steps after it from before this one. */
  readonly passes: number;
  /** And those of the clean-up steps after it from before this one. */
  readonly changes: number;
  /** For a skipped step: whether it has succeeded in an earlier run, and that work is still in place. */
  readonly stands?: Answer;
}

/** `maybe` if it depends on a wait, which leaves no task, or on how far a run has come. */
type Answer = 'yes' | 'maybe' | 'no';

/** One way in which the steps may stand. There are several, because a wait leaves no task and a halt may come at any time. */
export type World = ReadonlyMap<string, StepState>;

/** A workflow at one position of the history. */
export interface Frame {
  readonly graph: Graph;
  /** The names of the enclosing steps, such as `/b/a`. */
  readonly path: string;
  readonly position: number;
  /** A retry must not reuse a task from before `since`, and may repeat one from before `repeatsBefore`. */
  readonly since: number;
  readonly repeatsBefore: number;
}

const hasSucceeded = (run: Run | undefined) => run?.status?.outcome === 'succeeded';
const isUnsuccessful = ({ is }: StepState) => ['failed', 'allowed', 'stopped', 'blocked'].includes(is);
export const isSkipped = ({ is }: StepState) => ['stopped', 'blocked', 'untaken', 'unneeded'].includes(is);
export const isDue = ({ is }: StepState) => !['open', 'blocked', 'untaken', 'unneeded'].includes(is);
export const listItems = ({ kind }: GraphNode) => (kind === 'each' ? ['0', '1'] : ['']);

export class GraphModel {
  readonly #subject: Subject;
  readonly #graph: Graph;

  constructor(graph: Graph, subject: Subject) {
    this.#graph = graph;
    this.#subject = subject;
  }

  /** @param steps the nested steps that lead to the workflow, outermost first */
  findFrame(steps: readonly GraphNode[], position: number): Frame {
    const fresh = this.#findRestart(position, ({ isFresh }) => isFresh === true);
    let frame: Frame = { graph: this.#graph, path: '', position, since: fresh, repeatsBefore: fresh };
    for (const node of steps) {
      const worlds = this.listWorlds(frame);
      const undone = this.#findUndo(frame, node, '');
      frame = {
        ...{ graph: node.inner as Graph, path: `${frame.path}/${node.name}`, position },
        since: Math.max(undone, Math.min(...worlds.map((world) => world.get(node.name)?.since ?? 0))),
        repeatsBefore: Math.max(undone, ...worlds.map((world) => this.findRepeatsBefore(frame, node, world))),
      };
    }
    return frame;
  }

  listWorlds(frame: Frame): readonly World[] {
    let worlds: readonly World[] = [new Map()];
    for (const node of frame.graph.nodes)
      worlds = worlds.flatMap((world) =>
        this.#listStates(frame, node, world).map((state) => new Map(world).set(node.name, state)),
      );
    return worlds;
  }

  /** The runs of the tasks of a step or item that began before the frame. */
  listRuns({ path, position }: Frame, name: string, item: string): readonly Run[] {
    return (this.#subject.stepRuns.get(`${path}/${name}#${item}`) ?? []).filter((run) => startOf(run) < position);
  }

  /**
   * A step that has succeeded runs again only if the caller has named it or a step before it, or if it is or follows a
   * clean-up. That is needed again after any step before it that has run again, or that this run has stopped.
   */
  findRepeatsBefore(frame: Frame, node: GraphNode, world: World): number {
    const upstream = listUpstream(frame.graph, node);
    const isCleanedUp = (other: GraphNode) =>
      isWait(other) || other.option === 'refused' || world.get(other.name)?.is === 'stopped';
    const isNeededAgain = [node, ...upstream].some(
      (other) => other.run !== 'succeeded' && listUpstream(frame.graph, other).some(isCleanedUp),
    );
    const guarded = [node, ...upstream].flatMap((other) =>
      other.run === 'succeeded' ? [] : listUpstream(frame.graph, other),
    );
    const repeats = (other: GraphNode) => (run: Run) =>
      other.run !== 'succeeded' || guarded.includes(other) || isRetriedById(run, this.#subject);
    const names = frame.path === '' ? [node, ...upstream].map(({ name }) => name) : [];
    return Math.max(
      frame.repeatsBefore,
      isNeededAgain ? this.#findOwnerStart(frame) : 0,
      this.#findRestart(frame.position, ({ fromStep = '' }) => names.includes(fromStep)),
      ...upstream.flatMap((other) => this.#listStepRuns(frame, other).filter(repeats(other)).map(startOf)),
    );
  }

  /** Whether a retry has to keep the outcome of this run of a step or item. */
  isKept(frame: Frame, node: GraphNode, { run, world }: { readonly run: Run; readonly world: World }): boolean {
    if (startOf(run) < this.findRepeatsBefore(frame, node, world)) return false;
    if (this.#isReplaced(frame, node) === 'yes') return true;
    if (listItems(node).some((item) => startOf(run) < this.#findUndo(frame, node, item))) return false;
    return run.status?.outcome === 'succeeded' || this.#isSettled(frame, node);
  }

  /** Whether a signal step has been answered since a position, and since the undo of each step before it that runs again. */
  #isApproved(frame: Frame, node: GraphNode, since: number): boolean {
    const from = Math.max(since, this.#findUndoBefore(frame, node));
    return this.#subject.calls.some(
      (call) =>
        call.wait === node.name &&
        call.error === undefined &&
        startOf(call) < frame.position &&
        (call.end?.position ?? frame.position) > from,
    );
  }

  /** The position of the latest undo of a step before this one that has run again since, or has to. */
  #findUndoBefore(frame: Frame, node: GraphNode): number {
    const starts = listUpstream(frame.graph, node).flatMap((other) => {
      const lastRun = Math.max(0, ...this.#listStepRuns(frame, other).map(startOf));
      const position = this.#isReplaced(frame, other) === 'no' ? frame.position : lastRun;
      return listItems(other).map((item) => this.#findUndo({ ...frame, position }, other, item));
    });
    return Math.max(0, ...starts);
  }

  /** Whether a fallback had done the work of the failed step when this run began, and was not undone. */
  #isReplaced(frame: Frame, node: GraphNode): Answer {
    const before = { ...frame, position: this.#findOwnerStart(frame) };
    const latest = listItems(node).map((item) => this.listRuns(before, node.name, item).at(-1));
    if (!latest.every((run) => run !== undefined) || latest.every(hasSucceeded)) return 'no';
    const answers: Answer[] = [];
    for (let other = findFallback(frame.graph, node); other; other = findFallback(frame.graph, other))
      answers.push(this.#stands(frame, other, Math.max(frame.since, ...latest.map(startOf))));
    return (['yes', 'maybe'] as const).find((answer) => answers.includes(answer)) ?? 'no';
  }

  /** Whether a step has succeeded between a position and the start of this run, and was not undone. */
  #stands(frame: Frame, node: GraphNode, since: number): Answer {
    if (isWait(node)) return node.kind === 'approval' && !this.#isApproved(frame, node, since) ? 'no' : 'maybe';
    const before = { ...frame, position: this.#findOwnerStart(frame) };
    const runs = listItems(node).map((item) =>
      this.listRuns(before, node.name, item).findLast(
        (run) => startOf(run) > Math.max(since, this.#findUndo(frame, node, item)),
      ),
    );
    const isOver = (run: Run | undefined) => run !== undefined && endOf(run) < before.position;
    const isDone = (run: Run | undefined) => run !== undefined && (hasSucceeded(run) || !isOver(run));
    if (!runs.some(isDone)) return 'no';
    const owners = this.#subject.stepRuns.get(`${frame.path}#`) ?? [];
    const isBrokenOff = owners.some((run) => startOf(run) < before.position && isForcedOrLost(run, this.#subject));
    const undos = listItems(node).flatMap((item) => this.listRuns(before, toUndoName(node.name), item));
    const isCertain = !isBrokenOff && undos.every(hasBegun) && runs.every((run) => isOver(run) && hasSucceeded(run));
    return isCertain ? 'yes' : 'maybe';
  }

  /** The retry of a task by its id names its step, if later steps have built on the earlier outcome. */
  #findNaming(frame: Frame, node: GraphNode): number {
    const starts = this.#listStepRuns(frame, node)
      .filter((run) => !node.undo && isRetriedById(run, this.#subject))
      .map(startOf);
    return Math.max(0, ...starts.filter((position) => this.#isSettled({ ...frame, position }, node)));
  }

  /** Whether a run of the workflow has continued past the failures of the step's latest tasks. */
  #isSettled(frame: Frame, node: GraphNode): boolean {
    const { calls, stepRuns } = this.#subject;
    const latest = listItems(node).map((item) => this.listRuns(frame, node.name, item).at(-1));
    const failed = latest.filter((run) => run?.status?.outcome !== 'succeeded');
    const isSeen = (run: Run | undefined): run is Run =>
      run?.status !== undefined &&
      run.status.outcome !== 'cancelled' &&
      (stepRuns.get(`${frame.path}#`) ?? []).some(
        (owner) => startOf(owner) < startOf(run) && endOf(run) < endOf(owner) && owner.status?.outcome !== 'lost',
      );
    if (!latest.every(isSeen) || calls.some((call) => call.isForced && startOf(call) < frame.position)) return false;
    if (failed.some((run) => mayNeedUndo(node, run as Run) !== 'no')) return false;
    if (node.allowFailure || failed.length <= (node.failuresMax ?? 0)) return true;
    const fallback = findFallback(frame.graph, node);
    const [own, other] = [Math.max(...latest.map(endOf)), fallback && this.listRuns(frame, fallback.name, '').at(-1)];
    return isSeen(other) && other.status?.outcome === 'succeeded' && startOf(other) > own;
  }

  #listStates(frame: Frame, node: GraphNode, world: World): readonly StepState[] {
    const upstream = listDependencies(frame.graph, node).map(({ name }) => world.get(name) as StepState);
    const changed = Math.max(frame.since, ...upstream.map(({ changes }) => changes));
    const inherited =
      node.run === 'succeeded' ? Math.max(frame.since, ...upstream.map(({ passes }) => passes)) : changed;
    const from = frame.path === '' ? this.#findRestart(frame.position, ({ fromStep }) => fromStep === node.name) : 0;
    const since = Math.max(inherited, from);
    const skip = upstream.some(({ is }) => is === 'open' || is === 'running')
      ? 'open'
      : decide(frame.graph, node, world);
    const times = { since, passes: since, changes: Math.max(since, changed) };
    if (skip !== undefined) {
      const answers = [since, this.findRepeatsBefore(frame, node, world)].map((at) => this.#stands(frame, node, at));
      const isByHand = this.#listStepRuns(frame, node).some((run) => isRetriedById(run, this.#subject));
      const stands = answers[0] === answers[1] && !isByHand ? (answers[0] as Answer) : 'maybe';
      return [{ is: skip, ...times, stands: node.run === 'succeeded' ? stands : 'no' }];
    }
    if (node.kind === 'approval' && !this.#isApproved(frame, node, since)) return [{ is: 'stopped', ...times }];
    if (isWait(node)) {
      const ended = { is: node.kind === 'timeout' ? 'allowed' : 'succeeded', hasBegun: true, ...times } as const;
      return [ended, { is: 'stopped', ...times, stands: 'maybe' }];
    }
    let choices: readonly (readonly (Run | undefined)[])[] = [[]];
    for (const item of listItems(node)) {
      const outdated = Math.max(since, this.#isReplaced(frame, node) === 'no' ? this.#findUndo(frame, node, item) : 0);
      const run = this.listRuns(frame, node.name, item).findLast((one) => startOf(one) > outdated);
      const isCertain =
        run === undefined || startOf(run) > this.#findOwnerStart(frame) || this.isKept(frame, node, { run, world });
      choices = choices.flatMap((runs) => (isCertain ? [run] : [run, undefined]).map((one) => [...runs, one]));
    }
    return choices.flatMap((runs) => {
      const ran = Math.max(since, ...runs.flatMap((run) => (run && !node.undo ? startOf(run) : [])));
      const passes = node.run === 'succeeded' ? Math.max(since, this.#findNaming(frame, node)) : ran;
      const changes = Math.max(changed, ran);
      return this.#toStates(frame, node, runs).map((state) => ({ ...state, since, passes, changes }));
    });
  }

  #toStates(
    frame: Frame,
    node: GraphNode,
    runs: readonly (Run | undefined)[],
  ): Omit<StepState, 'since' | 'passes' | 'changes'>[] {
    const present = runs.filter((run) => run !== undefined);
    if (present.some((run) => endOf(run) > frame.position)) return [{ is: 'running' }];
    // A step fails without a task if its key is taken, or its undo cannot be completed.
    const undos = listItems(node).flatMap((item) => this.listRuns(frame, toUndoName(node.name), item));
    const mayBeRefused =
      node.option === 'refused' ||
      this.owesUndo(frame, node) ||
      undos.some(({ status }) => status?.outcome !== 'succeeded');
    if (present.length === 0) return mayBeRefused ? [{ is: 'stopped' }, { is: 'failed' }] : [{ is: 'stopped' }];
    const outcomes = runs.map((run) => run?.status?.outcome);
    const failure = { is: 'failed', hasBegun: present.some(hasBegun) } as const;
    if (outcomes.includes(undefined) || outcomes.includes('cancelled')) return [failure];
    if (present.some((run) => this.#hasFailedUndo(`${frame.path}/${node.name}/`, run))) return [failure];
    // A resumed workflow that fails before the step with the open undo still has it.
    if (!outcomes.includes('succeeded') && hasOpenUndo(node, frame, this.#subject)) return [failure];
    const needs = present.filter((run) => !hasSucceeded(run)).map((run) => mayNeedUndo(node, run));
    if (needs.includes('yes')) return [failure];
    const doubts = needs.includes('maybe') ? [failure] : [];
    if (needs.length > (node.failuresMax ?? 0))
      return mayFail(frame.graph, node) ? [{ ...failure, is: 'allowed' }, ...doubts] : [failure];
    const results = present.map(({ status }) => status?.result ?? null);
    return [{ is: 'succeeded', result: node.kind === 'each' ? results : results[0] }, ...doubts];
  }

  /** Whether an earlier run has left an undo open inside the step, which may then only resume, or a condition has skipped its own. */
  owesUndo(frame: Frame, node: GraphNode): boolean {
    if (isInDoubt(node, this.#findOwnerStart(frame) + 1, this.#subject)) return true;
    const { path } = frame;
    // A forced cancellation reaches a nested workflow after its owner has ended, and perhaps after the retry.
    return [this.#findOwnerStart(frame), frame.position].some((position) =>
      hasOpenUndo(node, { path, position }, this.#subject),
    );
  }

  /** Whether an undo step has failed during this run of a nested workflow, at any depth. */
  #hasFailedUndo(path: string, run: Run): boolean {
    const isUndo = (name: string) => name.startsWith(path) && name.includes(`${toUndoName('')}#`);
    const undos = [...this.#subject.stepRuns].flatMap(([name, runs]) => (isUndo(name) ? runs : []));
    return (
      run.status?.outcome === 'failed' && !undos.filter(startsWithin(startOf(run), endOf(run))).every(hasSucceeded)
    );
  }

  #listStepRuns(frame: Frame, node: GraphNode): readonly Run[] {
    return listItems(node).flatMap((item) => this.listRuns(frame, node.name, item));
  }

  #findOwnerStart({ path, position }: Frame): number {
    const owners = this.#subject.stepRuns.get(`${path}#`) ?? [];
    return Math.max(0, ...owners.map(startOf).filter((start) => start < position));
  }

  /** The position of the latest undo of a step or item that an earlier run has begun. */
  #findUndo(frame: Frame, { name }: GraphNode, item: string): number {
    const starts = this.listRuns(frame, toUndoName(name), item).filter(hasBegun).map(startOf);
    return Math.max(0, ...starts.filter((start) => start < this.#findOwnerStart(frame)));
  }

  /** The start of the latest run of the outermost workflow that such a retry has begun. */
  #findRestart(position: number, isMeant: (retry: Call) => boolean): number {
    const { root, calls } = this.#subject;
    const starts = root.runs.map(startOf).filter((start) => {
      const retry = calls.findLast((call) => call.method === 'retry' && startOf(call) < start);
      return start < position && retry !== undefined && isMeant(retry);
    });
    return Math.max(0, ...starts);
  }
}

/** Returns why a step whose dependencies have finished does not run. */
function decide(graph: Graph, node: GraphNode, world: World): StepState['is'] | undefined {
  const upstream = listDependencies(graph, node).map(({ name }) => world.get(name) as StepState);
  const hasFailed = ({ is, hasBegun }: StepState) => (is === 'failed' || is === 'allowed') && hasBegun === true;
  if (node.run === 'failed' && !upstream.some(hasFailed)) return 'unneeded';
  if (node.run === 'unsuccessful' && !upstream.some(isUnsuccessful)) return 'unneeded';
  if (node.run === 'succeeded') {
    if (upstream.some((state) => isUnsuccessful(state) && state.is !== 'allowed')) return 'blocked';
    if (graph.version !== 3 && upstream.some(({ is }) => is === 'unneeded')) return 'unneeded';
    if (graph.version === 3 && !isOnPath(graph, node, world)) return 'untaken';
  }
  return node.kind === 'skipped' || (node.when !== undefined && !holds(node.when, world)) ? 'untaken' : undefined;
}

function isOnPath({ nodes }: Graph, { after, afterAny, fallbackFor, reads = [] }: GraphNode, world: World): boolean {
  const isDone = (name: string) => world.get(name)?.is === 'succeeded';
  const isPassed = (name: string) =>
    isDone(name) || (world.get(name)?.is === 'allowed' && nodes.some((one) => one.name === name && one.allowFailure));
  return (
    (fallbackFor === undefined || world.get(fallbackFor)?.is === 'allowed') &&
    after.every(isPassed) &&
    (afterAny?.some(isDone) ?? true) &&
    reads.every(({ from, isOptional }) => isOptional || from.some(isDone))
  );
}

function holds(test: Test, world: World): boolean {
  if ('holds' in test) return test.holds;
  if ('not' in test) return !holds(test.not, world);
  if ('all' in test) return test.all.every((one) => holds(one, world));
  if ('any' in test) return test.any.some((one) => holds(one, world));
  const state = world.get(test.step) as StepState;
  return test.is === 'skipped' ? isSkipped(state) : state.is === 'succeeded';
}
