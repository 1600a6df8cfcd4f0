import { chunk, codeOf } from '@reeve/base';
import { untilAborted } from '@reeve/sdk-core/connection/call';
import type { ReeveSession, Session } from '@reeve/sdk-core/connection/session-access';
import { parseRetryFlags, unknownStartError } from '@reeve/sdk-core/families/retry-errors';
import {
  type AcceptedRetry,
  hasStart,
  indexLogs,
  listStartNames,
  RetryPlanner,
  repeatsWork,
} from '@reeve/sdk-core/families/retry-planner';
import { ReeveError } from '@reeve/sdk-core/reeve-error';
import type { RetryFlags } from '@reeve/sdk-core/results/task-handle';
import { invalidArgument } from '@reeve/sdk-core/submit/argument-checks';
import { type IndexFilter, type LeftOutTask, TaskIdList, type TaskIndex } from '@reeve/task-index';
import {
  findOnceMarked,
  findReplaced,
  hasBegun,
  readFamilyOutlines,
  readKeys,
  requireCurrentData,
  type TaskLog,
} from '@reeve/task-store';
import { findValue, isLatestOnly, isSuperseded, type TaskId } from '@reeve/tasks';
import { Ancestry } from './ancestry.ts';
import { NameTally } from './name-tally.ts';
import { readTaskOutlines, toBatches } from './queued-tasks.ts';

const READ_MAX = 1_000;
/** The error about an unknown step lists at most this many others. */
const STEP_NAMES_MAX = 100;
/** A rerun replaces its original, unless it was cancelled. */
const REPLACING_OUTCOMES = ['succeeded', 'failed', 'lost', 'expired'] as const;

type Reason = LeftOutTask['reason'];

interface Selection extends RetryFlags {
  /** The tasks to retry. */
  readonly chosen: IndexFilter;
  readonly includeOnce: boolean;
}

/**
 * Finds the selected tasks that a bulk retry leaves out. It plans the retry of each root as a retry by id does, and the
 * descendants of a root belong to that plan. Unlike a retry by id, it repeats neither at-most-once work nor a replaced task.
 */
export class RetryScope {
  readonly #session: ReeveSession;
  readonly #selection: Selection;
  readonly #flags: RetryFlags;
  readonly #planner: RetryPlanner;
  readonly #ancestry: Ancestry;
  /** Selected tasks that may have a parent, with their finish times. */
  readonly #children = new Map<TaskId, number>();
  /** For a retry from a step or a release: the tasks that are not selected only because they are at-most-once. */
  readonly #skippedOnce = new TaskIdList();
  /** Tasks that have a rerun. */
  readonly #originals = new Set<TaskId>();
  /** The calls that have succeeded and are not undone, and that the flags repeat. */
  readonly #repeated = new NameTally();
  readonly #stepNames = new Set<string>();
  #hasMatch = false;
  #firstRefusal: ReeveError | undefined;

  /** @throws ReeveError `invalid_argument` */
  constructor(session: ReeveSession, selection: Selection) {
    // No filter tells the tasks that were cancelled for the repair from those that their users have cancelled.
    if (selection.fromRelease !== undefined && selection.chosen.state?.includes('cancelled'))
      throw invalidArgument('A retry from a release cannot select cancelled tasks by filter.', {
        advice: 'It would also revive those that users have cancelled. Pass the ids of the tasks to repair.',
      });
    this.#session = session;
    this.#selection = selection;
    this.#flags = parseRetryFlags(selection);
    this.#planner = new RetryPlanner(session);
    this.#ancestry = new Ancestry(session);
  }

