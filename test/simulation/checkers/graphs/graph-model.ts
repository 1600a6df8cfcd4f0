/* A reference model of docs/reference/rules/workflows.md and failures.md: the states that the steps of a workflow may have, given what has run. */

import type { Call } from '../../history.ts';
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
} from '../../workloads/graph-shape.ts';
import type { Run } from '../task.ts';
import { hasOpenUndo, isInDoubt, wasInterrupted } from './graph-open-undos.ts';
import { endOf, hasBegun, listRetriedRuns, type Subject, startOf, startsWithin } from './graph-runs.ts';

export interface StepState {
  /** `allowed` is a failure after which the workflow continues. `blocked` follows a failure, and `untaken` a decision. */
  readonly is: 'open' | 'running' | 'succeeded' | 'failed' | 'allowed' | 'stopped' | 'blocked' | 'untaken' | 'unneeded';
  readonly hasBegun?: boolean;
  /** Marks a running step whose task has failed, and whose undo the workflow waits for. */
  readonly isBeingUndone?: true;
  readonly result?: unknown;
}

/** One way in which the steps may stand. There are several, because a wait leaves no task and a halt may come at any time. */
export type World = ReadonlyMap<string, StepState>;

/** A workflow at one position of the history. */
export interface Frame {
  readonly graph: Graph;
  /** The names of the enclosing steps, such as `/b/a`. */
  readonly path: string;
  readonly position: number;
  /** A retry must not reuse a task from before this position. */
  readonly since: number;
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
    const since = this.#findRestart(position, ({ isFresh }) => isFresh === true);
    let frame: Frame = { graph: this.#graph, path: '', position, since };
    for (const node of steps) {
      const undone = this.#findUndo(frame, node, '');
      const inner = { graph: node.inner as Graph, path: `${frame.path}/${node.name}`, position };
      frame = { ...inner, since: Math.max(undone, this.findSince(frame, node)) };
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

  /** The position from which the tasks of a step count. `from` repeats the step that it names, and all that follow. */
  findSince(frame: Frame, node: GraphNode): number {
    const names = frame.path === '' ? [node, ...listUpstream(frame.graph, node)].map(({ name }) => name) : [];
    return Math.max(
      frame.since,
      this.#findRestart(frame.position, ({ fromStep = '' }) => names.includes(fromStep)),
    );
  }

  /** Whether a retry has to keep the outcome of this run of a step or item. */
  isKept(frame: Frame, node: GraphNode, { run, item }: { readonly run: Run; readonly item: string }): boolean {
    if (startOf(run) < this.findSince(frame, node)) return false;
    return hasSucceeded(run) ? startOf(run) > this.#findUndo(frame, node, item) : this.#isSettled(frame, node);
  }

  /** Whether a signal step has an answer that counts. Without `keep`, a retry discards the answers behind an undone or named step. */
  #isApproved(frame: Frame, node: GraphNode): boolean {
    const { root, calls } = this.#subject;
    const upstream = listUpstream(frame.graph, node);
    const isBehindUndo = (retried: Run) => {
      const before = { ...frame, position: startOf(retried) + 1 };
      return upstream.some((other) =>
        listItems(other).some((item) => {
          const run = this.listRuns(before, other.name, item).at(-1);
          const lastStart = startOf(root.runs[root.runs.indexOf(retried) - 1] as Run);
          return hasSucceeded(run) && Math.max(lastStart, startOf(run as Run)) < this.#findUndo(before, other, item);
        }),
      );
    };
    const names = upstream.map(({ name }) => name);
    const cuts = [
      ...listRetriedRuns(this.#subject, ({ keeps }) => !keeps).filter(isBehindUndo),
      ...listRetriedRuns(this.#subject, ({ keeps, fromStep = '' }) => !keeps && names.includes(fromStep)),
    ];
    const from = Math.max(frame.since, ...cuts.map(startOf).filter((start) => start < frame.position));
    return calls.some(
      (call) =>
        call.wait === node.name &&
        call.error === undefined &&
        startOf(call) < frame.position &&
        (call.end?.position ?? frame.position) > from,
    );
  }

  /** Whether a run has continued past the failures of the step's latest tasks, and no retry has reopened a step before it. */
  #isSettled(frame: Frame, node: GraphNode): boolean {
    const { calls, stepRuns } = this.#subject;
    const latest = listItems(node).map((item) => this.listRuns(frame, node.name, item).at(-1));
    const isSeen = (run: Run | undefined): run is Run =>
      run?.status !== undefined &&
      run.status.outcome !== 'cancelled' &&
      run.isDeletionRequested !== true &&
      !wasInterrupted(run) &&
      (stepRuns.get(`${frame.path}#`) ?? []).some(
        (owner) => startOf(owner) < startOf(run) && endOf(run) < endOf(owner) && owner.status?.outcome !== 'lost',
      );
    if (!latest.every(isSeen) || calls.some((call) => call.isForced && startOf(call) < frame.position)) return false;
    const mayReopen = (one: GraphNode) => one.undo !== undefined || one.inner !== undefined || one.run !== 'succeeded';
    if ([node, ...listUpstream(frame.graph, node)].some(mayReopen)) return false;
    return mayFail(frame.graph, node) || latest.filter((run) => !hasSucceeded(run)).length <= (node.failuresMax ?? 0);
  }

  #listStates(frame: Frame, node: GraphNode, world: World): readonly StepState[] {
    const upstream = listDependencies(frame.graph, node).map(({ name }) => world.get(name) as StepState);
    if (upstream.some(({ is }) => is === 'open' || is === 'running')) return [{ is: 'open' }];
    const skip = decide(frame.graph, node, world);
    if (skip !== undefined) return [{ is: skip }];
    if (node.kind === 'approval' && !this.#isApproved(frame, node)) return [{ is: 'stopped' }];
    if (isWait(node))
      return [{ is: node.kind === 'timeout' ? 'allowed' : 'succeeded', hasBegun: true }, { is: 'stopped' }];
    const since = this.findSince(frame, node);
    let choices: readonly (readonly (Run | undefined)[])[] = [[]];
    for (const item of listItems(node)) {
      const last = this.listRuns(frame, node.name, item).findLast((one) => startOf(one) > since);
      const run = hasSucceeded(last) && startOf(last as Run) < this.#findUndo(frame, node, item) ? undefined : last;
      const isCertain =
        run === undefined || startOf(run) > this.#findOwnerStart(frame) || this.isKept(frame, node, { run, item });
      choices = choices.flatMap((runs) => (isCertain ? [run] : [run, undefined]).map((one) => [...runs, one]));
    }
    return choices.flatMap((runs) => this.#toStates(frame, node, runs));
  }

  #toStates(frame: Frame, node: GraphNode, runs: readonly (Run | undefined)[]): readonly StepState[] {
    const present = runs.filter((run) => run !== undefined);
    if (present.some((run) => endOf(run) > frame.position)) return [{ is: 'running' }];
    // A step fails without a task if its key is taken, or its undo cannot be completed.
    const undos = listItems(node).flatMap((item) => this.listRuns(frame, toUndoName(node.name), item));
    const mayBeRefused = node.option === 'refused' || this.owesUndo(frame, node) || !undos.every(hasSucceeded);
    if (present.length === 0) return mayBeRefused ? [{ is: 'stopped' }, { is: 'failed' }] : [{ is: 'stopped' }];
    const outcomes = runs.map((run) => run?.status?.outcome);
    const failure = { is: 'failed', hasBegun: present.some(hasBegun) } as const;
    if (outcomes.includes(undefined) || outcomes.includes('cancelled')) return [failure];
    if (present.some((run) => this.#hasFailedUndo(`${frame.path}/${node.name}/`, run))) return [failure];
    // A resumed workflow that fails before the step with the open undo still has it.
    const isOpen = (isCertain: boolean) =>
      !outcomes.includes('succeeded') && hasOpenUndo(node, { ...frame, isCertain }, this.#subject);
    if (isOpen(true)) return [failure];
    const answers = listItems(node).flatMap((item, at) =>
      hasSucceeded(runs[at]) ? [] : this.#mayPass(frame, node, { item, run: runs[at] as Run }),
    );
    const isTolerated = answers.length <= (node.failuresMax ?? 0);
    if (answers.includes('no') || (!isTolerated && !mayFail(frame.graph, node))) return [failure];
    if (answers.includes('later')) return [{ is: 'running', isBeingUndone: true }];
    const doubts = answers.includes('maybe') || isOpen(false) ? [failure] : [];
    if (!isTolerated) return [{ ...failure, is: 'allowed' }, ...doubts];
    const results = present.map(({ status }) => status?.result ?? null);
    return [{ is: 'succeeded', result: node.kind === 'each' ? results : results[0] }, ...doubts];
  }

  /** Rule 4: whether the workflow may continue past a failed task. `maybe` if that depends on what is inside the task. */
  #mayPass(frame: Frame, node: GraphNode, { run, item }: { readonly run: Run; readonly item: string }) {
    const isPlain = node.kind === 'task' || node.kind === 'each';
    if (node.undo === undefined)
      return findFallback(frame.graph, node) && (!isPlain || run.isRetry || wasInterrupted(run)) ? 'maybe' : 'yes';
    const undo = this.listRuns(frame, toUndoName(node.name), item).findLast((one) => startOf(one) > startOf(run));
    if (undo === undefined) return isPlain && hasBegun(run) && !node.isGuarded ? 'later' : 'maybe';
    return endOf(undo) > frame.position ? 'later' : hasSucceeded(undo) ? 'yes' : 'no';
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

  #findOwnerStart({ path, position }: Frame): number {
    const owners = this.#subject.stepRuns.get(`${path}#`) ?? [];
    return Math.max(0, ...owners.map(startOf).filter((start) => start < position));
  }

  /** The position of the latest undo of a step or item that an earlier run has begun, or submitted for this run to resume. */
  #findUndo(frame: Frame, { name }: GraphNode, item: string): number {
    const undos = this.listRuns(frame, toUndoName(name), item);
    const isResumed = (at: number) => undos[at + 1]?.isRetry === true && hasBegun(undos[at + 1] as Run);
    const starts = undos.filter((undo, at) => hasBegun(undo) || isResumed(at)).map(startOf);
    return Math.max(0, ...starts.filter((start) => start < this.#findOwnerStart(frame)));
  }

  /** The start of the latest run of the outermost workflow that such a retry has begun. */
  #findRestart(position: number, isMeant: (retry: Call) => boolean): number {
    return Math.max(
      0,
      ...listRetriedRuns(this.#subject, isMeant)
        .map(startOf)
        .filter((start) => start < position),
    );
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
