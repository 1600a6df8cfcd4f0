import { deferred } from '@reeve/base';
import type { WatchedEvent } from '@reeve/client';
import { decodeStatusEvent, TaskStore } from '@reeve/task-store';
import type { Layout, TaskId, TaskStatus } from '@reeve/tasks';
import { type ArmedWatch, armWatch } from '../connection/armed-watch.ts';
import type { Call } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';

/** The number of statuses per read. */
const READ_BATCH = 1_000;

interface Awaited {
  readonly promise: Promise<TaskStatus>;
  readonly resolve: (status: TaskStatus) => void;
  readonly reject: (error: unknown) => void;
  callers: number;
}

/**
 * Serves any number of waiters with one recursive watch, and reads the announced statuses in batches. It runs while
 * there are waiters, across sessions.
 */
export class StatusFollower {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;
  readonly #awaited = new Map<TaskId, Awaited>();
  /** Awaited tasks that may have a status: announced, or not read since the watch was set. */
  readonly #unchecked = new Set<TaskId>();
  #wake = deferred();
  #isFollowing = false;

  constructor(connection: ReconnectingClient, layout: Layout) {
    this.#connection = connection;
    this.#layout = layout;
  }

  get isFollowing(): boolean {
    return this.#isFollowing;
  }

  async wait(taskId: TaskId, call: Call): Promise<TaskStatus> {
    const awaited = this.#enter(taskId);
    try {
      const status = await call.until(awaited.promise);
      if (status !== undefined) return status;
      call.check();
      return await awaited.promise;
    } finally {
      awaited.callers -= 1;
      if (awaited.callers === 0 && this.#awaited.get(taskId) === awaited) this.#forget(taskId);
    }
  }

  #enter(taskId: TaskId): Awaited {
    const awaited = this.#awaited.get(taskId) ?? newAwaited();
    awaited.callers += 1;
    this.#awaited.set(taskId, awaited);
    this.#unchecked.add(taskId);
    this.#wake.resolve();
    if (!this.#isFollowing) void this.#follow();
    return awaited;
  }

  #forget(taskId: TaskId): void {
    this.#awaited.delete(taskId);
    this.#unchecked.delete(taskId);
    this.#wake.resolve();
  }

  /** Never rejects. A failure is passed to all waiters. */
  async #follow(): Promise<void> {
    this.#isFollowing = true;
    const call = this.#connection.call({});
    try {
      while (this.#awaited.size > 0) await this.#followSession(call);
    } catch (error) {
      for (const awaited of this.#awaited.values()) awaited.reject(error);
      this.#awaited.clear();
      this.#unchecked.clear();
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
        this.#wake = deferred();
        if (this.#unchecked.size > 0) await this.#check(call);
        else await call.until(this.#wake.promise);
        call.check();
      }
    } finally {
      await armed.disarm();
    }
  }

  #arm(call: Call): Promise<ArmedWatch> {
    return this.#connection.repeat(call, (client) =>
      armWatch(client, {
        path: this.#layout.statuses,
        request: call.request,
        onEvent: (event) => this.#onEvent(event),
        onGap: () => this.#recheckAll(),
        onEnd: () => this.#wake.resolve(),
      }),
    );
  }

  /** Any status may have been written while there was no watch. */
  #recheckAll(): void {
    for (const taskId of this.#awaited.keys()) this.#unchecked.add(taskId);
    this.#wake.resolve();
  }

  #onEvent(event: WatchedEvent): void {
    if (event.type !== 'created') return;
    const taskId = event.path.slice(event.path.lastIndexOf('/') + 1) as TaskId;
    const awaited = this.#awaited.get(taskId);
    if (awaited === undefined) return;
    const status = event.content && decodeStatusEvent(event.content);
    if (status !== undefined) return awaited.resolve(status);
    this.#unchecked.add(taskId);
    this.#wake.resolve();
  }

  /** Removes the tasks before they are read, so that an event during the read queues them again. */
  #takeUnchecked(): readonly TaskId[] {
    const taken: TaskId[] = [];
    for (const taskId of this.#unchecked) {
      if (taken.length === READ_BATCH) break;
      taken.push(taskId);
      this.#unchecked.delete(taskId);
    }
    return taken;
  }

  async #check(call: Call): Promise<void> {
    const taskIds = this.#takeUnchecked();
    const statuses = await this.#connection.repeat(call, (client) =>
      new TaskStore(client, this.#layout).readStatuses(taskIds, call.request),
    );
    for (const [at, status] of statuses.entries()) {
      const awaited = this.#awaited.get(taskIds[at] as TaskId);
      if (status.kind === 'found') awaited?.resolve(status.value);
      if (status.kind === 'unreadable') awaited?.reject(status.error);
    }
  }
}

function newAwaited(): Awaited {
  let resolve: Awaited['resolve'] = () => {};
  let reject: Awaited['reject'] = () => {};
  const promise = new Promise<TaskStatus>((fulfil, fail) => {
    resolve = fulfil;
    reject = fail;
  });
  // All waiters may have left by the time it rejects.
  promise.catch(() => {});
  return { promise, resolve, reject, callers: 0 };
}