  /** After `findLeftOut`: names the work that the flags repeat, and gives the first refusal. */
  get warning(): string | undefined {
    const [repeated, refusal] = [this.#repeated.describe(), this.#firstRefusal];
    const sentences = [
      repeated && `These calls have succeeded, and run again: ${repeated}.`,
      refusal && `${refusal.message} ${refusal.facts.advice}`,
    ];
    return sentences.filter(Boolean).join(' ') || undefined;
  }

  /** Takes an index with tasks of every state, because a rerun counts even while it runs. */
  add(index: TaskIndex): this {
    const { chosen, includeOnce, from, fromRelease } = this.#selection;
    if (!includeOnce && (from ?? fromRelease) !== undefined)
      for (const taskId of index.ids({ ...chosen, repeat: 'once' })) this.#skippedOnce.add(taskId);
    for (const taskId of index.possibleChildren(chosen)) this.#children.set(taskId, index.get(taskId)?.finishedAt ?? 0);
    for (const taskId of index.listOriginals({ state: ['waiting', 'running', ...REPLACING_OUTCOMES] }))
      this.#originals.add(taskId);
    return this;
  }

  /** With `from` or `fromRelease`, only the tasks that have such work count as selected. @throws ReeveError `invalid_argument` */
  async findLeftOut(selected: Iterable<TaskId>, signal: AbortSignal): Promise<ReadonlyMap<TaskId, LeftOutTask>> {
    await this.#ancestry.read([...this.#children.keys()], signal);
    const leftOut = new Map<TaskId, LeftOutTask>();
    /** The selected ancestors that have been planned. */
    const roots = new Map<TaskId, Reason | undefined>();
    for (const generation of this.#ancestry.splitGenerations(selected)) {
      for (const taskIds of toBatches(generation, READ_MAX)) {
        for (const [taskId, reason] of await this.#judge(taskIds, roots, signal)) {
          if (reason !== undefined) leftOut.set(taskId, { reason });
          if (this.#ancestry.has(taskId)) roots.set(taskId, reason);
        }
      }
    }
    if (this.#flags.from !== undefined && !this.#hasMatch && this.#stepNames.size > 0)
      throw unknownStartError(this.#flags, this.#stepNames);
    return leftOut;
  }

  /** Counts the at-most-once tasks that `from` or `fromRelease` would not select with `includeOnce` either. */
  async countUnmatchedOnce(signal: AbortSignal): Promise<number> {
    let count = 0;
    for (const taskIds of toBatches(this.#skippedOnce, READ_MAX))
      await this.#visit(taskIds, signal, async (log) => {
        if (!hasStart(log, this.#flags)) count += 1;
      });
    return count;
  }

  /** Whether a rerun has replaced the task or one of its ancestors since `findLeftOut`. */
  async hasRerun(taskId: TaskId, signal: AbortSignal): Promise<boolean> {
    await this.#readReplaced(this.#ancestry.listLine(taskId), signal);
    return this.#isReplaced(taskId);
  }

  async #judge(
    taskIds: readonly TaskId[],
    roots: ReadonlyMap<TaskId, Reason | undefined>,
    signal: AbortSignal,
  ): Promise<ReadonlyMap<TaskId, Reason | undefined>> {
    const { connection, layout } = this.#session;
    const lines = [...new Set(taskIds.flatMap((taskId) => this.#ancestry.listLine(taskId)))];
    await this.#readReplaced(lines, signal);
    const superseded = new Set(await findSuperseded(this.#session, lines, signal));
    // Retention deletes a succeeded child sooner than its failed parent.
    const guarded = this.#selection.includeOnce ? [] : taskIds;
    const onceParents = new Set(
      await connection.run((client, request) => findOnceMarked({ client, layout }, guarded, request), { signal }),
    );
    const reasons = new Map<TaskId, Reason | undefined>();
    await this.#visit(taskIds, signal, async (log) => {
      const { taskId } = log;
      const reason = this.#findUnmatched(log) ?? this.#findRelated(taskId, { roots, superseded });
      reasons.set(taskId, reason ?? (onceParents.has(taskId) ? 'once' : await this.#plan(log, signal)));
    });
    return reasons;
  }

  async #visit(taskIds: readonly TaskId[], signal: AbortSignal, visit: (log: TaskLog) => Promise<void>): Promise<void> {
    const { connection, layout } = this.#session;
    await connection.run((client, request) => requireCurrentData(client, layout, request), { signal });
    const tasks = await connection.run((client, request) => readFamilyOutlines({ client, layout }, taskIds, request), {
      signal,
    });
    await this.#planner.visitLogs(tasks, { ...untilAborted(signal), isDeep: repeatsWork(this.#flags) }, visit);
  }

  #findUnmatched(log: TaskLog): Reason | undefined {
    if (hasStart(log, this.#flags)) {
      this.#hasMatch = true;
      return undefined;
    }
    if (this.#stepNames.size < STEP_NAMES_MAX) for (const name of listStartNames(log)) this.#stepNames.add(name);
    return 'unmatched';
  }

  #findRelated(
    taskId: TaskId,
    { roots, superseded }: { roots: ReadonlyMap<TaskId, Reason | undefined>; superseded: ReadonlySet<TaskId> },
  ): Reason | undefined {
    const ancestry = this.#ancestry;
    if (ancestry.listAttachedLine(taskId).some((one) => superseded.has(one))) return 'superseded';
    // No repair of its parent reaches a detached child.
    const isAlone = this.#flags.fromRelease !== undefined && ancestry.isDetached(taskId);
    const above = isAlone ? [] : ancestry.listLine(taskId).slice(1);
    // A repeated bulk retry must not retry the children that the first one has left to their parent.
    const isCovered = above.some((one) => ancestry.findRetriedAt(one) > (this.#children.get(taskId) ?? 0));
    if (isCovered) return 'children';
    if (this.#isReplaced(taskId)) return 'rerun';
    if (above.some((one) => roots.has(one) && (roots.get(one) ?? 'refused') === 'refused')) return 'children';
    return ancestry.isOrphaned(taskId) ? 'orphaned' : undefined;
  }

  /** The retry itself reports the errors that are no refusal. */
  async #plan(log: TaskLog, signal: AbortSignal): Promise<Reason | undefined> {
    try {
      const accepted = await this.#planner.plan(log, this.#flags, { signal });
      if (!this.#selection.includeOnce && (await this.#repeatsOnce(accepted, signal))) return 'once';
      const { reopen, discard } = accepted.plan;
      const repeated = repeatsWork(this.#flags) ? [...reopen, ...discard] : [];
      this.#repeated.add(
        repeated.flatMap(({ name, kind, state, undone }) =>
          state === 'succeeded' && !undone && kind !== 'gate' ? name : [],
        ),
      );
      return undefined;
    } catch (error) {
      if (codeOf(error) === 'task_not_finished' || codeOf(error) === 'task_not_resumable') return undefined;
      if (!(error instanceof ReeveError) || error.code !== 'retry_refused') throw error;
      this.#firstRefusal ??= error;
      return 'refused';
    }
  }

  /** Whether the plan runs an at-most-once task again, or replaces a task that has one inside. */
  async #repeatsOnce({ log, plan }: AcceptedRetry, signal: AbortSignal): Promise<boolean> {
    const calls = [...plan.reopen, ...plan.discard].filter(({ childId }) => childId !== undefined);
    if (calls.length === 0) return false;
    const lacksLogs = !repeatsWork(this.#flags) && calls.some(({ renewed, state }) => renewed && state === 'succeeded');
    const logs = indexLogs(lacksLogs ? await this.#planner.readLog(log.stored, { signal, isDeep: true }) : log);
    return calls.some(({ childId, renewed }) => {
      const child = logs.get(childId as TaskId);
      const again = child === undefined ? [] : renewed ? [...indexLogs(child).values()] : [child];
      return again.some(({ stored }) => stored.spec.repeat === 'once' && hasBegun(stored));
    });
  }

  #isReplaced(taskId: TaskId): boolean {
    // The topmost parent may be deleted, and still named by its rerun.
    return this.#ancestry
      .listLine(taskId)
      .some((one) => this.#originals.has(one) || this.#originals.has(this.#ancestry.findParent(one) ?? one));
  }

  /** Retention deletes a successful rerun sooner than its failed original. */
  async #readReplaced(taskIds: readonly TaskId[], signal: AbortSignal): Promise<void> {
    const { connection, layout } = this.#session;
    for (const some of chunk(taskIds, READ_MAX)) {
      const [, replaced] = await connection.run(
        (client, request) =>
          Promise.all([client.sync(layout.root, request), findReplaced({ client, layout }, some, request)]),
        { signal },
      );
      for (const taskId of replaced) this.#originals.add(taskId);
    }
  }
}

/** Returns those of the tasks that have `unique.latestOnly`, and whose key a later task has taken. */
async function findSuperseded(session: Session, taskIds: readonly TaskId[], signal: AbortSignal) {
  const { connection, layout } = session;
  const keyed = (await readTaskOutlines(session, taskIds, signal)).flatMap(({ taskId, spec }) => {
    const unique = findValue(spec)?.unique;
    return unique && isLatestOnly(unique) ? [{ taskId, unique }] : [];
  });
  if (keyed.length === 0) return [];
  const hashes = keyed.map(({ unique }) => unique.hash);
  const holders = await connection.run((client, request) => readKeys(client, { layout, hashes }, request), { signal });
  return keyed.flatMap(({ taskId, unique }) => (isSuperseded(taskId, unique, holders.get(unique.hash)) ? taskId : []));
}
