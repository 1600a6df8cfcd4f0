import { setTimeout } from '@reeve/base/timers';
import { type Client, connect, type WatchedEvent } from '@reeve/client';
import { CliError, interrupted } from '@reeve/command/cli-error';
import { Layout, type TaskId } from '@reeve/tasks';

/** An observed assignment. */
export interface Assigned {
  readonly taskId: TaskId;
  readonly workerId: string;
  readonly at: number;
  /** The number of failovers seen so far. Events arrive in write order. */
  readonly term: number;
}

/** Records timestamped cluster events, using a dedicated client. */
export class Timeline {
  readonly #client: Client;
  readonly #layout = new Layout();
  readonly #assigned: Assigned[] = [];
  /** The number of final statuses observed per task. */
  readonly #finished = new Map<TaskId, number>();
  #terms = 0;
  #changed: () => void = () => {};

  private constructor(client: Client) {
    this.#client = client;
  }

  static async open(servers: string): Promise<Timeline> {
    const client = await connect({ servers });
    const timeline = new Timeline(client);
    await client.watch(timeline.#layout.root, 'persistent_recursive', (event) => timeline.#record(event));
    return timeline;
  }

  /** The number of times that a master has become primary. */
  get terms(): number {
    return this.#terms;
  }

  /** The number of tasks with more than one final status. */
  get finishedTwice(): number {
    return [...this.#finished.values()].filter((times) => times > 1).length;
  }

  firstAssigned(fits: (assigned: Assigned) => boolean): Assigned | undefined {
    return this.#assigned.find(fits);
  }

  hasFinished(taskId: TaskId): boolean {
    return this.#finished.has(taskId);
  }

  /** The tasks currently assigned to a worker. */
  async assignmentsOf(workerId: string): Promise<readonly TaskId[]> {
    return (await this.#client.getChildren(this.#layout.assignmentsOf(workerId))) as readonly TaskId[];
  }

  /** Counts final statuses that were overwritten, which must never happen. */
  async overwritten(taskIds: readonly TaskId[]): Promise<number> {
    const parts = taskIds.map((taskId) => ({ op: 'getData', path: this.#layout.status(taskId) }) as const);
    const results = await this.#client.multiRead(parts);
    return results.filter((result) => 'stat' in result && result.stat.version > 0).length;
  }

  /** Waits until the recorded events satisfy a condition. */
  async until(condition: () => boolean, { what, timeoutMs, signal }: Deadline): Promise<void> {
    const deadline = Date.now() + timeoutMs;
    while (!condition()) {
      const leftMs = deadline - Date.now();
      if (signal.aborted) throw interrupted();
      if (leftMs <= 0) throw timeoutError(what, timeoutMs);
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, Math.min(leftMs, POLL_MS));
        this.#changed = () => {
          clearTimeout(timer);
          resolve();
        };
      });
    }
  }

  /** Resolves once a quorum is available. A plain read would not prove that. */
  reachQuorum(): Promise<void> {
    return this.#client.sync(this.#layout.root);
  }

  close(): Promise<void> {
    return this.#client.close();
  }

  #record({ type, path }: WatchedEvent): void {
    if (path === this.#layout.primary && type === 'data_changed') this.#terms += 1;
    const place = type === 'created' ? this.#layout.locate(path) : undefined;
    if (place?.kind === 'assignment') {
      const { taskId, workerId } = place;
      this.#assigned.push({ taskId, workerId, at: Date.now(), term: this.#terms });
    }
    if (place?.kind === 'status') this.#finished.set(place.taskId, (this.#finished.get(place.taskId) ?? 0) + 1);
    this.#changed();
  }
}

/** A timeout, and a description of the awaited event for the error message. */
export interface Deadline {
  readonly what: string;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

/** Conditions are rechecked at this interval even without events. */
const POLL_MS = 100;

function timeoutError(what: string, timeoutMs: number): CliError {
  const message = `Timed out after ${timeoutMs / 1000} s waiting for ${what}`;
  return new CliError({ code: 'different' }, message);
}
