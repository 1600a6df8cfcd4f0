import { setTimeout } from '@reeve/base/timers';
import type { Coordination, RequestOptions } from '@reeve/client';
import { existAll, readOutboxes, readOutboxJoins } from '@reeve/task-store';
import { bucketOf, type Layout, type TaskId, type TaskStatus, taskIdTime } from '@reeve/tasks';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import type { Session } from '../connection/session-access.ts';
import type { HistoryClient } from '../history/history-client.ts';
import { ReeveError } from '../reeve-error.ts';
import { DeadlockFinder } from './deadlocks.ts';
import { joinedRowError, mayBeRelayed, missingRowError } from './outbox-rows.ts';
import type { PendingWaits, Wait } from './pending-waits.ts';
import { unknownTaskError } from './task-result.ts';

const TICK_MS = 500;
const INTERVAL_TICKS_MAX = 30;
/** How long a task that this connection has never seen may take to appear. */
const GRACE_TICKS = 10;

interface WaitMonitorOptions extends Session {
  readonly history: HistoryClient | undefined;
  readonly waits: PendingWaits;
}

interface Progress {
  ticks: number;
  checkAt: number;
  hasExisted: boolean;
  readonly since: number;
  /** The final status, if the task was found in history. */
  archived?: TaskStatus;
}

/**
 * Ends waits that no status event can end: the task is deleted, or is deadlocked with the waiting task. It polls with a backoff,
 * so that a short wait costs no request, and a deletion is noticed even when its event was lost with a connection.
 */
export class WaitMonitor {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;
  readonly #history: HistoryClient | undefined;
  readonly #waits: PendingWaits;
  readonly #progress = new WeakMap<Wait, Progress>();
  readonly #deadlocks = new DeadlockFinder();
  #isTicking = false;

  constructor({ connection, layout, history, waits }: WaitMonitorOptions) {
    this.#history = history;
    this.#connection = connection;
    this.#layout = layout;
    this.#waits = waits;
  }

  /** Starts polling, which stops by itself when no waits are left. */
  start(): void {
    if (!this.#isTicking) this.#scheduleTick();
  }

  #scheduleTick(): void {
    this.#isTicking = !this.#waits.isEmpty;
    if (this.#isTicking) setTimeout(() => void this.#tick(), TICK_MS).unref();
  }

  async #tick(): Promise<void> {
    const due = new Map<Wait, Progress>();
    for (const wait of this.#waits.list()) {
      const hasExisted = wait.origin !== 'by_id';
      const progress = this.#progress.get(wait) ?? { ticks: 0, checkAt: 1, hasExisted, since: Date.now() };
      this.#progress.set(wait, progress);
      progress.ticks += 1;
      if (progress.ticks < progress.checkAt) continue;
      progress.checkAt = progress.ticks + Math.min(progress.ticks, INTERVAL_TICKS_MAX);
      due.set(wait, progress);
    }
    try {
      if (due.size > 0) await this.#connection.run((client, request) => this.#check(client, due, request));
    } catch (error) {
      // A caller without a role gets no watch events. The waits report connection errors themselves.
      const isDenied = error instanceof ReeveError && error.facts.reason === 'no_auth';
      if (isDenied) for (const wait of due.keys()) this.#reject(wait, error);
    }
    this.#scheduleTick();
  }

  async #check(client: Coordination, due: ReadonlyMap<Wait, Progress>, request: RequestOptions): Promise<void> {
    const layout = this.#layout;
    const waits = [...due];
    // A lagging server would not show a task that was just submitted.
    await client.sync(layout.root, request);
    // Read before the tasks: a row that a report no longer counts has its task or its join by then.
    const unseen = waits.flatMap(([{ taskId }, { hasExisted }]) => (hasExisted ? [] : taskId));
    const outboxes = unseen.length === 0 ? [] : await readOutboxes(client, layout, request);
    const joins = outboxes.length === 0 ? [] : await readOutboxJoins({ client, layout }, unseen, request);
    const joined = new Map(joins.map((holder, at) => [unseen[at], holder]));
    const paths = waits.map(([{ taskId }]) => layout.task(taskId));
    const exists = await existAll(client, paths, request);
    const outage = await this.#searchHistory(waits.filter((_, at) => exists[at] !== true));
    const fail = (wait: Wait) => this.#reject(wait, outage ?? unknownTaskError(wait.taskId));
    const existing: Wait[] = [];
    for (const [at, [wait, progress]] of waits.entries()) {
      const holder = joined.get(wait.taskId);
      if (exists[at] === true) {
        progress.hasExisted = true;
        existing.push(wait);
      } else if (progress.archived !== undefined) {
        if (this.#waits.remove(wait)) wait.resolve(progress.archived);
      } else if (progress.hasExisted) fail(wait);
      else if (holder !== undefined) this.#reject(wait, joinedRowError(wait.taskId, holder));
      else if (progress.ticks < GRACE_TICKS) progress.checkAt = Math.min(progress.checkAt, GRACE_TICKS);
      else if (outboxes.length > 0) {
        if (!mayBeRelayed(outboxes, wait.taskId, progress.since))
          this.#reject(wait, outage ?? missingRowError(wait.taskId));
      } else if (await this.#mayBeDeleted(client, wait.taskId, request)) fail(wait);
    }
    for (const [wait, error] of await this.#deadlocks.find(client, { layout, request }, existing))
      this.#reject(wait, error);
  }

  #reject(wait: Wait, error: ReeveError): void {
    if (this.#waits.remove(wait)) wait.reject(error);
  }

  /** Records the archived statuses of missing tasks. Returns the error if history is unavailable. */
  async #searchHistory(missing: readonly (readonly [Wait, Progress])[]): Promise<ReeveError | undefined> {
    try {
      const runs = await this.#history?.get(missing.map(([{ taskId }]) => taskId));
      for (const [{ taskId }, progress] of missing) {
        const run = runs?.get(taskId);
        if (run !== undefined) progress.archived = run.status;
      }
      return undefined;
    } catch (error) {
      if (error instanceof ReeveError && error.code === 'history_unavailable') return error;
      throw error;
    }
  }

  /**
   * `cversion` counts created and deleted children. Without a deletion in its bucket, or a restore since its id was made,
   * the task is yet to be submitted.
   */
  async #mayBeDeleted(client: Coordination, taskId: TaskId, request: RequestOptions): Promise<boolean> {
    const bucket = await client.exists(`${this.#layout.tasks}/${bucketOf(taskId)}`, request);
    if (bucket !== undefined && bucket.cversion > bucket.numChildren) return true;
    const restore = await client.exists(this.#layout.restored, request);
    return restore !== undefined && taskIdTime(taskId) <= restore.mtime;
  }
}
