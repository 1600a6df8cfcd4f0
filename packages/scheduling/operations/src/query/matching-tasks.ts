import { chunk } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import type { ReeveSession } from '@reeve/sdk-core/connection/session-access';
import { MembershipReader } from '@reeve/sdk-core/waiting/membership-reader';
import { readFirstTasks, readUnread, type WholeRecords } from '@reeve/sdk-core/waiting/read-unread';
import { type Running, scanAssignments, scanBuckets } from '@reeve/sdk-core/waiting/task-scan';
import { type IndexFilter, TaskIndex } from '@reeve/task-index';
import { TaskStore } from '@reeve/task-store';
import { bucketOf, buckets, findValue, type TaskId, taskIdTime } from '@reeve/tasks';
import { findLateTasks } from './late-tasks.ts';

/** The number of tasks per read. */
const READ_MAX = 1_000;
/** The number of buckets listed at once. With a million tasks, that is about 30,000 names. */
const BUCKETS_PER_SCAN = 8;
export const BUCKET_GROUPS = [...chunk(buckets, BUCKETS_PER_SCAN)];
/** How long to cache the assignments, which are slow to list with many workers. */
const RUNNING_AGE_MS_MAX = 1_000;

interface Candidates {
  readonly taskIds: readonly TaskId[];
  /** Those that are known to be unfinished. */
  readonly open: Pick<ReadonlySet<TaskId>, 'has'>;
}

interface ToRead extends Candidates {
  readonly request: RequestOptions;
  readonly records?: WholeRecords;
}

/** Reads the candidates for a filter into a series of small indexes, so that memory stays bounded. */
export class MatchingTasks {
  readonly #session: ReeveSession;
  readonly #filter: IndexFilter;
  readonly #wants: { readonly open: boolean; readonly ended: boolean };
  /** Whether the filter refers to past attempts. For waiting tasks, that requires reading the retry records. */
  readonly #needsRetryRecords: boolean;
  #running: { readonly at: number; readonly tasks: Running } | undefined;
  #releases: ReadonlyMap<string, string> | undefined;

