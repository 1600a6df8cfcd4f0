import { chunk, eachLimited } from '@reeve/base';
import type { ReadResult, Znode } from '@reeve/client';
import { type IndexFilter, type LeftOutTask, surveyRows, TaskIdList, type TaskIndex } from '@reeve/task-index';
import { existAll, OnceStore, RerunStore, readOutlines } from '@reeve/task-store';
import {
  decodeEarlierOutcomes,
  decodeRetried,
  decodeSpec,
  isWorkflow,
  parseWorkflowName,
  RecordError,
  type Tags,
  type TaskId,
  type TaskSpec,
} from '@reeve/tasks';
import type { RetryStart } from '@reeve/tasks/journal';
import type { ParentReaction } from '@reeve/workflows';
import type { ReeveSession } from '../connection/session-access.ts';
import { shareScan } from '../families/family-session.ts';
import { readReactions } from '../families/parent-reactions.ts';
import { ignoreChanged, RetryInspector } from '../families/retry-inspector.ts';
import { parseRetryStart, type StartOptions } from '../families/retry-start.ts';
import type { AwaitedSignal } from '../results/task-handle.ts';
import { invalidArgument } from '../submit/argument-checks.ts';
import { readRecord } from '../workflows/workflow-report.ts';
import { findSuperseded } from './find-superseded.ts';
import { findRepairOwners, type RepairOwner } from './repair-owners.ts';
import { describeSignalRisks, RewindSearch } from './retry-steps.ts';

const READ_MAX = 1_000;
const SEARCHES_IN_FLIGHT = 16;
/** A rerun replaces its original, unless it was cancelled. */
const REPLACING_OUTCOMES = ['succeeded', 'failed', 'lost', 'expired'] as const;

const always = (): boolean => true;

/** A task of a family tree. The payload is dropped to bound memory. */
interface Member {
  readonly spec: TaskSpec;
  readonly isWorkflow: boolean;
  /** Whether its retry may run a succeeded child with these tags again. */
  readonly mayRerun: (tags: Tags) => boolean;
  readonly createdAt: number;
  /** When it was last retried by hand, by the coordinator's clock. */
  readonly retriedAt: number | undefined;
}

interface Selection extends StartOptions {
  /** The tasks to retry. */
  readonly chosen: IndexFilter;
  readonly includeOnce: boolean;
  readonly includeCleanedUp?: boolean | undefined;
  /** Whether workflows run their succeeded steps again. */
  readonly fresh?: boolean | undefined;
}

/**
 * Finds the selected tasks that a bulk retry must leave out. A retried task submits or resumes its children, so its
 * descendants must not be retried as well, and it would start their at-most-once work again. A task that has been
 * rerun as a new task must not run again with its old payload, and one whose clean-up has run must not resume unasked.
 * A child must not run on its own once an ancestor has replaced it, or has undone the work around it. After the deletion
 * of a workflow or durable task, that can no longer be told.
 */
export class RetryScope {
  /** Set by `findLeftOut` if the retry leaves something for the operator to do. */
  warning: string | undefined;
  readonly #session: ReeveSession;
  readonly #selection: Selection;
  /** Selected tasks that may have a parent, with their finish times. */
  readonly #children = new Map<TaskId, number>();
  /** At-most-once tasks that may have a parent, and whether each has succeeded. */
  readonly #once = new Map<TaskId, boolean>();
  /** For a retry from a step or a release: the tasks that are not selected only because they are at-most-once. */
  readonly #skippedOnce = new TaskIdList();
  readonly #members = new Map<TaskId, Member | undefined>();
  /** Tasks that have a rerun. */
  readonly #originals = new Set<TaskId>();
  /** Tasks that have had at-most-once descendants, which may be deleted by now. */
  readonly #onceAncestors = new Set<TaskId>();
  /** Workflows with a succeeded step that was retried by its id. */
  readonly #reopened = new Set<TaskId>();
  /** For workflows with at-most-once descendants: the children whose steps a retry has yet to run again. */
  readonly #outdated = new Set<TaskId>();
  /** Selected tasks that have the handler name of a workflow. */
  readonly #workflows = new Set<TaskId>();
  /** For a selected task, the first signal in its family that its retry puts at risk. */
  readonly #signalRisks = new Map<TaskId, AwaitedSignal>();
  /** For a retry from a release: the tasks that may have a parent and last ran on it, and whether any task is a workflow. */
  readonly #onRelease = { children: new Set<TaskId>(), hasWorkflows: false };

