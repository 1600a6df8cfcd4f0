import { chunk } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import type { ReeveSession } from '@reeve/sdk-core/connection/session-access';
import { existAll, findCleanUpTasks, readCancellation, TaskChangesStore } from '@reeve/task-store';
import { type Canceller, findValue, type TaskId, type TaskSpec } from '@reeve/tasks';
import { readQueued, slices, TASKS_PER_READ, type TaskIdSequence } from './queued-tasks.ts';

/** The wait for cancelled tasks ends once none has finished for this long. */
const QUIET_MS = 2_000;
const POLL_MS = 100;

interface BulkCancellationOptions {
  /** All selected tasks. */
  readonly taskIds: TaskIdSequence;
  readonly queuedUntil?: number | undefined;
  readonly by?: string | undefined;
  readonly reason?: string | undefined;
  readonly force?: boolean | undefined;
  readonly cascade?: boolean | undefined;
  readonly signal: AbortSignal;
  readonly stop: AbortSignal;
}

/** The tasks that a part of a cancellation has changed, and how many it has skipped. */
interface Cancelled {
  readonly done: readonly TaskId[];
  readonly skipped: number;
}

/**
 * Cancels a selection of tasks. A parent must learn of its own cancellation before that of its child, or it would fail,
 * or be interrupted in its compensation. So a child that the cancellation of a selected parent reaches is left to that,
 * and any other child of such a parent is cancelled after it. The tasks of a clean-up inherit their parent's tags, so a
 * repeated cancellation selects them, and must skip them.
 */
export class BulkCancellation {
  readonly #session: ReeveSession;
  readonly #options: BulkCancellationOptions;
  /** The children that the cancellation of a parent reaches, with those parents. */
  readonly #leftToParents = new Map<TaskId, TaskId>();
  /** The children to cancel after their parents, with those parents. */
  readonly #postponed = new Map<TaskId, TaskId>();
  /** Built for the first child. */
  #selected: ReadonlySet<TaskId> | undefined;

  constructor(session: ReeveSession, options: BulkCancellationOptions) {
    this.#session = session;
    this.#options = options;
  }