  /** @param releases the release of each worker, if the caller knows more than those of the live workers */
  constructor(session: ReeveSession, filter: IndexFilter, releases?: ReadonlyMap<string, string>) {
    this.#releases = releases;
    this.#session = session;
    this.#filter = filter;
    const { state, phase, awaitingSignal, key, finishedSince, finishedUntil, cause, worker, host, release } = filter;
    this.#needsRetryRecords =
      (phase ?? awaitingSignal ?? filter.search ?? cause ?? worker ?? host ?? release) !== undefined;
    const isOpen = (one: string) => one === 'waiting' || one === 'running';
    this.#wants = {
      open: (state === undefined || state.some(isOpen)) && (finishedSince ?? finishedUntil) === undefined,
      ended: (state === undefined || !state.every(isOpen)) && (phase ?? awaitingSignal ?? key) === undefined,
    };
  }

  /** Yields all candidates in batches. `onScanned` gets the size of each batch, including the tasks that it has dropped. */
  async *all(signal: AbortSignal, onScanned?: (tasks: number) => void): AsyncGenerator<TaskIndex> {
    for (const names of BUCKET_GROUPS) {
      const { taskIds, open } = await this.#session.connection.run(
        (client, request) => this.preselect(client, names, request),
        { signal },
      );
      for (const batch of chunk(taskIds, READ_MAX)) {
        const candidates = await this.#session.connection.run(
          (client, request) => this.dropOtherOutcomes(client, batch, request),
          { signal },
        );
        yield this.read(candidates, signal, open);
        onScanned?.(batch.length);
      }
    }
  }

  async count(signal: AbortSignal): Promise<number> {
    let tasks = 0;
    for await (const index of this.all(signal)) tasks += index.count(this.#filter);
    return tasks;
  }

  /** Indexes the current state of these tasks. Skips reading the status of those in `open`, which are unfinished. */
  async read(
    taskIds: readonly TaskId[],
    signal: AbortSignal,
    open: Candidates['open'] = new Set(),
  ): Promise<TaskIndex> {
    const { connection } = this.#session;
    return await connection.run(
      async (client, request) => {
        const running = await this.#readWantedRunning(client, request);
        return this.#index(client, { taskIds, open, request }, running);
      },
      { signal },
    );
  }

  /**
   * Drops the tasks whose outcome the filter excludes, so that a search for a few failures does not download the payloads of
   * all tasks. Most tasks succeed, so a filter that includes those would gain nothing from this read.
   */
  async dropOtherOutcomes(
    client: Coordination,
    taskIds: readonly TaskId[],
    request: RequestOptions,
  ): Promise<readonly TaskId[]> {
    const { state } = this.#filter;
    if (!this.#wants.ended || state === undefined || state.includes('succeeded')) return taskIds;
    const statuses = await new TaskStore(client, this.#session.layout).readStatusOutlines(taskIds, request);
    return taskIds.filter((_, at) => {
      const outcome = findValue(statuses[at])?.outcome;
      return outcome === undefined || state.includes(outcome);
    });
  }

  /** Like `read`, within a running operation, and only for the first tasks, whose whole records it returns too. */
  async readFirst(
    client: Coordination,
    taskIds: readonly TaskId[],
    request: RequestOptions,
  ): Promise<{ readonly index: TaskIndex; readonly records: WholeRecords }> {
    const running = await this.#readWantedRunning(client, request);
    const records = await readFirstTasks(client, { taskIds, layout: this.#session.layout, request });
    const toRead = { taskIds: [...records.keys()], open: new Set<TaskId>(), request, records };
    return { index: await this.#index(client, toRead, running), records };
  }

  /** Call it before reading statuses. Otherwise a task that finishes between the two reads would appear to be waiting. */
  async #readWantedRunning(client: Coordination, request: RequestOptions): Promise<Running> {
    return this.#wants.open ? await this.readRunning(client, request) : new Map();
  }

  async #index(
    client: Coordination,
    { taskIds, open, request, records }: ToRead,
    running: Running,
  ): Promise<TaskIndex> {
    await this.#loadReleases(client, request);
    const { layout } = this.#session;
    const index = new TaskIndex();
    for (const taskId of taskIds) {
      // The status, if there is one, decides whether the task has finished.
      if (open.has(taskId)) index.submitted(taskId);
      else index.endedSomehow(taskId);
      if (this.#wants.open && this.#needsRetryRecords) index.triedBefore(taskId);
    }
    const unread = index.takeUnread(taskIds.length);
    const isSearched = (this.#filter.text ?? this.#filter.search) !== undefined;
    await readUnread(client, { index, unread, layout, request, records, isSearched });
    for (const taskId of taskIds) {
      const workerId = running.get(taskId);
      if (workerId !== undefined && index.stateOf(taskId) === 'waiting') index.assigned(taskId, { workerId }, 0);
    }
    for (const [workerId, release] of this.#releases ?? []) index.learnRelease(workerId, release);
    return index;
  }

  /** Preselects the tasks of some buckets by finished state and submit time, without reading them. */
  async preselect(client: Coordination, names: readonly string[], request: RequestOptions): Promise<Candidates> {
    const scan = { layout: this.#session.layout, request };
    const { since = Number.NEGATIVE_INFINITY, until = Number.POSITIVE_INFINITY, rootsOnly } = this.#filter;
    const taskIds: TaskId[] = [];
    const older: TaskId[][] = [];
    const finishedByBucket = new Map<string, ReadonlySet<TaskId>>();
    for await (const { name, asked, finished } of scanBuckets(client, scan, names)) {
      const before: TaskId[] = [];
      for (const taskId of asked) {
        const at = taskIdTime(taskId);
        if (at < until && (finished.has(taskId) ? this.#wants.ended : this.#wants.open))
          (at >= since ? taskIds : before).push(taskId);
      }
      older.push(before);
      finishedByBucket.set(name, finished);
    }
    const late = rootsOnly ? [] : await findLateTasks(client, { ...scan, lists: older, since });
    const open = { has: (taskId: TaskId) => finishedByBucket.get(bucketOf(taskId))?.has(taskId) === false };
    return { taskIds: taskIds.concat(late), open };
  }

  async readRunning(client: Coordination, request: RequestOptions): Promise<Running> {
    const now = performance.now();
    if (this.#running === undefined || now - this.#running.at > RUNNING_AGE_MS_MAX) {
      this.#running = { at: now, tasks: await scanAssignments(client, { layout: this.#session.layout, request }) };
    }
    return this.#running.tasks;
  }

  async #loadReleases(client: Coordination, request: RequestOptions): Promise<void> {
    if (this.#filter.release === undefined || this.#releases !== undefined) return;
    const workers = await new MembershipReader(client, this.#session.layout, request).workers();
    const releases = workers.flatMap(({ workerId, record }) => {
      const release = record?.labels.release;
      return release === undefined ? [] : [[workerId, release] as const];
    });
    this.#releases = new Map(releases);
  }
}