  /** @throws ReeveError `invalid_argument` */
  constructor(session: ReeveSession, selection: Selection) {
    // No filter tells the tasks that were cancelled for the repair from those that their users have cancelled.
    if (selection.fromRelease !== undefined && selection.chosen.state?.includes('cancelled'))
      throw invalidArgument('A retry from a release cannot select cancelled tasks by filter.', {
        advice: 'It would also revive those that users have cancelled. Pass the ids of the tasks to repair.',
      });
    this.#session = session;
    this.#selection = selection;
  }

  /** Takes an index with tasks of every state: an at-most-once child counts even while it runs. */
  add(index: TaskIndex): this {
    const { chosen, includeOnce, from, fromRelease } = this.#selection;
    if (!includeOnce && (from ?? fromRelease) !== undefined)
      for (const taskId of index.ids({ ...chosen, repeat: 'once' })) this.#skippedOnce.add(taskId);
    if (fromRelease !== undefined) {
      const { children } = this.#onRelease;
      for (const taskId of index.possibleChildren({ release: [fromRelease], since: chosen.since }))
        children.add(taskId);
      this.#onRelease.hasWorkflows ||= surveyRows(index.rows, 0).kinds.some(
        ({ handler = '' }) => parseWorkflowName(handler) !== undefined,
      );
    }
    for (const taskId of index.possibleChildren(chosen)) this.#children.set(taskId, index.get(taskId)?.finishedAt ?? 0);
    for (const taskId of index.ids(chosen))
      if (parseWorkflowName(index.get(taskId)?.kind?.handler ?? '') !== undefined) this.#workflows.add(taskId);
    const once = includeOnce ? [] : index.possibleChildren({ repeat: 'once', since: chosen.since });
    for (const taskId of once) this.#once.set(taskId, index.stateOf(taskId) === 'succeeded');
    for (const taskId of index.listOriginals({ state: ['waiting', 'running', ...REPLACING_OUTCOMES] }))
      this.#originals.add(taskId);
    return this;
  }

  /** With `from` or `fromRelease`, only the tasks that have such work count as selected. @throws ReeveError `invalid_argument` */
  async findLeftOut(selected: Iterable<TaskId>, signal: AbortSignal): Promise<ReadonlyMap<TaskId, LeftOutTask>> {
    const start = parseRetryStart(this.#selection);
    const leftOut = await (start ? this.#findForRewind(selected, start, signal) : this.#findRelated(selected, signal));
    const risks = [...this.#signalRisks].flatMap(([taskId, first]) => (leftOut.has(taskId) ? [] : first));
    this.warning = [this.warning, describeSignalRisks(risks)].filter(Boolean).join(' ') || undefined;
    return leftOut;
  }

  /** Counts the at-most-once tasks that `from` or `fromRelease` would not select with `includeOnce` either. Call it after `findLeftOut`. */
  async countUnmatchedOnce(signal: AbortSignal): Promise<number> {
    const start = parseRetryStart(this.#selection);
    if (!start) return 0;
    const taskIds = [...this.#skippedOnce];
    // A search of its own keeps these tasks out of the warning.
    const search = new RewindSearch(this.#session, start);
    const matched = await search.findMatched(taskIds, signal);
    const owners = 'release' in start ? await this.#findOwners(matched, start.release, signal) : undefined;
    return taskIds.filter((taskId) => isUnmatched(owners?.get(taskId), { isRepairable: search.isRepairable(taskId) }))
      .length;
  }

  async #findForRewind(
    selected: Iterable<TaskId>,
    start: RetryStart,
    signal: AbortSignal,
  ): Promise<ReadonlyMap<TaskId, LeftOutTask>> {
    const taskIds = [...selected];
    const search = new RewindSearch(this.#session, start);
    const matched = await search.findMatched(taskIds, signal);
    await search.refuseUnknownStep(signal);
    await this.#readWithAncestors(
      taskIds.filter((taskId) => !matched.has(taskId) || this.#children.has(taskId) || search.revived.has(taskId)),
      signal,
    );
    const owners =
      'release' in start ? await this.#findOwners(matched, start.release, signal) : new Map<TaskId, never>();
    const roots = taskIds.filter((taskId) => search.isRepairable(taskId) && !owners.has(taskId));
    const leftOut = new Map(await this.#findRelated(roots, signal, search));
    const findReason = (taskId: TaskId): LeftOutTask['reason'] | undefined => {
      const owner = owners.get(taskId);
      if (isUnmatched(owner, { isRepairable: search.isRepairable(taskId) })) return 'unmatched';
      if (typeof owner !== 'object') return undefined;
      // Repaired on its own, the child would leave its old result in the ancestor, or run once more in that task's repair.
      return search.isRepairable(owner.taskId) ? (leftOut.get(owner.taskId)?.reason ?? 'children') : 'handled';
    };
    for (const taskId of taskIds) {
      const reason = findReason(taskId);
      if (reason !== undefined && this.#members.get(taskId) !== undefined) leftOut.set(taskId, { reason });
    }
    if (this.#onRelease.hasWorkflows) search.addWorkflows(await this.#findWorkflowsToRepair(taskIds, matched, signal));
    this.warning = await search.findWarning((taskId) => !leftOut.has(taskId), signal);
    return leftOut;
  }

  /** Returns the workflows in the families of the selected tasks that have had a step on the release, each with the first such step. */
  async #findWorkflowsToRepair(
    taskIds: readonly TaskId[],
    matched: ReadonlySet<TaskId>,
    signal: AbortSignal,
  ): Promise<ReadonlyMap<TaskId, string | undefined>> {
    const { readStepTags } = await import('@reeve/workflows');
    const selected = new Set(taskIds);
    const children = [...this.#onRelease.children, ...[...matched].filter((taskId) => this.#children.has(taskId))];
    await this.#readWithAncestors(
      children.filter((taskId) => !this.#members.has(taskId)),
      signal,
    );
    const first = new Map<TaskId, Member>();
    for (const line of children.map((taskId) => this.#listLine(taskId))) {
      if (!line.some((taskId) => selected.has(taskId))) continue;
      // The retry of the outermost workflow runs the inner ones again.
      const at = line.findLastIndex((taskId) => this.#members.get(taskId)?.isWorkflow);
      const [workflow, step] = [line[at] as TaskId, at > 0 ? this.#members.get(line[at - 1] as TaskId) : undefined];
      if (step !== undefined && step.createdAt < (first.get(workflow)?.createdAt ?? Infinity))
        first.set(workflow, step);
    }
    const names = { step: 'reeve.step', item: 'reeve.item' };
    return new Map([...first].map(([taskId, { spec }]) => [taskId, readStepTags(spec.tags ?? {}, names).step]));
  }

  /** Returns the children that are not to be repaired on their own. */
  async #findOwners(
    matched: ReadonlySet<TaskId>,
    release: string,
    signal: AbortSignal,
  ): Promise<ReadonlyMap<TaskId, RepairOwner>> {
    const children = [...matched].filter((taskId) => this.#children.has(taskId) || this.#once.has(taskId));
    const lines = children.map((taskId) => this.#listLine(taskId)).filter((line) => line.length > 1);
    const owners = new Map(await findRepairOwners(this.#session, { lines, release }, signal));
    for (const [taskId, owner] of owners) {
      if (owner !== 'none') continue;
      owners.delete(taskId);
      // No retry of its parent covers a detached child.
      if (this.#members.get(taskId)?.spec.attached !== true) this.#children.delete(taskId);
    }
    return owners;
  }

  async #findRelated(
    selected: Iterable<TaskId>,
    signal: AbortSignal,
    search?: RewindSearch,
  ): Promise<ReadonlyMap<TaskId, LeftOutTask>> {
    const leftOut = new Map<TaskId, LeftOutTask>();
    await this.#readWithAncestors([...this.#children.keys(), ...this.#once.keys()], signal);
    await this.#readMarkers(selected, signal);
    await this.#readReopened(signal);
    await this.#readOutdated(signal);
    const replaced: TaskId[] = [];
    if (this.#originals.size > 0) for (const taskId of selected) if (this.#isReplaced(taskId)) replaced.push(taskId);
    const cleanedUp = await this.#findCleanedUp(selected, signal, search);
    const superseded = await this.#findSuperseded(selected, signal);
    await this.#readWithAncestors([...replaced, ...this.#onceAncestors, ...cleanedUp, ...superseded], signal);
    if (this.#members.size === 0) return leftOut;
    const retried = new Set<TaskId>();
    for (const taskId of selected) if (this.#members.has(taskId)) retried.add(taskId);
    const leaveOut = (taskId: TaskId, reason: LeftOutTask['reason']): void => {
      if (this.#members.get(taskId) !== undefined && retried.delete(taskId)) leftOut.set(taskId, { reason });
    };
    for (const taskId of superseded) leaveOut(taskId, 'superseded');
    for (const taskId of replaced) {
      const isOldChild = this.#isCovered(taskId, { finishedAt: this.#children.get(taskId) ?? 0, retried: new Set() });
      leaveOut(taskId, isOldChild ? 'children' : 'rerun');
    }
    const onceAncestors = new Set(this.#onceAncestors);
    for (const [taskId, hasSucceeded] of this.#once)
      for (const [ancestor] of this.#ancestorsThatRerun(taskId, { hasSucceeded })) onceAncestors.add(ancestor);
    const onceWork = new Set([...onceAncestors].map((taskId) => this.#identifyWork(taskId)));
    if (onceWork.size > 0)
      for (const taskId of retried) if (onceWork.has(this.#identifyWork(taskId))) leaveOut(taskId, 'once');
    // Retried on its own, the failed step of such a task would build on the reversed work too.
    const followsCleanUp = (taskId: TaskId) => [...this.#ancestors(taskId)].some(([one]) => cleanedUp.has(one));
    const unaffected = new Set(
      cleanedUp.size > 0 ? [...retried].filter((taskId) => !cleanedUp.has(taskId) && !followsCleanUp(taskId)) : [],
    );
    for (const taskId of cleanedUp.size > 0 ? retried : []) {
      const finishedAt = this.#children.get(taskId) ?? 0;
      // An undone step could not resume on its own, but the retry of its workflow starts it over.
      if (this.#listLine(taskId).some((one) => unaffected.has(one))) continue;
      leaveOut(taskId, this.#isCovered(taskId, { finishedAt, retried: new Set() }) ? 'children' : 'cleanedUp');
    }
    for (const [taskId, reason] of await this.#findLeftOutChildren(retried, signal)) leaveOut(taskId, reason);
    return leftOut;
  }

  /** Returns the selected tasks that are superseded, or are a step or an attached child of such a task at any depth. */
  async #findSuperseded(selected: Iterable<TaskId>, signal: AbortSignal): Promise<readonly TaskId[]> {
    const found = new Set<TaskId>();
    for (const taskIds of this.#batchWithAncestors(selected))
      for (const taskId of await findSuperseded(this.#session, taskIds, signal)) found.add(taskId);
    const isAffected = (taskId: TaskId): boolean => {
      const { parent, attached } = this.#members.get(taskId)?.spec ?? {};
      return found.has(taskId) || (attached === true && parent !== undefined && isAffected(parent));
    };
    return found.size === 0 ? [] : [...selected].filter(isAffected);
  }

  /** Of the tasks that are still to be retried, returns those that an ancestor covers or has reacted to, or may have. */
  async #findLeftOutChildren(
    retried: ReadonlySet<TaskId>,
    signal: AbortSignal,
  ): Promise<ReadonlyMap<TaskId, LeftOutTask['reason']>> {
    const [covered, alone] = [[] as TaskId[], [] as TaskId[]];
    for (const [taskId, finishedAt] of this.#children)
      if (retried.has(taskId)) (this.#isCovered(taskId, { finishedAt, retried }) ? covered : alone).push(taskId);
    const reactions = await this.#readReactions(alone, signal);
    const findReaction = (taskId: TaskId): ParentReaction | 'orphaned' | undefined => {
      const line = this.#listLine(taskId);
      const found = line.map((one) => reactions.get(one));
      if (found.includes('handled')) return 'handled';
      if (line.some((one) => this.#isOrphaned(one))) return 'orphaned';
      return found.includes('cleanedUp') && !this.#selection.includeCleanedUp ? 'cleanedUp' : undefined;
    };
    const reasons = new Map<TaskId, LeftOutTask['reason']>();
    for (const taskId of alone) {
      const reaction = findReaction(taskId);
      if (reaction !== undefined) reasons.set(taskId, reaction);
    }
    // The ancestor that was to cover a task may have just been left out.
    for (const taskId of covered) {
      const inherited = this.#listLine(taskId).map((one) => reasons.get(one));
      reasons.set(taskId, inherited.find((reason) => reason !== undefined) ?? 'children');
    }
    return reasons;
  }

  /** Reads the reaction of its parent for each of the tasks, and for each of their ancestors. */
  async #readReactions(taskIds: readonly TaskId[], signal: AbortSignal): Promise<ReadonlyMap<TaskId, ParentReaction>> {
    const families = new Map<TaskId, Map<TaskId, TaskSpec>>();
    for (const taskId of new Set(taskIds.flatMap((one) => this.#listLine(one)))) {
      const spec = this.#members.get(taskId)?.spec;
      if (spec?.parent === undefined) continue;
      if (!this.#members.get(spec.parent)?.isWorkflow && spec.attached === undefined) continue;
      families.set(spec.parent, (families.get(spec.parent) ?? new Map()).set(taskId, spec));
    }
    const toTarget = shareScan(this.#session);
    const reactions = new Map<TaskId, ParentReaction>();
    await eachLimited(families, SEARCHES_IN_FLIGHT, async ([parent, children]) => {
      const found = await this.#session.connection.run(
        (client, request) => readReactions(toTarget(client), { parent, children }, request),
        { signal },
      );
      for (const [taskId, reaction] of found) if (reaction !== undefined) reactions.set(taskId, reaction);
    });
    return reactions;
  }

  /** Whether the task is a step or an attached child, and its parent is deleted. */
  #isOrphaned(taskId: TaskId): boolean {
    const { parent, attached } = this.#members.get(taskId)?.spec ?? {};
    return attached === true && parent !== undefined && this.#members.get(parent) === undefined;
  }

  /** Returns the task and its ancestors. */
  #listLine(taskId: TaskId): readonly TaskId[] {
    return [taskId, ...Array.from(this.#ancestors(taskId), ([one]) => one)];
  }

  /** Whether a rerun has replaced the task or one of its ancestors since `findLeftOut`. */
  async hasRerun(taskId: TaskId, signal: AbortSignal): Promise<boolean> {
    for (const some of this.#batchWithAncestors([taskId])) await this.#readReplaced(some, signal);
    return this.#isReplaced(taskId);
  }

  /** Returns the tasks whose retry would pass a clean-up or an open undo, or put a signal at risk, also in a descendant. */
  async #findCleanedUp(
    selected: Iterable<TaskId>,
    signal: AbortSignal,
    search: RewindSearch | undefined,
  ): Promise<ReadonlySet<TaskId>> {
    const { connection, layout } = this.#session;
    const found = new Set<TaskId>();
    const { fresh, includeCleanedUp } = this.#selection;
    const isOnlyForSignals = includeCleanedUp === true && search === undefined;
    const [inspector, start] = [new RetryInspector(this.#session), parseRetryStart(this.#selection)];
    for (const taskIds of toBatches(selected)) {
      const paths = taskIds.map((taskId) => layout.stepsOf(taskId));
      const hasJournal = await connection.run((client, request) => existAll(client, paths, request), { signal });
      // A fresh retry that has ended before it started has left no journal, but may have left work in place.
      const others = taskIds.filter((taskId, at) => !hasJournal[at] && !this.#workflows.has(taskId));
      const records = await connection.run(
        (client, request) =>
          readOutlines(
            client,
            (isOnlyForSignals ? [] : others).map((taskId) => layout.task(taskId)),
            request,
          ),
        { signal },
      );
      const plain = new Set(others.filter((_, at) => !hasLeftovers(records[at])));
      const resumable = taskIds.filter((taskId) => !plain.has(taskId));
      await eachLimited(resumable, SEARCHES_IN_FLIGHT, async (taskId) => {
        const risks = await inspector.findRisks(taskId, { start, fresh, signal }).catch(ignoreChanged);
        if (risks === undefined) return;
        search?.addRisks(taskId, risks);
        const [awaited] = risks.awaitedAgain;
        if (awaited !== undefined) this.#signalRisks.set(taskId, awaited);
        // A retry that starts work over names its signals in the warning instead: nearly every paid order has one.
        const risksSignal =
          search === undefined && !fresh && (awaited !== undefined || risks.kept.some(({ kind }) => kind === 'signal'));
        const isRisky = risks.cleanUps.length + risks.repeated.length > 0 || risks.mayBeBlocked || risksSignal;
        if (isRisky && !includeCleanedUp) found.add(taskId);
      });
    }
    return found;
  }

  /** Returns one key for all the tasks that a step has had in the runs of its workflow. Their tags name the step. */
  #identifyWork(taskId: TaskId): string {
    const steps: unknown[] = [];
    let top = taskId;
    for (const [ancestor, { isWorkflow }] of this.#ancestors(taskId)) {
      if (!isWorkflow) break;
      steps.push(this.#members.get(top)?.spec.tags ?? top);
      top = ancestor;
    }
    return JSON.stringify([top, steps]);
  }

  #isReplaced(taskId: TaskId): boolean {
    // The topmost parent may be deleted, and still named by its rerun.
    return this.#listLine(taskId).some(
      (one) => this.#originals.has(one) || this.#originals.has(this.#members.get(one)?.spec.parent ?? one),
    );
  }

  /** Retention deletes a successful rerun or child sooner than its failed original or parent. */
  async #readMarkers(selected: Iterable<TaskId>, signal: AbortSignal): Promise<void> {
    const { connection, layout } = this.#session;
    for (const taskIds of this.#batchWithAncestors(selected)) {
      await this.#readReplaced(taskIds, signal);
      if (this.#selection.includeOnce) continue;
      const marked = await connection.run(
        (client, request) => new OnceStore(client, layout).findMarked(taskIds, 'once', request),
        { signal },
      );
      for (const taskId of marked) this.#onceAncestors.add(taskId);
    }
  }

  async #readReplaced(taskIds: readonly TaskId[], signal: AbortSignal): Promise<void> {
    const { connection, layout } = this.#session;
    const [, replaced] = await connection.run(
      (client, request) =>
        Promise.all([client.sync(layout.root, request), new RerunStore(client, layout).findReplaced(taskIds, request)]),
      { signal },
    );
    for (const taskId of replaced) this.#originals.add(taskId);
  }

  async #readReopened(signal: AbortSignal): Promise<void> {
    const { connection, layout } = this.#session;
    const workflows =
      this.#once.size === 0 ? [] : [...this.#members].flatMap(([id, one]) => (one?.isWorkflow ? id : []));
    for (const taskIds of chunk(workflows, READ_MAX)) {
      const marked = await connection.run(
        (client, request) => new OnceStore(client, layout).findMarked(taskIds, 'reopened', request),
        { signal },
      );
      for (const taskId of marked) this.#reopened.add(taskId);
    }
  }

  /** The run that `from` or `fresh` began may have ended before it came to a step. The next retry then runs that step. */
  async #readOutdated(signal: AbortSignal): Promise<void> {
    const { connection, layout } = this.#session;
    const retried = [...this.#once.keys()].flatMap((taskId) =>
      [...this.#ancestors(taskId)].flatMap(([id, { isWorkflow, retriedAt }]) => (isWorkflow && retriedAt ? id : [])),
    );
    await eachLimited(new Set(retried), SEARCHES_IN_FLIGHT, async (taskId) => {
      const { listOutdatedTasks, readStoredRun } = await import('@reeve/workflows');
      const found = await readRecord({ connection, layout }, taskId, { signal });
      const run = found && readStoredRun(found.spec.work);
      for (const child of found && run ? listOutdatedTasks(run.workflow, found) : []) this.#outdated.add(child);
    });
  }

  *#batchWithAncestors(taskIds: Iterable<TaskId>): Iterable<readonly TaskId[]> {
    const batch = new Set<TaskId>();
    for (const taskId of taskIds) {
      for (const [one] of [[taskId] as const, ...this.#ancestors(taskId)]) {
        if (batch.add(one).size < READ_MAX) continue;
        yield [...batch];
        batch.clear();
      }
    }
    if (batch.size > 0) yield [...batch];
  }

  /** A workflow keeps the result of most steps that succeeded; any other parent submits all its children again. */
  *#ancestorsThatRerun(
    taskId: TaskId,
    { hasSucceeded }: { readonly hasSucceeded: boolean },
  ): Iterable<readonly [TaskId, Member]> {
    let isKept = hasSucceeded && this.#selection.fresh !== true;
    let child = taskId;
    for (const [ancestor, member] of this.#ancestors(taskId)) {
      const { tags = {} } = this.#members.get(child)?.spec ?? {};
      isKept &&= !this.#reopened.has(ancestor) && !this.#outdated.has(child) && !member.mayRerun(tags);
      child = ancestor;
      if (!isKept) yield [ancestor, member];
    }
  }

  /** Whether an ancestor is being retried, or has been retried since: a repeated bulk retry must skip the old children. */
  #isCovered(
    taskId: TaskId,
    { finishedAt, retried }: { readonly finishedAt: number; readonly retried: ReadonlySet<TaskId> },
  ): boolean {
    const createdAt = this.#members.get(taskId)?.createdAt ?? 0;
    for (const [ancestor, { isWorkflow, retriedAt = 0 }] of this.#ancestors(taskId)) {
      // A workflow or durable handler retries its children under their old ids.
      const keepsIds = isWorkflow || this.#members.get(taskId)?.spec.attached === true;
      if (retried.has(ancestor) || retriedAt > (keepsIds ? finishedAt : createdAt)) return true;
    }
    return false;
  }

  *#ancestors(taskId: TaskId): Iterable<readonly [TaskId, Member]> {
    // Deleting and resubmitting ids can form a cycle.
    const seen = new Set([taskId]);
    let parent = this.#members.get(taskId)?.spec.parent;
    while (parent !== undefined && !seen.has(parent)) {
      const member = this.#members.get(parent);
      if (member === undefined) return;
      seen.add(parent);
      yield [parent, member];
      parent = member.spec.parent;
    }
  }

  async #readWithAncestors(taskIds: readonly TaskId[], signal: AbortSignal): Promise<void> {
    const { connection, layout } = this.#session;
    for (let unread = [...new Set(taskIds)]; unread.length > 0;) {
      for (const some of chunk(unread, READ_MAX)) {
        const paths = some.map((taskId) => layout.task(taskId));
        const results = await connection.run((client, request) => readOutlines(client, paths, request), { signal });
        for (const [at, result] of results.entries()) {
          this.#members.set(some[at] as TaskId, 'data' in result ? await toMember(result) : undefined);
        }
      }
      const parents = unread.flatMap((taskId) => this.#members.get(taskId)?.spec.parent ?? []);
      unread = [...new Set(parents)].filter((parent) => !this.#members.has(parent));
    }
  }
}

function isUnmatched(owner: RepairOwner | undefined, { isRepairable }: { readonly isRepairable: boolean }): boolean {
  // An earlier retry has replaced a discarded child, so its work is no part of any result.
  return owner === undefined ? !isRepairable : owner === 'discarded';
}

function hasLeftovers(task: ReadResult | undefined): boolean {
  return (
    task !== undefined &&
    'data' in task &&
    task.stat.version > 0 &&
    decodeEarlierOutcomes(task.data).leftovers !== undefined
  );
}

/** A selection may have millions of tasks, which are not copied at once. */
function* toBatches(taskIds: Iterable<TaskId>): Iterable<readonly TaskId[]> {
  const batch: TaskId[] = [];
  for (const taskId of taskIds) if (batch.push(taskId) === READ_MAX) yield batch.splice(0);
  if (batch.length > 0) yield batch;
}

async function toMember({ data, stat }: Znode): Promise<Member | undefined> {
  try {
    const spec = decodeSpec(data);
    const work = spec.work.kind === 'handler' ? { ...spec.work, payload: null } : spec.work;
    return {
      spec: { ...spec, work },
      isWorkflow: isWorkflow(spec),
      mayRerun: isWorkflow(spec) ? await readRerunTest(spec) : always,
      createdAt: stat.ctime,
      retriedAt: decodeRetried(data) && stat.mtime,
    };
  } catch (error) {
    if (error instanceof RecordError) return undefined;
    throw error;
  }
}

async function readRerunTest({ work }: TaskSpec): Promise<Member['mayRerun']> {
  const { buildRerunTest, readStoredRun } = await import('@reeve/workflows');
  const run = readStoredRun(work);
  return run === undefined ? always : buildRerunTest(run.workflow);
}
