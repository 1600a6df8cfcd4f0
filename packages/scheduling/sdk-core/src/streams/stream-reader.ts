import { deferred } from '@reeve/base';
import type { Coordination, ReadResult, Znode } from '@reeve/client';
import { decodeStatusEvent, readAll, StreamStore, toSpecResult, unwrapRecord } from '@reeve/task-store';
import {
  isWorkflow,
  LAST_EVENT_SUFFIX,
  listStreamEvents,
  type OpenWait,
  STREAM_START,
  type StreamCursor,
  type TaskId,
  type TaskSpec,
  type TaskStatus,
  toCursorPage,
  toEventId,
} from '@reeve/tasks';
import { type ArmedWatch, armWatch } from '../connection/armed-watch.ts';
import type { Call } from '../connection/call.ts';
import type { Session } from '../connection/session-access.ts';
import { ReeveError } from '../reeve-error.ts';
import { checkEventOptions } from './event-options.ts';
import { StateFollower } from './state-follower.ts';
import type { FollowedEvent, StateEventOptions, TaskEvent } from './stream-types.ts';
import { WaitFollower } from './wait-follower.ts';

export interface StreamSource extends Session {
  readonly taskId: TaskId;
  /** Binds the reader to one task among those that have had this id. Default: the first that it sees. */
  readonly submittedAt?: number | undefined;
  readonly awaitStatus: (signal: AbortSignal) => Promise<TaskStatus>;
}

/** The result of one atomic read. */
interface Snapshot {
  readonly head: ReadResult | undefined;
  /** Absent if it cannot have changed. */
  readonly state?: ReadResult | undefined;
  /** Present if the task has finished. */
  readonly status?: TaskStatus | undefined;
}

/** Reads the events of one task. It reads only when its consumer asks, and its watch keeps at most one head. */
export class StreamReader {
  readonly #source: StreamSource;
  readonly #options: StateEventOptions;
  readonly #state: StateFollower | undefined;
  readonly #waits: WaitFollower | undefined;
  readonly #store: StreamStore;
  readonly #closed = new AbortController();
  readonly #stale = new Set<'head' | 'state' | 'task'>(['task']);
  #cursor: StreamCursor;
  #watch: ArmedWatch | undefined;
  /** The head that came with the last event, until it is used. */
  #carried: Znode | undefined;
  /** The waits that were read, until the output before them has been read too. */
  #heldWaits: readonly OpenWait[] | undefined;
  #wake = deferred();
  #submittedAt: number | undefined;
  #stateJson: string | undefined;
  #status: TaskStatus | undefined;
  #failure: unknown;

  /** @throws ReeveError `invalid_argument` */
  constructor(source: StreamSource, options: StateEventOptions) {
    this.#cursor = checkEventOptions(options);
    this.#state = options.state ? new StateFollower(source, () => this.#mark('head')) : undefined;
    this.#waits = options.waits ? new WaitFollower(source, () => this.#mark('head')) : undefined;
    this.#source = source;
    this.#options = options;
    this.#store = new StreamStore(source.layout, source.taskId);
    this.#submittedAt = source.submittedAt;
  }

