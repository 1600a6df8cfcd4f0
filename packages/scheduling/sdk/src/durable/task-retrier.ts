import { eachLimited } from '@reeve/base';
import { requireResumable, TaskChangesStore } from '@reeve/task-store';
import type { Layout, Retried, TaskId } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { type FailedChild, FailedChildren, type FinishedParent, ignoreChanged } from './failed-children.ts';

const RETRIES_IN_FLIGHT = 16;

export interface RetryRequest extends CallOptions {
  readonly retried: Retried;
  readonly fresh?: boolean;
  /** Refuses a run that finished later. */
  readonly finishedUntil?: number | undefined;
}

interface Run {
  readonly taskId: TaskId;
  /** Undefined for whichever run is the latest. */
  readonly run: number | undefined;
}

/**
 * Retries finished tasks. A durable task resumes with the children that it had, so those that did not succeed are retried
 * too, unless its handler cancelled them or they were replaced. A child is retried at most once for each run of its parent,
 * however many calls try to begin that run. Listings are cached, so use one instance per operation.
 */
export class TaskRetrier {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;
  readonly #children: FailedChildren;

  constructor({ connection, layout }: { readonly connection: ReconnectingClient; readonly layout: Layout }) {
    this.#connection = connection;
    this.#layout = layout;
    this.#children = new FailedChildren(connection, layout);
  }

  /** @throws ReeveError `task_not_resumable` or `key_taken`, before any task is retried unless two of them share a key */
  async retry(taskId: TaskId, { retried, fresh = false, finishedUntil, ...options }: RetryRequest): Promise<void> {
    const parent = await this.#children.readParent(taskId, options);
    const root = { taskId, run: parent?.run };
    // A fresh retry needs only the wait for cancelled descendants, whose clean-ups would undo the work of the new ones.
    const generations = parent === undefined ? [] : await this.#findDescendants(parent, { ...options, fresh });
    if (!fresh && generations.length > 0) {
      await this.#requireResumable(taskId, options);
      await this.#check(root, { ...options, retried, finishedUntil });
      await this.#retryDescendants(generations, retried, options);
    }
    await this.#redrive(root, { ...options, retried, fresh, finishedUntil });
  }

  /** Throws what `retry` would throw before it retries any task, and writes nothing. */
  async check(taskId: TaskId, { fresh = false, ...options }: Omit<RetryRequest, 'retried'>): Promise<void> {
    await this.#check({ taskId, run: undefined }, options);
    if (fresh) return;
    await this.#requireResumable(taskId, options);
    const parent = await this.#children.readParent(taskId, options);
    if (parent !== undefined) await this.#checkKeys(await this.#findDescendants(parent, options), options);
  }

  /** Returns the children to retry, then the grandchildren, and so on. */
  async #findDescendants(
    root: FinishedParent,
    { fresh, ...options }: Omit<RetryRequest, 'retried'>,
  ): Promise<readonly (readonly FailedChild[])[]> {
    const generations: FailedChild[][] = [];
    const find = async (parent: FinishedParent) => {
      const children = await this.#children.find(parent, options);
      if (!fresh) await this.#children.refuseUndoneWork(parent.taskId, children, options);
      return children;
    };
    for (let found = [await find(root)]; ; ) {
      const children = found.flat().filter(({ isResumed }) => fresh || !isResumed);
      if (children.length === 0) return generations;
      generations.push(children);
      found = [];
      await eachLimited(children, RETRIES_IN_FLIGHT, async ({ taskId, run }) => {
        const parent = await this.#children.readParent(taskId, options).catch(ignoreChanged);
        if (parent?.run === run) found.push(await find(parent));
        if (!fresh) await this.#requireResumable(taskId, options);
      });
    }
  }

  async #retryDescendants(
    generations: readonly (readonly FailedChild[])[],
    { at, by }: Retried,
    options: CallOptions,
  ): Promise<void> {
    await this.#checkKeys(generations, options);
    // Children first, or the parent would see their old statuses.
    for (const children of generations.toReversed()) {
      await eachLimited(toSequences(children), RETRIES_IN_FLIGHT, async (sequence) => {
        for (const child of sequence) {
          const retried = { at, ...(by !== undefined && { by }), resumedBy: child.resumedBy };
          await this.#redrive(child, { ...options, retried }).catch(ignoreChanged);
        }
      });
    }
  }

  async #checkKeys(generations: readonly (readonly FailedChild[])[], options: CallOptions): Promise<void> {
    const keyed = generations.flat().filter(({ keyHash }) => keyHash !== undefined);
    await eachLimited(keyed, RETRIES_IN_FLIGHT, (child) => this.#check(child, options).catch(ignoreChanged));
  }

  #requireResumable(taskId: TaskId, options: CallOptions): Promise<void> {
    const layout = this.#layout;
    return this.#connection.run((client, request) => requireResumable({ client, layout }, taskId, request), options);
  }

  #check({ taskId, run }: Run, { retried, finishedUntil, ...options }: Partial<RetryRequest>): Promise<void> {
    return this.#connection.run(
      (client, request) =>
        new TaskChangesStore(client, this.#layout).checkRedrive(taskId, { ...request, run, retried, finishedUntil }),
      options,
    );
  }

  #redrive({ taskId, run }: Run, { retried, fresh = false, finishedUntil, ...options }: RetryRequest): Promise<void> {
    return this.#connection.runGuarded(
      (client, request) =>
        new TaskChangesStore(client, this.#layout).redrive(taskId, { ...request, run, retried, fresh, finishedUntil }),
      options,
    );
  }
}

/** Children that have a serial key, or share a deduplication key, are retried one by one in the order of their submits. */
function toSequences(children: readonly FailedChild[]): readonly (readonly FailedChild[])[] {
  const sequences = new Map<string, FailedChild[]>();
  const sorted = children.toSorted(
    ({ submission: a }, { submission: b }) => a.zxid - b.zxid || a.position - b.position,
  );
  for (const child of sorted) {
    const name = child.isSerial ? 'serial' : (child.keyHash ?? child.taskId);
    const sequence = sequences.get(name) ?? [];
    sequence.push(child);
    sequences.set(name, sequence);
  }
  return [...sequences.values()];
}
