import { type Backoff, backoffMs, codeOf, eachLimited } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import {
  existAll,
  isRetriedSince,
  readAll,
  requireResumable,
  TaskChangesStore,
  TaskStore,
  toSpecResult,
} from '@reeve/task-store';
import {
  buckets,
  classifyWork,
  isSettledChild,
  type Layout,
  type RecordResult,
  type Retried,
  type TaskId,
  type TaskSpec,
} from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { listFolders } from '../query/task-scan.ts';
import { ChildListings, type Folder } from './child-listings.ts';

const RETRIES_IN_FLIGHT = 16;
const POLLING: Backoff = { baseMs: 20, factor: 2, ceilingMs: 1_000, jitter: 0.5 };

interface FinishedParent {
  readonly taskId: TaskId;
  readonly journalZxid: number;
  /** The czxid of its status, if it was cancelled. */
  readonly cancelledZxid: number | undefined;
}

export interface RetryRequest extends CallOptions {
  readonly retried: Retried;
  readonly fresh?: boolean;
  /** Refuses a run that finished later. */
  readonly finishedUntil?: number | undefined;
}

/**
 * Retries finished tasks. A durable task resumes with the children that it had, so those that did not succeed are retried
 * too, unless its handler cancelled them or they were replaced. Listings are cached, so use one instance per operation.
 */
export class TaskRetrier {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;
  readonly #listings = new ChildListings();
  /** The children found so far that have a deduplication key. */
  readonly #keyed = new Set<TaskId>();

  constructor({ connection, layout }: { readonly connection: ReconnectingClient; readonly layout: Layout }) {
    this.#connection = connection;
    this.#layout = layout;
  }

  /** @throws ReeveError `task_not_resumable` or `key_taken`, before any task is retried unless two of them share a key */
  async retry(taskId: TaskId, { retried, fresh = false, finishedUntil, ...options }: RetryRequest): Promise<void> {
    if (fresh) await this.#awaitCancelledDescendants(taskId, options);
    const generations = fresh ? [] : await this.#findFailedDescendants(taskId, options);
    if (generations.length > 0) await this.#check(taskId, { ...options, finishedUntil });
    const keyed = generations.flat().filter((child) => this.#keyed.has(child));
    await eachLimited(keyed, RETRIES_IN_FLIGHT, (child) => this.#check(child, options).catch(ignoreChanged));
    const { at, by } = retried;
    // Children first, or the parent would see their old statuses.
    for (const children of generations.toReversed()) {
      await eachLimited(children, RETRIES_IN_FLIGHT, (child) =>
        this.#redrive(child, { ...options, retried: { at, ...(by !== undefined && { by }) } }).catch(ignoreChanged),
      );
    }
    await this.#redrive(taskId, { ...options, retried, fresh, finishedUntil });
  }

  #check(taskId: TaskId, { finishedUntil, ...options }: Omit<RetryRequest, 'retried'>): Promise<void> {
    return this.#connection.run(
      (client, request) =>
        new TaskChangesStore(client, this.#layout).checkRedrive(taskId, { ...request, finishedUntil }),
      options,
    );
  }

  #redrive(taskId: TaskId, { retried, fresh = false, finishedUntil, ...options }: RetryRequest): Promise<void> {
    return this.#connection.runGuarded(
      (client, request) =>
        new TaskChangesStore(client, this.#layout).redrive(taskId, { ...request, retried, fresh, finishedUntil }),
      options,
    );
  }

  /** Their clean-ups would otherwise undo the work of the new children. */
  async #awaitCancelledDescendants(taskId: TaskId, options: CallOptions): Promise<void> {
    for (let parents = [taskId]; parents.length > 0; ) {
      const children: (readonly TaskId[])[] = [];
      await eachLimited(parents, RETRIES_IN_FLIGHT, async (parent) => {
        children.push(await this.#findFailedChildren(parent, options));
      });
      parents = children.flat();
    }
  }

