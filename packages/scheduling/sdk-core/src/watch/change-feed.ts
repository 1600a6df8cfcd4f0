import { BoundedQueue, deferred } from '@reeve/base';
import type { WatchedEvent } from '@reeve/client';
import { BYTES_PER_READ, readAll, readBatchAt, StreamStore, TaskStore } from '@reeve/task-store';
import { findValue, type Layout, type TaskId, type TaskStatus } from '@reeve/tasks';
import { type ArmedWatch, armWatch } from '../connection/armed-watch.ts';
import type { Call } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { decryptReport } from '../encryption/tasks.ts';
import { ReeveError } from '../reeve-error.ts';
import { taskIdOf } from '../submit/task-id.ts';
import {
  type BatchGiven,
  ChangeReader,
  ProgressReader,
  type ProgressTold,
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
/** The records of as many of the requested tasks as fit into one read. A task without a readable one has `undefined`. */
type Page<T> = ReadonlyMap<TaskId, T | undefined>;

/** The maximum number of changes buffered for the caller. */
const UNREAD_MAX = 100_000;
/** The most changes whose records are read together. */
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
  readonly #flushes: { readonly after: number; readonly resolve: () => void }[] = [];
  #last: RawChange | undefined;
  /** The changes that were offered again in a later place. */
  readonly #repeated = new WeakSet<Unread>();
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
          for (const changes of [this.#catchUp({ kind: 'armed', at: Date.now() }, call), this.#drain(armed, call)])
            for await (const change of changes) yield decryptReport(this.#connection, change);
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
    this.#reorderGranted(change);
  }

  /** A submit under a slot grant creates the assignment just before the task. The feed reports it after the task. */
  #reorderGranted(change: RawChange): void {
    const last = this.#last;
    this.#last = change;
    const isSubmit = change.kind === 'waiting' && change.reason === 'submitted';
    if (!isSubmit || last?.kind !== 'assigned' || last.taskId !== change.taskId) return;
    this.#repeated.add(last);
    this.#offer({ ...last, at: change.at });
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
      yield* this.#complete(this.#take(), call);
    }
  }

  #resolveFlushes(): void {
    const consumed = this.#received - this.#unread.length;
    while ((this.#flushes[0]?.after ?? Number.POSITIVE_INFINITY) <= consumed) this.#flushes.shift()?.resolve();
  }

  #take(): readonly Unread[] {
    const taken: Unread[] = [];
    for (let change = this.#unread.take(); change !== undefined; change = this.#unread.take()) {
      if (change.kind !== 'assigned' || !this.#repeated.has(change)) taken.push(change);
      if (taken.length === BATCH_MAX) break;
    }
    return taken;
  }

  /**
   * Adds the statuses of finished tasks, and the current state to the last `published` change of each task. Drops the change
   * of a task that has been retried since, which has no status. Holds one page of each kind of record at a time.
   */
  async *#complete(changes: readonly Unread[], call: Call): AsyncGenerator<TaskChange | PublishedChange> {
    const lastWrites = new Map(
      changes.flatMap((one) => (one.kind === 'published' ? [[one.taskId, one] as const] : [])),
    );
    const kept = changes.filter((change) => change.kind !== 'published' || lastWrites.get(change.taskId) === change);
    const listTasks = (kind: 'finished' | 'published', from: number) =>
      kept.slice(from).flatMap((change) => (change.kind === kind ? [change.taskId] : []));
    let statuses: Page<TaskStatus> = new Map();
    let states: Page<PublishedChange['published']> = new Map();
    for (const [at, change] of kept.entries()) {
      if (change.kind === 'finished') {
        if (!statuses.has(change.taskId)) statuses = await this.#readStatuses(listTasks('finished', at), call);
        const status = statuses.get(change.taskId);
        if (status !== undefined) yield { ...change, status };
      } else if (change.kind === 'published') {
        if (!states.has(change.taskId)) states = await this.#readStates(listTasks('published', at), call);
        const published = states.get(change.taskId);
        if (published !== undefined) yield { ...change, published };
      } else if (change.kind === 'progress_told') yield* await this.#readProgress(change, call);
      else if (change.kind === 'batch_given') yield* await this.#assignedBy(change, call);
      else if (change.kind === 'armed') yield* this.#catchUp(change, call);
      else yield change;
    }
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

  /**
   * Reports `armed`, and then the tasks that finished before the watch was set, for which no event will arrive. It reads the
   * state of a task after its status, so that a finished task has its final one.
   */
  async *#catchUp(armed: Armed, call: Call): AsyncGenerator<TaskChange | PublishedChange> {
    const taskIds = [...(this.#taskIds ?? [])];
    const open = taskIds.filter((taskId) => !this.#finished.has(taskId));
    const reported = taskIds.filter((taskId) => this.#finished.has(taskId));
    let page = await this.#takeAlreadyFinished(open, armed, call);
    yield armed;
    yield* this.#readCurrentStates(reported, armed, call);
    for (; page.taskIds.length > 0; page = await this.#takeAlreadyFinished(open, armed, call)) {
      yield* this.#readCurrentStates(page.taskIds, armed, call);
      yield* page.finished;
    }
  }

  /** Removes one page of tasks from `open`, and returns them with the changes of those that have finished. */
  async #takeAlreadyFinished(open: TaskId[], { at }: Armed, call: Call) {
    const statuses = await this.#readStatuses(open, call);
    const finished = [...statuses].flatMap(([taskId, status]): readonly TaskChange[] => {
      // Skip tasks whose event arrived during the read. That event reports them, in order.
      if (status === undefined || this.#finished.has(taskId)) return [];
      this.#finished.add(taskId);
      return [{ kind: 'finished', taskId, at, status }];
    });
    return { taskIds: open.splice(0, statuses.size), finished };
  }

  #readCurrentStates(taskIds: readonly TaskId[], { at }: Armed, call: Call) {
    const wanted = this.#options.published === true ? taskIds : [];
    const changes = wanted.map((taskId): Unread => ({ kind: 'published', taskId, at }));
    return this.#complete(changes, call);
  }

  async #readStatuses(taskIds: readonly TaskId[], call: Call): Promise<Page<TaskStatus>> {
    if (taskIds.length === 0) return new Map();
    const found = await this.#connection.repeat(call, (client) =>
      new TaskStore(client, this.#layout).readFirstStatuses(taskIds, call.request),
    );
    return new Map(found.map((status, at) => [taskIds[at] as TaskId, findValue(status)]));
  }

  async #readStates(taskIds: readonly TaskId[], call: Call): Promise<Page<PublishedChange['published']>> {
    const paths = taskIds.map((taskId) => this.#layout.published(taskId));
    const options = { ...call.request, bytesMax: BYTES_PER_READ };
    const results = await this.#connection.repeat(call, (client) => readAll(client, paths, options));
    return new Map(
      taskIds
        .slice(0, results.length)
        .map((taskId, at) => [taskId, new StreamStore(this.#layout, taskId).toState(results[at])]),
    );
  }
}

function overflow(): ReeveError {
  const message = `The watch fell more than ${UNREAD_MAX} changes behind.`;
  return new ReeveError(
    { code: 'watch_overflow', advice: 'Watch fewer tasks, or consume the changes faster.' },
    message,
  );
}
