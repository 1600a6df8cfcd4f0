import { deferred } from '@reeve/base';
import type { WatchedEvent } from '@reeve/client';
import { decodeStatusEvent, TaskStore } from '@reeve/task-store';
import type { Layout, TaskId, TaskStatus } from '@reeve/tasks';
import { onSessionEnd } from '../connection/armed-watch.ts';
import type { Call } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import type { HistoryClient } from '../history/history-client.ts';
import { StatusFollower } from './status-follower.ts';
import { type Wait, WaitMonitor } from './wait-monitor.ts';

/** Up to this many tasks get a watch each. Beyond that, they share one recursive watch of all statuses. */
const SINGLE_WATCHES_MAX = 8;

/** Waits for the final statuses of tasks. */
export class FinalStatuses {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;
  readonly #follower: StatusFollower;
  readonly #monitor: WaitMonitor;
  /** Tasks with their own watch. A watch outlives a caller that gives up, and is reused by the next one. */
  readonly #armed = new Map<TaskId, SingleWatch>();

  constructor(connection: ReconnectingClient, layout: Layout, history?: HistoryClient) {
    this.#connection = connection;
    this.#layout = layout;
    this.#follower = new StatusFollower(connection, layout);
    this.#monitor = new WaitMonitor(connection, layout, history);
  }

  /** Waits for the final status of a task. Rejects when the task is deleted and not archived, or the wait is deadlocked. */
  async wait(wait: Wait): Promise<TaskStatus> {
    const { taskId, call } = wait;
    const hasRoom = this.#armed.has(taskId) || this.#armed.size < SINGLE_WATCHES_MAX;
    this.#monitor.add(wait);
    try {
      return await (hasRoom && !this.#follower.isFollowing
        ? this.#waitSingle(taskId, call)
        : this.#follower.wait(taskId, call));
    } catch (error) {
      const archived = this.#monitor.findArchived(wait);
      if (archived === undefined) throw error;
      return archived;
    } finally {
      this.#monitor.remove(wait);
    }
  }

  async #waitSingle(taskId: TaskId, call: Call): Promise<TaskStatus> {
    for (;;) {
      const watch = this.#armed.get(taskId) ?? (await this.#arm(taskId, call));
      const delivered = await call.until(watch.fired);
      call.check();
      // The status most likely exists now, so read it before setting another watch.
      const status = delivered ?? (await this.#read(taskId, call));
      if (status !== undefined) return status;
    }
  }

  async #arm(taskId: TaskId, call: Call): Promise<SingleWatch> {
    const { promise: fired, resolve } = deferred<TaskStatus | undefined>();
    const watch = { fired };
    let stop = () => {};
    const fire = (status?: TaskStatus) => {
      if (this.#armed.get(taskId) === watch) this.#armed.delete(taskId);
      stop();
      resolve(status);
    };
    this.#armed.set(taskId, watch);
    try {
      await this.#connection.repeat(call, async (client) => {
        const onEvent = ({ content }: WatchedEvent) => fire(content && decodeStatusEvent(content));
        const stat = await client.exists(this.#layout.status(taskId), { ...call.request, watch: onEvent });
        // Fire the watch, because other callers that share it may have read before the status existed.
        if (stat !== undefined) fire();
        else stop = onSessionEnd(client, fire);
      });
    } catch (error) {
      fire();
      throw error;
    }
    return watch;
  }

  async #read(taskId: TaskId, call: Call): Promise<TaskStatus | undefined> {
    const [status] = await this.#connection.repeat(call, (client) =>
      new TaskStore(client, this.#layout).readStatuses([taskId], call.request),
    );
    if (status?.kind === 'unreadable') throw status.error;
    return status?.kind === 'found' ? status.value : undefined;
  }
}

/** Resolves when the status is created, with its value if the event carried it, or when the watch is lost. */
interface SingleWatch {
  readonly fired: Promise<TaskStatus | undefined>;
}