  /** Returns the children to retry, then the grandchildren, and so on. */
  async #findFailedDescendants(taskId: TaskId, options: CallOptions): Promise<readonly (readonly TaskId[])[]> {
    const layout = this.#layout;
    const generations: TaskId[][] = [];
    for (let parents = [taskId]; ; ) {
      const children: TaskId[] = [];
      await eachLimited(parents, RETRIES_IN_FLIGHT, async (parent) => {
        for (const child of await this.#findFailedChildren(parent, options)) children.push(child);
        // The write checks a task without children to retry itself.
        if (parent !== taskId || children.length > 0)
          await this.#connection.run(
            (client, request) => requireResumable({ client, layout }, parent, request),
            options,
          );
      });
      if (children.length === 0) return generations;
      generations.push(children);
      parents = children;
    }
  }

  /** Waits for those that are being cancelled with the parent. */
  async #findFailedChildren(parent: TaskId, options: CallOptions): Promise<readonly TaskId[]> {
    const layout = this.#layout;
    const ended = await this.#connection.run((client, request) => this.#readParent(client, parent, request), options);
    if (ended === undefined) return [];
    const folder = ended.cancelledZxid === undefined ? 'statuses' : 'tasks';
    const candidates = await this.#listings.find(parent, folder, (name) => this.#list(name, options));
    await this.#awaitStopped(ended, candidates, options);
    return this.#connection.run(async (client, request) => {
      const store = new TaskStore(client, layout);
      const statuses = await store.readStatuses(candidates, request);
      const failed = candidates.filter(
        (_, at) => statuses[at]?.kind === 'found' && !isSettledChild(statuses[at].value),
      );
      const specs = await store.readSpecs(failed, request);
      for (const [at, spec] of specs.entries())
        if (spec.kind === 'found' && spec.value.unique !== undefined) this.#keyed.add(failed[at] as TaskId);
      return failed.filter((_, at) => isChildOf(ended, specs[at]));
    }, options);
  }

  /** A cancelled parent may finish before its children. Retried then, it would only receive their cancellations. */
  async #awaitStopped(parent: FinishedParent, candidates: readonly TaskId[], options: CallOptions): Promise<void> {
    const { cancelledZxid } = parent;
    if (cancelledZxid === undefined) return;
    const layout = this.#layout;
    await this.#connection.run(async (client, _request, call) => {
      let stopping = candidates;
      for (let round = 1; ; round += 1) {
        const statuses = [parent.taskId, ...stopping].map((taskId) => layout.status(taskId));
        const [isParentFinished, ...isFinished] = await existAll(client, statuses, call.request);
        const unfinished = stopping.filter((_, at) => !isFinished[at]);
        const tasks = await readAll(
          client,
          unfinished.map((taskId) => layout.task(taskId)),
          call.request,
        );
        stopping = unfinished.filter(
          (_, at) => isChildOf(parent, toSpecResult(tasks[at])) && !isRetriedSince(tasks[at], cancelledZxid),
        );
        if (stopping.length === 0 || !isParentFinished) return;
        await call.pause(backoffMs(POLLING, round, Math.random));
        call.check({ what: `child ${stopping[0]} is still being cancelled. Retry later, or force its cancellation.` });
      }
    }, options);
  }

  /** Returns undefined unless the task is a finished durable handler. A workflow retries its failed steps itself. */
  async #readParent(
    client: Coordination,
    taskId: TaskId,
    request: RequestOptions,
  ): Promise<FinishedParent | undefined> {
    const layout = this.#layout;
    const [, journal] = await Promise.all([
      client.sync(layout.root, request),
      client.exists(layout.stepsOf(taskId), request),
    ]);
    if (journal === undefined) return undefined;
    const store = new TaskStore(client, layout);
    const [[spec], [status]] = await Promise.all([
      store.readSpecs([taskId], request),
      store.readStatuses([taskId], request),
    ]);
    if (status?.kind === 'missing' || spec?.kind !== 'found' || classifyWork(spec.value.work).kind !== 'handler')
      return undefined;
    const isCancelled = status?.kind === 'found' && status.value.outcome === 'cancelled';
    return { taskId, journalZxid: journal.czxid, cancelledZxid: isCancelled ? status.czxid : undefined };
  }

  async #list(folder: Folder, options: CallOptions): Promise<readonly TaskId[]> {
    const folders = buckets.map((bucket) => `${this.#layout[folder]}/${bucket}`);
    return (await this.#connection.run((client, request) => listFolders(client, folders, request), options)).flat();
  }
}

/** An older child belongs to a journal that a fresh retry has discarded. */
function isChildOf({ taskId, journalZxid }: FinishedParent, spec: RecordResult<TaskSpec> | undefined): boolean {
  return (
    spec?.kind === 'found' && spec.value.parent === taskId && spec.value.attached === true && spec.czxid > journalZxid
  );
}

/** Ignores that another client has retried or deleted a child. */
function ignoreChanged(error: unknown): void {
  if (codeOf(error) !== 'task_not_finished' && codeOf(error) !== 'task_unknown') throw error;
}
