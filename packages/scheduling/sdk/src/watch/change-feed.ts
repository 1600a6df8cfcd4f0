import { BoundedQueue, deferred } from '@reeve/base';
import type { WatchedEvent } from '@reeve/client';
import { readBatchAt, TaskStore } from '@reeve/task-store';
import type { Layout, TaskId, TaskStatus } from '@reeve/tasks';
import { type ArmedWatch, armWatch } from '../connection/armed-watch.ts';
import type { Call } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { ReeveError } from '../reeve-error.ts';
import { ProgressReader, type ProgressTold } from '../results/progress-reader.ts';
import { taskIdOf } from '../submit/task-request.ts';
import { type BatchGiven, ChangeReader, type RawChange, type TaskChange } from './task-changes.ts';

/** What to watch, and how long. */
export interface WatchOptions {
  /**
   * Only the changes of these, or of this one; of all tasks unless given. Those that are finished already are told of
   * behind `armed`.
   */
  readonly taskIds?: TaskId | readonly TaskId[];
  /** Tells how far tasks are too, as `progress`: at most once a second for each. */
  readonly progress?: boolean;
  /** Fires to end the watch: the iteration finishes. */
  readonly signal?: AbortSignal;
}

/** What processes of Reeve are told besides. */
export interface FeedOptions extends WatchOptions {
  /** Called at once when what is asked of a task was written anew: it has another queue, say. */
  readonly onRewritten?: (taskId: TaskId) => void;
  /** Called at once with each event of the watch, in the order of the replies to the same link. */
  readonly onEvent?: (event: WatchedEvent) => void;
}

type Armed = Extract<TaskChange, { readonly kind: 'armed' }>;
type Unread = RawChange | ProgressTold | BatchGiven | Armed;

/** Changes that wait to be read by the caller. */
const UNREAD_MAX = 100_000;
/** Changes that are given out together, after one request for their outcomes. */
const BATCH_MAX = 500;

/** The changes of tasks in the order of the coordinator, from now on, over as many sessions as that takes. */
export class ChangeFeed {
  readonly #link: ReconnectingClient;
  readonly #layout: Layout;
  readonly #options: FeedOptions;
  readonly #taskIds: ReadonlySet<TaskId> | undefined;
  /** Those of `taskIds` whose end was announced already. */
  readonly #ended = new Set<TaskId>();
  readonly #reader: ChangeReader;
  readonly #progress: ProgressReader | undefined;
  readonly #unread = new BoundedQueue<Unread>(UNREAD_MAX);
  #overflow = false;
  #wake = deferred();

  constructor(link: ReconnectingClient, layout: Layout, options: FeedOptions) {
    this.#link = link;
    this.#layout = layout;
    this.#options = options;
    this.#taskIds = options.taskIds === undefined ? undefined : new Set([options.taskIds].flat().map(taskIdOf));
    this.#reader = new ChangeReader(layout);
    if (options.progress === true) this.#progress = new ProgressReader(layout, this.#taskIds);
  }

