import { chunk } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { existAll, findCleanUpTasks, TaskChangesStore } from '@reeve/task-store';
import type { TaskId } from '@reeve/tasks';
import type { ReeveSession } from '../connection/session-access.ts';
import { readQueued, type TaskIdSequence } from './queued-tasks.ts';

const TASKS_PER_REQUEST = 200;
/** The wait for cancelled tasks ends once none has finished for this long. */
const QUIET_MS = 2_000;
const POLL_MS = 100;

interface BulkCancellationOptions {
  /** All selected tasks. */
  readonly taskIds: TaskIdSequence;
  readonly queuedUntil?: number | undefined;
  readonly by: string;
  readonly reason?: string | undefined;
  readonly force?: boolean | undefined;
  readonly cascade?: boolean | undefined;
  readonly signal: AbortSignal;
  readonly stop: AbortSignal;
}

/**
 * Cancels a selection of tasks. The attached child of a selected parent is left to that parent's cancellation. Otherwise
 * the parent would see its child fail first, and its own cancellation would then interrupt its compensation. The tasks
 * of a clean-up inherit their parent's tags, so a repeated cancellation selects them, and must skip them.
 */
export class BulkCancellation {
  readonly #session: ReeveSession;
  readonly #options: BulkCancellationOptions;
  readonly #leftToParents = new Set<TaskId>();
  /** Built for the first child. */
  #selected: ReadonlySet<TaskId> | undefined;

  constructor(session: ReeveSession, options: BulkCancellationOptions) {
    this.#session = session;
    this.#options = options;
  }

  /** Cancels a part of the selection, and returns to how many tasks that applied. */
  async cancel(taskIds: readonly TaskId[]): Promise<number> {
    const { connection, layout } = this.#session;
    const { signal, force } = this.#options;
    if (force) return this.#request(taskIds);
    const specs = await readQueued(this.#session, taskIds, this.#options);
    const search = { layout, specs, isOwner: (taskId: TaskId) => this.#isSelected(taskId) };
    const spared = await connection.run((client, request) => findCleanUpTasks(client, search, request), { signal });
    const direct: TaskId[] = [];
    for (const [taskId, spec] of specs) {
      if (spared.has(taskId)) continue;
      const parent = spec.kind === 'found' && spec.value.attached === true ? spec.value.parent : undefined;
      if (parent !== undefined && this.#isSelected(parent)) this.#leftToParents.add(taskId);
      else direct.push(taskId);
    }
    return specs.size - spared.size - direct.length + (await this.#request(direct));
  }

  #isSelected(taskId: TaskId): boolean {
    const { taskIds } = this.#options;
    this.#selected ??= new Set(taskIds.slice(0, taskIds.length));
    return this.#selected.has(taskId);
  }

  /**
   * Waits for the primary, so that a deletion or a count that follows finds the tasks finished. Then cancels the children
   * that no parent has ended, as when it had finished already.
   */
  async finish(): Promise<void> {
    const unfinished = await this.#awaitQuiet();
    const children = unfinished.filter((taskId) => this.#leftToParents.has(taskId));
    for (const some of chunk(children, TASKS_PER_REQUEST)) await this.#request(some);
  }

  /** Returns the unfinished tasks, or none after a stop. */
  async #awaitQuiet(): Promise<readonly TaskId[]> {
    const { connection, layout } = this.#session;
    const { taskIds, signal, stop } = this.#options;
    let [unfinished, changedAt] = [taskIds, performance.now()];
    for (;;) {
      const left: TaskId[] = [];
      for (let start = 0; start < unfinished.length; start += TASKS_PER_REQUEST) {
        if (stop.aborted) return [];
        const some = unfinished.slice(start, start + TASKS_PER_REQUEST);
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

  async #request(taskIds: readonly TaskId[]): Promise<number> {
    const { connection, layout } = this.#session;
    const { by, reason, force, cascade, queuedUntil, signal } = this.#options;
    const details = {
      by,
      queuedUntil,
      ...(reason !== undefined && { reason }),
      ...(force && { force }),
      ...(cascade && { cascade }),
    };
    const changed = await connection.runGuarded(
      (client, request) => new TaskChangesStore(client, layout).cancel(taskIds, { ...request, ...details }),
      { signal },
    );
    return changed.length;
  }
}