  /** Yields the new events after each change. */
  async *read(): AsyncGenerator<readonly FollowedEvent[], void> {
    const { connection } = this.#source;
    const call = connection.call(this.#options);
    this.#awaitStatus();
    try {
      for (;;) {
        if (this.#stale.size === 0) await call.until(this.#wake.promise);
        this.#wake = deferred();
        call.check(connection.outage);
        if (this.#failure !== undefined) throw this.#failure;
        if (this.#waits !== undefined) await this.#readWaits(this.#waits, call);
        const events = await connection.repeat(call, (client) =>
          this.#readNext(client, call).catch((error: unknown) => {
            this.#stale.add('task');
            throw error;
          }),
        );
        const withWaits = this.#waits === undefined ? events : this.#addWaits(events, this.#waits);
        const all = this.#state === undefined ? withWaits : await this.#addState(withWaits, this.#state, call);
        if (all.length > 0) yield all;
        if (events.at(-1)?.type === 'finished') return;
      }
    } finally {
      this.#closed.abort();
      call.dispose();
      void this.#watch?.disarm();
      this.#waits?.close();
      this.#state?.close();
    }
  }

  /** A step stores its chunks before the next wait opens, so a later read of the streams has all that precede these waits. */
  async #readWaits(follower: WaitFollower, call: Call): Promise<void> {
    const waits = await this.#source.connection.repeat(call, (client) => follower.readChange(client, call.request));
    if (waits === undefined) return;
    this.#heldWaits = waits;
    this.#stale.add('task');
  }

  #addWaits(events: readonly TaskEvent[], follower: WaitFollower): readonly FollowedEvent[] {
    const isFinished = events.at(-1)?.type === 'finished';
    if (this.#submittedAt === undefined || (this.#stale.has('task') && !isFinished)) return events;
    const waits = (isFinished ? follower.toChange([]) : undefined) ?? this.#heldWaits;
    this.#heldWaits = undefined;
    if (waits === undefined) return events;
    const all: readonly FollowedEvent[] = events;
    return all.toSpliced(isFinished ? -1 : all.length, 0, { type: 'waits', id: toEventId(this.#cursor), waits });
  }

  async #addState(
    events: readonly FollowedEvent[],
    follower: StateFollower,
    call: Call,
  ): Promise<readonly FollowedEvent[]> {
    // The first state tells the consumer that it has the whole backlog.
    if (this.#submittedAt === undefined || this.#stale.has('task') || events.at(-1)?.type === 'finished') return events;
    if (events.length > 0) follower.noteOutput();
    const state = await this.#source.connection.repeat(call, (client) => follower.readChange(client, call.request));
    return state === undefined ? events : [...events, { type: 'state', id: toEventId(this.#cursor), state }];
  }

  #awaitStatus(): void {
    this.#status = undefined;
    void this.#source
      .awaitStatus(this.#closed.signal)
      .then(
        (status) => {
          this.#status = status;
        },
        (error: unknown) => {
          this.#failure = error;
        },
      )
      .then(() => this.#mark('task'));
  }

  #mark(stale: 'head' | 'state' | 'task'): void {
    this.#stale.add(stale);
    this.#wake.resolve();
  }

  async #readNext(client: Coordination, call: Call): Promise<readonly TaskEvent[]> {
    const store = this.#store;
    const snapshot = await this.#readSnapshot(client, call);
    if (snapshot === undefined) return this.#readAgain([]);
    if (this.#submittedAt === undefined) return [];
    const stored = store.toHead(snapshot.head);
    const own = stored?.head.submittedAt === this.#submittedAt ? stored : undefined;
    const sealed =
      own && (await store.readPages(client, own, { ...call.request, fromPage: toCursorPage(this.#cursor, own.head) }));
    if (own !== undefined && sealed === undefined) return this.#readAgain([]);
    const listed = listStreamEvents(own && sealed ? [...sealed, own.head] : [], this.#cursor);
    this.#cursor = listed?.cursor ?? STREAM_START;
    const id = toEventId(this.#cursor);
    if (listed === undefined) return this.#readAgain([{ type: 'reset', id }]);
    const { streams } = this.#options;
    const events: TaskEvent[] = listed.events.filter(({ stream = '' }) => streams?.includes(stream) ?? true);
    if (snapshot.state !== undefined) {
      const value = own && store.toState(snapshot.state);
      const json = JSON.stringify(value);
      if (json !== this.#stateJson) events.push({ type: 'published', id, value: value ?? null });
      this.#stateJson = json;
    }
    const { status } = snapshot;
    if (status !== undefined)
      events.push({ ...toFinishedEvent(status, id), ...(this.#state && { finishedAt: status.finishedAt }) });
    return events;
  }

  #readAgain(events: readonly TaskEvent[]): readonly TaskEvent[] {
    this.#stale.add('task');
    return events;
  }

  /** Returns undefined if the task itself has to be read. */
  async #readSnapshot(client: Coordination, call: Call): Promise<Snapshot | undefined> {
    const { headPath, statePath } = this.#store;
    if (this.#watch?.hasEnded() !== false) await this.#arm(client, call);
    const [needsTask, needsState] = [this.#stale.has('task'), this.#stale.has('state')];
    const carried = this.#carried && { ok: true as const, data: this.#carried.data, stat: this.#carried.stat };
    this.#carried = undefined;
    this.#stale.clear();
    if (needsTask) return this.#readWithTask(client, call);
    const [head, state] = needsState
      ? await readAll(client, [headPath, statePath], call.request)
      : [carried ?? (await call.until(readBatched(client, headPath)))];
    return head?.ok === true && this.#submittedAt !== undefined ? { head, state } : undefined;
  }

  async #arm(client: Coordination, call: Call): Promise<void> {
    const { headPath, statePath } = this.#store;
    // A lagging server would lack the cursor's entry.
    await client.sync(headPath, call.request);
    this.#watch = await armWatch(client, {
      path: headPath,
      request: call.request,
      onEvent: ({ path, content }) => {
        if (path === headPath) this.#carried = content;
        this.#mark(path === statePath ? 'state' : 'head');
      },
      onGap: () => this.#mark('task'),
      onEnd: () => this.#mark('task'),
    });
  }

  async #readWithTask(client: Coordination, call: Call): Promise<Snapshot> {
    const { layout, taskId } = this.#source;
    const awaited = this.#status;
    const paths = [layout.status(taskId), this.#store.headPath, this.#store.statePath, layout.task(taskId)];
    const [final, head, state, task] = await readAll(client, paths, call.request);
    const spec = unwrapRecord(toSpecResult(task));
    this.#submittedAt ??= spec?.submittedAt;
    if (this.#submittedAt !== spec?.submittedAt || (awaited && !spec)) throw expiredError(taskId, awaited);
    if (spec !== undefined && this.#options.streams?.length) requireHandler(taskId, spec);
    const current = final !== undefined && 'data' in final ? decodeStatusEvent(final) : undefined;
    const isRetried = awaited !== undefined && current?.finishedAt !== awaited.finishedAt;
    if (isRetried) this.#awaitStatus();
    return { head, state, status: isRetried ? undefined : awaited };
  }
}

function toFinishedEvent({ outcome, result, error }: TaskStatus, id: string): TaskEvent {
  const details = { ...(result !== undefined && { result }), ...(error && { error: { code: error.code } }) };
  return { type: 'finished', id: `${id}${LAST_EVENT_SUFFIX}`, outcome, ...details };
}

function requireHandler(taskId: TaskId, spec: TaskSpec): void {
  const isCommand = spec.work.kind === 'command';
  if (!isCommand && !isWorkflow(spec)) return;
  const [kind, advice] = isCommand
    ? ['a command', `Follow its output with "reeve tasks logs ${taskId} --follow".`]
    : ['a workflow, a sharded task or a broadcast', `Read those of its parts: "reeve tasks list --parent ${taskId}".`];
  throw new ReeveError(
    { code: 'invalid_argument', taskId, advice },
    `Task ${taskId} is ${kind}, so it has no streams.`,
  );
}

export function expiredError(taskId: TaskId, status: TaskStatus | undefined): ReeveError {
  const advice = 'Streams are not archived. To read them later, give the task a longer `retain`.';
  const message = `Task ${taskId} was deleted or archived, and its streams are gone.`;
  return new ReeveError({ code: 'stream_expired', taskId, ...(status && { status }), advice }, message);
}

interface Batch {
  readonly indexByPath: Map<string, number>;
  readonly results: Promise<readonly ReadResult[]>;
}

const openBatches = new WeakMap<Coordination, Batch>();

/** Reads a znode together with the others of this turn of the event loop. One write of a worker wakes many readers. */
async function readBatched(client: Coordination, path: string): Promise<ReadResult | undefined> {
  const { indexByPath, results } = openBatches.get(client) ?? openBatch(client);
  const index = indexByPath.get(path) ?? indexByPath.size;
  indexByPath.set(path, index);
  return (await results)[index];
}

function openBatch(client: Coordination): Batch {
  const indexByPath = new Map<string, number>();
  const results = new Promise((resolve) => setImmediate(resolve)).then(() => {
    openBatches.delete(client);
    return readAll(client, [...indexByPath.keys()]);
  });
  const batch = { indexByPath, results };
  openBatches.set(client, batch);
  return batch;
}
