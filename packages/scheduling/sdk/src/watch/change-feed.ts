import { BoundedQueue, deferred } from '@reeve/base';
import type { WatchedEvent } from '@reeve/client';
import {
  countTasksPerRead,
  readAll,
  readBatchAt,
  StreamStore,
  TASKS_PER_FIRST_READ,
  TaskStore,
} from '@reeve/task-store';
import type { Layout, TaskId, TaskStatus } from '@reeve/tasks';
import { type ArmedWatch, armWatch } from '../connection/armed-watch.ts';
import type { Call } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { ReeveError } from '../reeve-error.ts';
import { ProgressReader, type ProgressTold } from '../results/progress-reader.ts';
import { taskIdOf } from '../submit/task-request.ts';
import {
  type BatchGiven,
  ChangeReader,
  type PublishedChange,
  type RawChange,
  type TaskChange,
} from './task-changes.ts';

/** Options for `watch`. */
export interface WatchOptions {
  /** The tasks to watch. Defaults to all. Those that have already finished are reported right after `armed`. */
  readonly taskIds?: TaskId | readonly TaskId[];
  /** Also report `progress` changes, at most once a second per task. */
  readonly progress?: boolean;
  /** Ends the iteration. */
  readonly signal?: AbortSignal;
}

/** Additional options for Reeve's own processes. */
export interface FeedOptions extends WatchOptions {
  readonly published?: boolean;
  /** Called synchronously when a task's spec is rewritten, for example when it moves to another queue. */
  readonly onRewritten?: (taskId: TaskId) => void;
  /** Called synchronously for each watch event, in order with the replies on the same connection. */
  readonly onEvent?: (event: WatchedEvent) => void;
}

type Armed = Extract<TaskChange, { readonly kind: 'armed' }>;
type Unread = RawChange | ProgressTold | BatchGiven | Armed | Omit<PublishedChange, 'published'>;

/** The maximum number of changes buffered for the caller. */
const UNREAD_MAX = 100_000;
/** The number of changes whose statuses are read in one request. */
const BATCH_MAX = 500;

/** Streams task changes in commit order, across sessions. */
export class ChangeFeed {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;
  readonly #options: FeedOptions;
  readonly #taskIds: ReadonlySet<TaskId> | undefined;
  /** The watched tasks that have already been reported as finished. */
  readonly #finished = new Set<TaskId>();
  readonly #reader: ChangeReader;
  readonly #progress: ProgressReader | undefined;
  readonly #unread = new BoundedQueue<Unread>(UNREAD_MAX);
  /** The pending calls of `flush`, each with the number of changes that precede it. */
  /** The most changes per batch that need a record, which follows the size of recent results. */
  #readsMax = TASKS_PER_FIRST_READ;
  readonly #flushes: { readonly after: number; readonly resolve: () => void }[] = [];
  #received = 0;
  #overflow = false;
  #wake = deferred();

  constructor(connection: ReconnectingClient, layout: Layout, options: FeedOptions) {
    this.#connection = connection;
    this.#layout = layout;
    this.#options = options;
    this.#taskIds = options.taskIds === undefined ? undefined : new Set([options.taskIds].flat().map(taskIdOf));
    this.#reader = new ChangeReader(layout);
    if (options.progress === true) this.#progress = new ProgressReader(layout, this.#taskIds);
  }

  async *read(): AsyncGenerator<TaskChange | PublishedChange> {
    const { signal } = this.#options;
    const call = this.#connection.call({ signal });
    try {
      for (;;) {
        const armed = await this.#arm(call);
        try {
          yield* await this.#complete([{ kind: 'armed', at: Date.now() }], call);
          yield* this.#drain(armed, call);
        } finally {
          await armed.disarm();
        }
      }
    } catch (error) {
      if (signal?.aborted !== true) throw error;
    } finally {
      call.dispose();
    }
  }

  /** Resolves when the watch is armed and the caller of `read` has consumed the changes that were received so far. */
  flush(): Promise<void> {
    const { promise, resolve } = deferred();
    this.#flushes.push({ after: this.#received, resolve });
    this.#wake.resolve();
    return promise;
  }