  /** Cancels a part of the selection. The result does not count the children that `cancelPostponed` takes. */
  async cancel(taskIds: readonly TaskId[]): Promise<Cancelled> {
    const { force, cascade } = this.#options;
    const direct: TaskId[] = [];
    const left: TaskId[] = [];
    let postponed = 0;
    for (const [taskId, spec] of await this.#readUnspared(taskIds)) {
      const parent = spec?.parent !== undefined && this.#isSelected(spec.parent) ? spec.parent : undefined;
      if (parent === undefined || (force && spec?.attached !== undefined)) direct.push(taskId);
      else if (spec?.attached ?? cascade) {
        this.#leftToParents.set(taskId, parent);
        left.push(taskId);
      } else {
        this.#postponed.set(taskId, parent);
        postponed += 1;
      }
    }
    const done = [...left, ...(await this.#request(direct))];
    return { done, skipped: taskIds.length - postponed - done.length };
  }

  /** Cancels the postponed children, one generation at a time. Call it after the last `cancel`. */
  async *cancelPostponed(): AsyncGenerator<Cancelled> {
    const postponed = this.#postponed;
    while (postponed.size > 0) {
      const eldest = [...postponed.keys()].filter((taskId) => !postponed.has(postponed.get(taskId) as TaskId));
      // Deleting and resubmitting ids can form a cycle.
      const children = eldest.length > 0 ? eldest : [...postponed.keys()];
      await this.#awaitQuiet([...new Set(children.map((taskId) => postponed.get(taskId) as TaskId))]);
      for (const some of chunk(children, TASKS_PER_READ)) {
        if (this.#options.stop.aborted) return;
        const done = await this.#request(some);
        for (const taskId of some) postponed.delete(taskId);
        yield { done, skipped: some.length - done.length };
      }
    }
  }

  /**
   * Waits for the primary, so that a deletion or a count that follows finds the tasks finished. Then cancels the children
   * that no parent has ended, because it had finished already or has no worker. In the second case it acts for the parent:
   * a workflow would otherwise take the cancellation of a step for an allowed failure, and keep it in a retry.
   */
  async finish(): Promise<void> {
    const unfinished = await this.#awaitQuiet(this.#options.taskIds);
    const isUnfinished = new Set(unfinished);
    const children = { parent: [] as TaskId[], operator: [] as TaskId[] };
    for (const [taskId, parent] of this.#leftToParents)
      if (isUnfinished.has(taskId)) children[isUnfinished.has(parent) ? 'parent' : 'operator'].push(taskId);
    for (const canceller of ['operator', 'parent'] as const)
      for (const some of chunk(children[canceller], TASKS_PER_READ)) await this.#request(some, canceller);
  }

  /** Returns the tasks for which `cancel` would request more than an earlier cancellation has. */
  async findUnrequested(taskIds: readonly TaskId[]): Promise<readonly TaskId[]> {
    const { connection, layout } = this.#session;
    const { force, cascade, signal } = this.#options;
    const unspared = [...(await this.#readUnspared(taskIds)).keys()];
    const paths = unspared.map((taskId) => layout.cancel(taskId));
    return connection.run(
      async (client, request) => {
        const isRequested = await existAll(client, paths, request);
        const addsOption = async (taskId: TaskId) => {
          const earlier = force || cascade ? await readCancellation(client, { layout, taskId }) : undefined;
          return (force && !earlier?.force) || (cascade && !earlier?.cascade);
        };
        const isNew = await Promise.all(unspared.map((taskId, at) => !isRequested[at] || addsOption(taskId)));
        return unspared.filter((_, at) => isNew[at]);
      },
      { signal },
    );
  }

  /** Returns the specs of the tasks, except those that were queued after the count or belong to a clean-up. */
  async #readUnspared(taskIds: readonly TaskId[]): Promise<ReadonlyMap<TaskId, TaskSpec | undefined>> {
    const { connection, layout } = this.#session;
    const { signal, force } = this.#options;
    const specs = await readQueued(this.#session, taskIds, this.#options);
    const search = { layout, specs, isOwner: (taskId: TaskId) => this.#isSelected(taskId) };
    const spared = force
      ? undefined
      : await connection.run((client, request) => findCleanUpTasks(client, search, request), { signal });
    return new Map([...specs].flatMap(([taskId, spec]) => (spared?.has(taskId) ? [] : [[taskId, findValue(spec)]])));
  }

  #isSelected(taskId: TaskId): boolean {
    const { taskIds } = this.#options;
    this.#selected ??= new Set(taskIds.slice(0, taskIds.length));
    return this.#selected.has(taskId);
  }

  /** Returns the unfinished tasks, or none after a stop. */
  async #awaitQuiet(taskIds: TaskIdSequence): Promise<readonly TaskId[]> {
    const { connection, layout } = this.#session;
    const { signal, stop } = this.#options;
    let [unfinished, changedAt] = [taskIds, performance.now()];
    for (;;) {
      const left: TaskId[] = [];
      for (const some of slices(unfinished)) {
        if (stop.aborted) return [];
        const paths = some.map((taskId) => layout.status(taskId));
        const exists = await connection.run((client, request) => existAll(client, paths, request), { signal });
        left.push(...some.filter((_, at) => exists[at] !== true));
      }
      if (left.length < unfinished.length) changedAt = performance.now();
      if (left.length === 0 || performance.now() - changedAt > QUIET_MS) return left;
      unfinished = left;
      await sleep(POLL_MS, { signal: stop }).catch(() => {});
    }
  }

  async #request(taskIds: readonly TaskId[], canceller: Canceller = 'operator'): Promise<readonly TaskId[]> {
    const { connection, layout } = this.#session;
    const { by, reason, force, cascade, queuedUntil, signal } = this.#options;
    const details = {
      canceller,
      queuedUntil,
      ...(by !== undefined && { by }),
      ...(reason !== undefined && { reason }),
      ...(force && { force }),
      ...(cascade && { cascade }),
    };
    return connection.runGuarded(
      (client, request) => new TaskChangesStore(client, layout).cancel(taskIds, { ...request, ...details }),
      { signal },
    );
  }
}
