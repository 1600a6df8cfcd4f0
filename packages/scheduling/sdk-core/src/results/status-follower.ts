import type { WatchedEvent } from '@reeve/client';
import { decodeStatusEvent, TaskStore } from '@reeve/task-store';
import type { Layout, TaskId } from '@reeve/tasks';
import { type ArmedWatch, armWatch } from '../connection/armed-watch.ts';
import type { Call } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import type { Session } from '../connection/session-access.ts';
import type { PendingWaits } from './pending-waits.ts';

/** The number of statuses per read. */
const READ_BATCH = 1_000;
/** A watch of one task is taken to cost as much as this many events. */
const EVENTS_PER_WATCH = 8;
/** Unwanted events that are always tolerated: a client's own tasks may finish before it waits for them. */
const UNWANTED_EVENTS_MIN = 1_000;

interface StatusFollowerOptions extends Session {
  readonly waits: PendingWaits;
  /** Called when the events of other tasks have cost more than a watch for each awaited task would. */
  readonly onWasteful: () => void;
}

/**
 * Serves any number of waiters with one recursive watch, and reads the announced statuses in batches. It runs while
 * there are waiters, across sessions.
 */
export class StatusFollower {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;
  readonly #waits: PendingWaits;
  readonly #awaited = new Set<TaskId>();
  /** Awaited tasks that may have a status: announced, or not read since the watch was set. */
  readonly #unchecked = new Set<TaskId>();
  #wake: () => void = () => {};
  #isFollowing = false;
  readonly #onWasteful: () => void;
  /** The unwanted events that wanted ones have not made up for. */
  #unwanted = 0;

  constructor({ connection, layout, waits, onWasteful }: StatusFollowerOptions) {
    this.#onWasteful = onWasteful;
    this.#connection = connection;
    this.#layout = layout;
    this.#waits = waits;
  }

  get awaited(): ReadonlySet<TaskId> {
    return this.#awaited;
  }

  follow(taskId: TaskId): void {
    this.#awaited.add(taskId);
    this.#markUnchecked(taskId);
    if (!this.#isFollowing) void this.#run();
  }

  forget(taskId: TaskId): void {
    this.#unchecked.delete(taskId);
    if (this.#awaited.delete(taskId) && this.#awaited.size === 0) this.#wake();
  }

  #markUnchecked(taskId: TaskId): void {
    this.#unchecked.add(taskId);
    this.#wake();
  }

  /** Never rejects. A failure is passed to all waiters. */
  async #run(): Promise<void> {
    this.#isFollowing = true;
    const call = this.#connection.call({});
    try {
      while (this.#awaited.size > 0) await this.#followSession(call);
    } catch (error) {
      for (const taskId of this.#awaited) this.#waits.rejectAll(taskId, error);
    } finally {
      this.#isFollowing = false;
      call.dispose();
    }
  }

  async #followSession(call: Call): Promise<void> {
    const armed = await this.#arm(call);
    this.#recheckAll();
    try {
      while (!armed.hasEnded() && this.#awaited.size > 0) {
        if (this.#unchecked.size > 0) await this.#check(call);
        else await call.until(this.#sleep());
        call.check();
      }
    } finally {
      await armed.disarm();
    }
  }

  #sleep(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve;
    });
  }

  #arm(call: Call): Promise<ArmedWatch> {
    return this.#connection.repeat(call, (client) =>
      armWatch(client, {
        path: this.#layout.statuses,
        request: call.request,
        onEvent: (event) => this.#onEvent(event),
        onGap: () => this.#recheckAll(),
        onEnd: () => this.#wake(),
      }),
    );
  }

  /** Any status may have been written while there was no watch. */
  #recheckAll(): void {
    for (const taskId of this.#awaited) this.#markUnchecked(taskId);
  }

  #onEvent(event: WatchedEvent): void {
    if (event.type !== 'created') return;
    const taskId = event.path.slice(event.path.lastIndexOf('/') + 1) as TaskId;
    if (!this.#awaited.has(taskId)) return this.#countUnwanted();
    this.#unwanted = Math.max(0, this.#unwanted - EVENTS_PER_WATCH);
    const status = event.content && decodeStatusEvent(event.content);
    if (status === undefined) this.#markUnchecked(taskId);
    else this.#waits.resolveAll(taskId, status);
  }

  #countUnwanted(): void {
    this.#unwanted += 1;
    if (this.#unwanted < UNWANTED_EVENTS_MIN + EVENTS_PER_WATCH * this.#awaited.size) return;
    this.#unwanted = 0;
    this.#onWasteful();
  }

  /** Removes the tasks before they are read, so that an event during the read queues them again. */
  #takeUnchecked(): readonly TaskId[] {
    const taken = this.#unchecked.values().take(READ_BATCH).toArray();
    for (const taskId of taken) this.#unchecked.delete(taskId);
    return taken;
  }

  async #check(call: Call): Promise<void> {
    const taskIds = this.#takeUnchecked();
    const statuses = await this.#connection.repeat(call, (client) =>
      new TaskStore(client, this.#layout).readStatuses(taskIds, call.request),
    );
    for (const [at, status] of statuses.entries()) {
      const taskId = taskIds[at] as TaskId;
      if (status.kind === 'found') this.#waits.resolveAll(taskId, status.value);
      if (status.kind === 'unreadable') this.#waits.rejectAll(taskId, status.error);
    }
  }
}