  #arm(call: Call): Promise<ArmedWatch> {
    return this.#connection.repeat(call, (client) =>
      armWatch(client, {
        path: this.#layout.root,
        request: call.request,
        onEvent: (event) => this.#onEvent(event),
        onGap: () => this.#offer({ kind: 'armed', at: Date.now() }),
        onEnd: () => this.#wake.resolve(),
      }),
    );
  }

  #onEvent(event: WatchedEvent): void {
    this.#options.onEvent?.(event);
    if (event.type === 'data_changed') this.#notifyRewritten(event.path);
    if (this.#options.published === true) this.#offerPublished(event);
    const published = this.#progress?.toldBy(event);
    if (published !== undefined) return this.#offer(published);
    const batch = this.#reader.batchGiven(event, Date.now());
    if (batch !== undefined) return this.#offer(batch);
    const change = this.#reader.read(event, Date.now());
    if (change === undefined || this.#taskIds?.has(change.taskId) === false) return;
    if (this.#taskIds !== undefined) this.#trackFinished(change);
    this.#offer(change);
  }

  #offerPublished({ type, path }: WatchedEvent): void {
    const taskId = type === 'deleted' ? undefined : this.#layout.locateJournal(path)?.taskId;
    if (taskId === undefined || path !== this.#layout.published(taskId) || this.#taskIds?.has(taskId) === false) return;
    this.#offer({ kind: 'published', taskId, at: Date.now() });
  }

  #notifyRewritten(path: string): void {
    const { onRewritten } = this.#options;
    const place = onRewritten && this.#layout.locate(path);
    if (place?.kind === 'task') onRewritten?.(place.taskId);
  }

  #trackFinished({ kind, taskId }: RawChange): void {
    if (kind === 'finished') this.#finished.add(taskId);
    if (kind === 'waiting') this.#finished.delete(taskId);
  }

  #offer(change: Unread): void {
    if (this.#unread.offer(change)) this.#received += 1;
    else this.#overflow = true;
    this.#wake.resolve();
  }

  async *#drain(armed: ArmedWatch, call: Call): AsyncGenerator<TaskChange | PublishedChange> {
    while (!armed.hasEnded() || this.#unread.length > 0) {
      if (!armed.hasEnded()) this.#resolveFlushes();
      if (this.#unread.length === 0) await call.until(this.#wake.promise);
      this.#wake = deferred();
      call.check();
      if (this.#overflow) throw overflow();
      yield* await this.#complete(this.#take(), call);
    }
  }

  #resolveFlushes(): void {
    const consumed = this.#received - this.#unread.length;
    while ((this.#flushes[0]?.after ?? Number.POSITIVE_INFINITY) <= consumed) this.#flushes.shift()?.resolve();
  }

  #take(): readonly Unread[] {
    const taken: Unread[] = [];
    let reads = 0;
    for (let change = this.#unread.take(); change !== undefined; change = this.#unread.take()) {
      taken.push(change);
      if (change.kind === 'finished' || change.kind === 'published') reads += 1;
      if (taken.length === BATCH_MAX || reads === this.#readsMax) break;
    }
    return taken;
  }

  /**
   * Adds the statuses of finished tasks. Drops the change of a task that has been retried since, which has no status.
   */
  async #complete(changes: readonly Unread[], call: Call): Promise<readonly (TaskChange | PublishedChange)[]> {
    const finished = changes.flatMap((change) => (change.kind === 'finished' ? [change.taskId] : []));
    const statuses = await this.#readStatuses(finished, call);
    const states = await this.#readPublished(changes, call);
    const complete: (TaskChange | PublishedChange)[] = [];
    for (const change of changes) {
      const status = change.kind === 'finished' ? statuses.get(change.taskId) : undefined;
      if (change.kind === 'progress_told') complete.push(...(await this.#readProgress(change, call)));
      else if (change.kind === 'batch_given') complete.push(...(await this.#assignedBy(change, call)));
      else if (change.kind === 'published') complete.push(...(states.get(change) ?? []));
      else if (change.kind !== 'finished') complete.push(change);
      else if (status !== undefined) complete.push({ ...change, status });
      if (change.kind === 'armed') complete.push(...(await this.#catchUp(change, call)));
    }
    return complete;
  }

  async #assignedBy({ path, workerId, at }: BatchGiven, call: Call): Promise<readonly TaskChange[]> {
    const taskIds = await this.#connection.repeat(call, (client) => readBatchAt(client, path, call.request));
    const wanted = taskIds.filter((taskId) => this.#taskIds?.has(taskId) !== false);
    return wanted.map((taskId) => ({ kind: 'assigned', taskId, at, workerId }));
  }

  async #readProgress({ workerId }: ProgressTold, call: Call): Promise<readonly TaskChange[]> {
    const [record] = await this.#connection.repeat(call, (client) =>
      new TaskStore(client, this.#layout).readProgress([workerId], call.request),
    );
    return record === undefined || this.#progress === undefined ? [] : this.#progress.changesIn(record, workerId);
  }

  /** Returns the current state of each task, for the last of its `published` changes. */
  async #readPublished(
    changes: readonly Unread[],
    call: Call,
  ): Promise<ReadonlyMap<Unread, readonly PublishedChange[]>> {
    const written = changes.filter((change) => change.kind === 'published');
    if (written.length === 0) return new Map();
    const last = [...new Map(written.map((change) => [change.taskId, change])).values()];
    const paths = last.map(({ taskId }) => this.#layout.published(taskId));
    return this.#connection.repeat(call, async (client) => {
      const results = await readAll(client, paths, call.request);
      return new Map(
        last.map((change, at) => {
          const published = new StreamStore(this.#layout, change.taskId).toState(results[at]);
          return [change, published === undefined ? [] : [{ ...change, published }]];
        }),
      );
    });
  }

  /** Reads the states last, so that a finished task has its final one. */
  async #catchUp(armed: Armed, call: Call): Promise<readonly (TaskChange | PublishedChange)[]> {
    const finished = await this.#readAlreadyFinished(armed, call);
    const taskIds = this.#options.published === true ? [...(this.#taskIds ?? [])] : [];
    const states = await this.#readPublished(
      taskIds.map((taskId) => ({ kind: 'published', taskId, at: armed.at })),
      call,
    );
    return [...[...states.values()].flat(), ...finished];
  }

  /** Reports tasks that finished before the watch was set, for which no event will arrive. */
  async #readAlreadyFinished({ at }: Armed, call: Call): Promise<readonly TaskChange[]> {
    const open = [...(this.#taskIds ?? [])].filter((taskId) => !this.#finished.has(taskId));
    const statuses = await this.#readStatuses(open, call);
    // Skip tasks whose event arrived during the read. That event reports them, in order.
    const ended = [...statuses].filter(([taskId]) => !this.#finished.has(taskId));
    return ended.map(([taskId, status]) => {
      this.#finished.add(taskId);
      return { kind: 'finished', taskId, at, status };
    });
  }

  async #readStatuses(taskIds: readonly TaskId[], call: Call): Promise<ReadonlyMap<TaskId, TaskStatus>> {
    const found = new Map<TaskId, TaskStatus>();
    if (taskIds.length === 0) return found;
    const readings = await this.#connection.repeat(call, async (client) => {
      const statuses = await new TaskStore(client, this.#layout).readStatuses(taskIds, call.request);
      this.#readsMax = countTasksPerRead(client, this.#layout.statuses);
      return statuses;
    });
    for (const [at, reading] of readings.entries()) {
      if (reading.kind === 'found') found.set(taskIds[at] as TaskId, reading.value);
    }
    return found;
  }
}

function overflow(): ReeveError {
  const message = `The watch fell more than ${UNREAD_MAX} changes behind.`;
  return new ReeveError(
    { code: 'watch_overflow', advice: 'Watch fewer tasks, or consume the changes faster.' },
    message,
  );
}
