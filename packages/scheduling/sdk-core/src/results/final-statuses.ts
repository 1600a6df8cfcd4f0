import { deferred } from '@reeve/base';
import type { Layout, TaskId, TaskStatus } from '@reeve/tasks';
import type { Call } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import type { HistoryClient } from '../history/history-client.ts';
import { PendingWaits, type Wait, type WaitTarget } from './pending-waits.ts';
import { SingleWatches } from './single-watches.ts';
import { StatusFollower } from './status-follower.ts';
import { WaitMonitor } from './wait-monitor.ts';

/** Beyond this many tasks, one watch of all statuses is cheaper, provided that this client awaits a good part of them. */
const FEW_WATCHES_MAX = 64;
/** The limit once the statuses have turned out to belong mostly to other clients. */
const WATCHES_MAX = 10_000;

/** Waits for the final statuses of tasks. A wait fails if its task is deleted and not archived, or if it is deadlocked. */
export class FinalStatuses {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;
  /** The waits that begin once the coordinator has caught up. */
  readonly #unsynced = new Set<Wait>();
  #isSyncing = false;
  readonly #waits = new PendingWaits((taskId) => this.#follower.forget(taskId));
  readonly #watches: SingleWatches;
  readonly #follower: StatusFollower;
  readonly #monitor: WaitMonitor;
  #watchesMax = FEW_WATCHES_MAX;
  /** Whether a wait has followed a submit since the last call of `anticipate`. */
  #expectsWait = false;

  constructor(connection: ReconnectingClient, layout: Layout, history?: HistoryClient) {
    this.#connection = connection;
    this.#layout = layout;
    this.#watches = new SingleWatches(connection, layout, this.#waits);
    const onWasteful = () => this.#watchSingly();
    this.#follower = new StatusFollower({ connection, layout, waits: this.#waits, onWasteful });
    this.#monitor = new WaitMonitor({ connection, layout, history, waits: this.#waits });
  }

  /** Starts a wait. One of its callbacks is called once, unless the wait is removed first. */
  add(wait: Wait): void {
    // The coordinator has applied the submit, and the caller has heard nothing about the task since.
    if (wait.followsSubmit === true) {
      this.#expectsWait = true;
      return this.#begin(wait);
    }
    this.#unsynced.add(wait);
    if (!this.#isSyncing) void this.#sync();
  }

  /**
   * Call it right after sending a lone submit. If the last one was awaited, the watch for this one shares its round trip.
   */
  anticipate(taskId: TaskId): void {
    if (this.#expectsWait && !this.#isCrowded) this.#watches.addEarly(taskId);
    this.#expectsWait = false;
  }

  get #isCrowded(): boolean {
    return this.#follower.awaited.size > 0 || this.#watches.size >= this.#watchesMax;
  }

  /**
   * A coordinator that lags may still have the status from before another client's retry. Concurrent waits share a
   * request. Never rejects: a failure is passed to the waits.
   */
  async #sync(): Promise<void> {
    this.#isSyncing = true;
    const call = this.#connection.call({});
    try {
      while (this.#unsynced.size > 0) {
        const waits = [...this.#unsynced];
        await this.#connection.repeat(call, (client) => client.sync(this.#layout.root, call.request));
        for (const wait of waits) if (this.#unsynced.delete(wait)) this.#begin(wait);
      }
    } catch (error) {
      for (const wait of this.#unsynced) if (this.#unsynced.delete(wait)) wait.reject(error);
    } finally {
      this.#isSyncing = false;
      call.dispose();
    }
  }

  #begin(wait: Wait): void {
    this.#waits.add(wait);
    this.#monitor.start();
    if (this.#watches.reuse(wait.taskId)) return;
    if (this.#isCrowded) this.#follower.follow(wait.taskId);
    else this.#watches.add(wait.taskId);
  }

  #watchSingly(): void {
    const { awaited } = this.#follower;
    if (this.#watches.size + awaited.size > WATCHES_MAX) return;
    this.#watchesMax = WATCHES_MAX;
    for (const taskId of awaited) {
      this.#follower.forget(taskId);
      if (!this.#watches.reuse(taskId)) this.#watches.add(taskId);
    }
  }

  remove(wait: Wait): void {
    if (!this.#unsynced.delete(wait)) this.#waits.remove(wait);
  }

  /** Waits until the task has finished or `call` has ended. */
  async wait({ taskId, origin, waiter, followsSubmit }: WaitTarget, call: Call): Promise<TaskStatus> {
    const { promise, resolve, reject } = deferred<TaskStatus>();
    const wait = { taskId, origin, waiter, followsSubmit, resolve, reject };
    this.add(wait);
    try {
      const status = await call.until(promise);
      if (status !== undefined) return status;
      call.check(this.#connection.outage);
      return await promise;
    } finally {
      this.remove(wait);
    }
  }
}
