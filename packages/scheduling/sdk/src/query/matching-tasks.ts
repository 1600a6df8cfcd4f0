import type { Coordination, RequestOptions } from '@reeve/client';
import { type IndexFilter, TaskIndex } from '@reeve/task-index';
import { buckets, type TaskId, taskIdTime } from '@reeve/tasks';
import { getSession, type ReeveSession } from '../connection/session-access.ts';
import type { Reeve } from '../reeve.ts';
import { readUnread } from './read-unread.ts';
import { type Bucket, type Running, scanAssignments, scanBuckets } from './task-scan.ts';

/** How many tasks are read together. */
const READ_MAX = 1_000;
/** Of so many buckets the names are listed together: of a million tasks these are 30,000. */
const BUCKETS_TOGETHER = 8;
/** How old the list of what runs may be, milliseconds: with many workers it takes a while. */
const RUNNING_AGE_MS_MAX = 1_000;

interface ToRead {
  readonly taskIds: readonly TaskId[];
  readonly open: ReadonlySet<TaskId>;
  readonly request: RequestOptions;
}

/** Reads the tasks that may fit a filter into small indexes, one after the other: memory stays bounded. */
export class MatchingTasks {
  readonly #reeve: Reeve;
  readonly #session: ReeveSession;
  readonly #filter: IndexFilter;
  readonly #wants: { readonly open: boolean; readonly ended: boolean };
  /** Whether it asks how an attempt has ended: of tasks that wait for another one, only what that left behind says so. */
  readonly #asksForPast: boolean;
  #running: { readonly at: number; readonly tasks: Running } | undefined;
  #releases: ReadonlyMap<string, string> | undefined;

  constructor(reeve: Reeve, filter: IndexFilter) {
    this.#reeve = reeve;
    this.#session = getSession(reeve);
    this.#filter = filter;
    const { state, cause, worker, host, release } = filter;
    this.#asksForPast = (cause ?? worker ?? host ?? release) !== undefined;
    const isOpen = (one: string) => one === 'waiting' || one === 'running';
    this.#wants = {
      open: state === undefined || state.some(isOpen),
      ended: state === undefined || !state.every(isOpen),
    };
  }

  /** All tasks that may fit, some at a time. */
  async *all(signal: AbortSignal): AsyncGenerator<TaskIndex> {
    const { link, layout } = this.#session;
    for (let start = 0; start < buckets.length; start += BUCKETS_TOGETHER) {
      const names = buckets.slice(start, start + BUCKETS_TOGETHER);
      const open = new Set<TaskId>();
      const taskIds = await link.run(
        async (client, request) => {
          const found: TaskId[] = [];
          for await (const bucket of scanBuckets(client, { layout, request }, names)) {
            const some = this.#idsIn(bucket);
            found.push(...some);
            for (const taskId of some) if (!bucket.finished.has(taskId)) open.add(taskId);
          }
          return found;
        },
        { signal },
      );
      for (let at = 0; at < taskIds.length; at += READ_MAX)
        yield this.read(taskIds.slice(at, at + READ_MAX), signal, open);
    }
  }

  /** An index of these tasks, as they stand now. @param open have not ended: nobody looks for how they did */
  async read(
    taskIds: readonly TaskId[],
    signal: AbortSignal,
    open: ReadonlySet<TaskId> = new Set(),
  ): Promise<TaskIndex> {
    await this.#learnReleases(signal);
    const { link } = this.#session;
    return link.run((client, request) => this.#read(client, { taskIds, open, request }), { signal });
  }

  async #read(client: Coordination, { taskIds, open, request }: ToRead): Promise<TaskIndex> {
    const { layout } = this.#session;
    const index = new TaskIndex();
    for (const taskId of taskIds) {
      // Whether it has ended says the status, where there is one.
      if (open.has(taskId)) index.submitted(taskId);
      else index.endedSomehow(taskId);
      if (this.#wants.open && this.#asksForPast) index.triedBefore(taskId);
    }
    const running = this.#wants.open ? await this.#runningNow(client, request) : new Map<TaskId, string>();
    await readUnread(client, { index, unread: index.takeUnread(taskIds.length), layout, request });
    for (const taskId of taskIds) {
      const workerId = running.get(taskId);
      if (workerId !== undefined && index.stateOf(taskId) === 'waiting') index.assigned(taskId, { workerId }, 0);
    }
    for (const [workerId, release] of this.#releases ?? []) index.learnRelease(workerId, release);
    return index;
  }

  /** Those of a bucket of which existence and time do not say that they do not fit. */
  #idsIn({ asked, finished }: Bucket): readonly TaskId[] {
    const { open, ended } = this.#wants;
    const { since = Number.NEGATIVE_INFINITY, until = Number.POSITIVE_INFINITY } = this.#filter;
    return asked.filter((taskId) => {
      const at = taskIdTime(taskId);
      return (finished.has(taskId) ? ended : open) && at >= since && at < until;
    });
  }

  async #runningNow(client: Coordination, request: RequestOptions): Promise<Running> {
    const now = performance.now();
    if (this.#running === undefined || now - this.#running.at > RUNNING_AGE_MS_MAX) {
      this.#running = { at: now, tasks: await scanAssignments(client, { layout: this.#session.layout, request }) };
    }
    return this.#running.tasks;
  }

  async #learnReleases(signal: AbortSignal): Promise<void> {
    if (this.#filter.release === undefined || this.#releases !== undefined) return;
    const workers = await this.#reeve.workers({ signal });
    const told = workers.flatMap(({ workerId, record }) => {
      const release = record?.labels.release;
      return release === undefined ? [] : [[workerId, release] as const];
    });
    this.#releases = new Map(told);
  }
}