  async *read(): AsyncGenerator<TaskChange> {
    const { signal } = this.#options;
    const call = this.#link.call({ signal });
    try {
      for (;;) {
        const armed = await this.#arm(call);
        try {
          yield* await this.#complete([{ kind: 'armed', at: Date.now() }], call);
          yield* this.#changesOf(armed, call);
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

  #arm(call: Call): Promise<ArmedWatch> {
    return this.#link.repeat(call, (client) =>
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
    if (event.type === 'data_changed') this.#tellRewritten(event.path);
    const told = this.#progress?.toldBy(event);
    if (told !== undefined) return this.#offer(told);
    const batch = this.#reader.batchGiven(event, Date.now());
    if (batch !== undefined) return this.#offer(batch);
    const change = this.#reader.read(event, Date.now());
    if (change === undefined || this.#taskIds?.has(change.taskId) === false) return;
    if (this.#taskIds !== undefined) this.#noteEnd(change);
    this.#offer(change);
  }

  #tellRewritten(path: string): void {
    const { onRewritten } = this.#options;
    const place = onRewritten && this.#layout.locate(path);
    if (place?.kind === 'task') onRewritten?.(place.taskId);
  }

  #noteEnd({ kind, taskId }: RawChange): void {
    if (kind === 'finished') this.#ended.add(taskId);
    if (kind === 'waiting') this.#ended.delete(taskId);
  }

  #offer(change: Unread): void {
    if (!this.#unread.offer(change)) this.#overflow = true;
    this.#wake.resolve();
  }

  async *#changesOf(armed: ArmedWatch, call: Call): AsyncGenerator<TaskChange> {
    while (!armed.hasEnded() || this.#unread.length > 0) {
      if (this.#unread.length === 0) await call.until(this.#wake.promise);
      this.#wake = deferred();
      call.check();
      if (this.#overflow) throw overflow();
      yield* await this.#complete(this.#take(), call);
    }
  }

  #take(): readonly Unread[] {
    const taken: Unread[] = [];
    for (let change = this.#unread.take(); change !== undefined; change = this.#unread.take()) {
      taken.push(change);
      if (taken.length === BATCH_MAX) break;
    }
    return taken;
  }

  /** Adds what has come of those that finished. One that was redriven meanwhile has no outcome to tell. */
  async #complete(changes: readonly Unread[], call: Call): Promise<readonly TaskChange[]> {
    const finished = changes.flatMap((change) => (change.kind === 'finished' ? [change.taskId] : []));
    const statuses = await this.#readStatuses(finished, call);
    const complete: TaskChange[] = [];
    for (const change of changes) {
      const status = change.kind === 'finished' ? statuses.get(change.taskId) : undefined;
      if (change.kind === 'progress_told') complete.push(...(await this.#progressOf(change, call)));
      else if (change.kind === 'batch_given') complete.push(...(await this.#assignedBy(change, call)));
      else if (change.kind !== 'finished') complete.push(change);
      else if (status !== undefined) complete.push({ ...change, status });
      if (change.kind === 'armed') complete.push(...(await this.#endedBefore(change, call)));
    }
    return complete;
  }

  async #assignedBy({ path, workerId, at }: BatchGiven, call: Call): Promise<readonly TaskChange[]> {
    const taskIds = await this.#link.repeat(call, (client) => readBatchAt(client, path, call.request));
    const wanted = taskIds.filter((taskId) => this.#taskIds?.has(taskId) !== false);
    return wanted.map((taskId) => ({ kind: 'assigned', taskId, at, workerId }));
  }

  async #progressOf({ workerId }: ProgressTold, call: Call): Promise<readonly TaskChange[]> {
    const [record] = await this.#link.repeat(call, (client) =>
      new TaskStore(client, this.#layout).readProgress([workerId], call.request),
    );
    return record === undefined || this.#progress === undefined ? [] : this.#progress.changesIn(record, workerId);
  }

  /** The ends that no event will tell, since they came before the watch. */
  async #endedBefore({ at }: Armed, call: Call): Promise<readonly TaskChange[]> {
    const open = [...(this.#taskIds ?? [])].filter((taskId) => !this.#ended.has(taskId));
    const statuses = await this.#readStatuses(open, call);
    // An event that came before the answer tells of its end itself, in its turn.
    const ended = [...statuses].filter(([taskId]) => !this.#ended.has(taskId));
    return ended.map(([taskId, status]) => {
      this.#ended.add(taskId);
      return { kind: 'finished', taskId, at, status };
    });
  }

  async #readStatuses(taskIds: readonly TaskId[], call: Call): Promise<ReadonlyMap<TaskId, TaskStatus>> {
    const found = new Map<TaskId, TaskStatus>();
    if (taskIds.length === 0) return found;
    const readings = await this.#link.repeat(call, (client) =>
      new TaskStore(client, this.#layout).readStatuses(taskIds, call.request),
    );
    for (const [at, reading] of readings.entries()) {
      if (reading.kind === 'found') found.set(taskIds[at] as TaskId, reading.value);
    }
    return found;
  }
}

function overflow(): ReeveError {
  const message = `more than ${UNREAD_MAX} changes came before they were read`;
  return new ReeveError({ code: 'watch_overflow', advice: 'Watch fewer tasks, or read faster.' }, message);
}
