import type { Coordination, RequestOptions } from '@reeve/client';
import { type TaskDescription, TaskStore } from '@reeve/task-store';
import { type Layout, type Tags, type TaskId, type TaskSpec, type TaskStatus, taskIdTime } from '@reeve/tasks';
import { childTime } from '../children/child-id.ts';
import { ReeveError } from '../reeve-error.ts';
import { quoteValue } from '../submit/argument-checks.ts';
import { parseTags, taskIdOf } from '../submit/task-request.ts';
import { type Bucket, type Running, scanAssignments, scanBuckets } from './task-scan.ts';

/** The state of a task: `waiting`, `running` (including about to start), or its outcome. */
export type TaskState = TaskDescription['state'];

/** Filters and pagination for listing tasks. */
export interface ListOptions {
  /** Filter by state. */
  readonly state?: TaskState | undefined;
  /** Filter by queue. */
  readonly queue?: string | undefined;
  /** Filter by parent task. */
  readonly parent?: TaskId | undefined;
  /** Filter by tags; all must match. */
  readonly tags?: Tags | undefined;
  /** Only tasks submitted at or after this time, as a `Date` or in milliseconds since the epoch. */
  readonly since?: Date | number | undefined;
  /** The page size, from 1 to 1000. Defaults to 50. */
  readonly limit?: number | undefined;
  /** The pagination cursor: `next` from the previous page. */
  readonly before?: TaskId | undefined;
}

/** A task in a list. */
export interface TaskSummary {
  readonly taskId: TaskId;
  readonly state: TaskState;
  /** If the spec cannot be decoded, this is absent and `problem` has the reason. */
  readonly spec?: TaskSpec;
  /** Present once the task has finished. */
  readonly status?: TaskStatus;
  /** Present while the task is running. */
  readonly workerId?: string;
  readonly problem?: string;
  /** Present if the task exists only in history. */
  readonly archived?: true;
}

/** A page of tasks, newest first. */
export interface TaskPage {
  readonly tasks: readonly TaskSummary[];
  /** Pass this as `before` to get the next page. Absent on the last page. */
  readonly next?: TaskId;
  /** Present if history was unreachable, so that archived tasks are missing from this page. */
  readonly incomplete?: { readonly code: 'history_unavailable'; readonly message: string };
}

/** The maximum number of tasks to scan for one page. If that is reached, the page has a `next` cursor. */
const SCANNED_MAX = 10_000;
export const LIMIT_DEFAULT = 50;
const LIMIT_MAX = 1_000;
/** The number of tasks per read. */
const READ_BATCH = 200;

/** Lists tasks by scanning the buckets, without involving a master. */
export class TaskLister {
  readonly #client: Coordination;
  readonly #layout: Layout;
  readonly #request: RequestOptions;

  constructor(client: Coordination, layout: Layout, request: RequestOptions) {
    this.#client = client;
    this.#layout = layout;
    this.#request = request;
  }

  /** Returns one page of matching tasks, newest first. */
  async page(options: ListOptions): Promise<TaskPage> {
    const limit = checkedLimit(options.limit ?? LIMIT_DEFAULT);
    checkState(options.state);
    if (options.parent !== undefined) taskIdOf(options.parent);
    if (options.tags !== undefined) parseTags(options.tags);
    const running = await scanAssignments(this.#client, { layout: this.#layout, request: this.#request });
    const taskIds = await this.#newestIds(options, running);
    const tasks: TaskSummary[] = [];
    for (let start = 0; start < taskIds.length; start += READ_BATCH) {
      for (const task of await this.#read(taskIds.slice(start, start + READ_BATCH), running)) {
        if (!matches(task, options)) continue;
        if (tasks.length === limit) return { tasks, ...nextAfter(tasks.at(-1)?.taskId) };
        tasks.push(task);
      }
    }
    return { tasks, ...(taskIds.length === SCANNED_MAX ? nextAfter(taskIds.at(-1)) : {}) };
  }

  /** Finds the newest candidate ids without reading any task. */
  async #newestIds(options: ListOptions, running: Running): Promise<readonly TaskId[]> {
    const { state } = options;
    const newest = new Newest(options);
    if (state === 'running') newest.add(running.keys());
    else {
      const scan = { layout: this.#layout, request: this.#request };
      for await (const bucket of scanBuckets(this.#client, scan)) newest.add(preselect(bucket, running, state));
    }
    return newest.take();
  }

  async #read(taskIds: readonly TaskId[], running: Running): Promise<readonly TaskSummary[]> {
    const store = new TaskStore(this.#client, this.#layout);
    const [specs, statuses] = await Promise.all([
      store.readSpecs(taskIds, this.#request),
      store.readStatuses(taskIds, this.#request),
    ]);
    return taskIds.flatMap((taskId, at): readonly TaskSummary[] => {
      const spec = specs[at];
      const status = statuses[at];
      if (spec === undefined || status === undefined || spec.kind === 'missing') return [];
      const problem = [spec, status].find((read) => read.kind === 'unreadable')?.error.message;
      const workerId = running.get(taskId);
      const unfinished = workerId === undefined ? 'waiting' : 'running';
      return [
        {
          taskId,
          state: status.kind === 'found' ? status.value.outcome : unfinished,
          ...(spec.kind === 'found' ? { spec: spec.value } : {}),
          ...(status.kind === 'found' ? { status: status.value } : {}),
          ...(workerId === undefined || status.kind === 'found' ? {} : { workerId }),
          ...(problem === undefined ? {} : { problem }),
        },
      ];
    });
  }
}

/** A rank prefix that sorts after every character of an id. */
const FIRST = '~';

/**
 * Keeps the newest ids; ids sort by creation time. When listing children, ids with the timestamp of a child (`childId`)
 * rank first, so they are found however many tasks were submitted since.
 */
class Newest {
  readonly #before: string | undefined;
  readonly #parent: TaskId | undefined;
  readonly #since: number | undefined;
  #ranks: string[] = [];

  constructor({ before, parent, since }: ListOptions) {
    this.#since = parseSince(since);
    this.#parent = parent;
    this.#before = before && rankTask(before, parent);
  }

  add(taskIds: Iterable<TaskId>): void {
    for (const taskId of taskIds) {
      // A child is younger than its parent.
      if (this.#parent !== undefined && taskId <= this.#parent) continue;
      if (this.#since !== undefined && taskIdTime(taskId) < this.#since) continue;
      const rank = rankTask(taskId, this.#parent);
      if (this.#before === undefined || rank < this.#before) this.#ranks.push(rank);
    }
    if (this.#ranks.length > 2 * SCANNED_MAX) this.#ranks = this.#newest();
  }

  take(): readonly TaskId[] {
    return this.#newest().map((rank) => rank.replace(FIRST, '') as TaskId);
  }

  #newest(): string[] {
    return this.#ranks.sort().reverse().slice(0, SCANNED_MAX);
  }
}

/** Returns the sort key of a task in a list. */
export function rankTask(taskId: TaskId, parent: TaskId | undefined): string {
  return parent !== undefined && taskIdTime(taskId) === childTime(parent) ? `${FIRST}${taskId}` : taskId;
}

/** @throws ReeveError `invalid_argument` */
export function parseSince(since: ListOptions['since']): number | undefined {
  const ms = since instanceof Date ? since.getTime() : since;
  if (ms === undefined || Number.isFinite(ms)) return ms && Math.max(0, Math.ceil(ms));
  const message = `Invalid \`since\` ${quoteValue(since)}: expected a Date, such as new Date('2026-01-31').`;
  throw new ReeveError({ code: 'invalid_argument' }, message);
}

function preselect(bucket: Bucket, running: Running, state: TaskState | undefined): Iterable<TaskId> {
  if (state === undefined) return bucket.asked;
  if (state === 'waiting') return bucket.asked.filter((id) => !bucket.finished.has(id) && !running.has(id));
  return bucket.finished;
}

function matches(task: TaskSummary, { state, queue, parent, tags = {} }: ListOptions): boolean {
  if (state !== undefined && task.state !== state) return false;
  if (parent !== undefined && task.spec?.parent !== parent) return false;
  if (Object.entries(tags).some(([name, value]) => task.spec?.tags?.[name] !== value)) return false;
  return queue === undefined || task.spec?.queue === queue;
}

function nextAfter(taskId: TaskId | undefined): { readonly next?: TaskId } {
  return taskId === undefined ? {} : { next: taskId };
}

const STATES: Readonly<Record<TaskState, true>> = {
  waiting: true,
  running: true,
  succeeded: true,
  failed: true,
  cancelled: true,
  lost: true,
  expired: true,
};

/** For JavaScript callers, because an unknown state would silently match nothing. */
function checkState(state: TaskState | undefined): void {
  if (state === undefined || Object.hasOwn(STATES, state)) return;
  const message = `Invalid \`state\` ${quoteValue(state)}: expected one of ${Object.keys(STATES).join(', ')}.`;
  throw new ReeveError({ code: 'invalid_argument' }, message);
}

function checkedLimit(limit: number): number {
  if (Number.isInteger(limit) && limit >= 1 && limit <= LIMIT_MAX) return limit;
  throw new ReeveError(
    { code: 'invalid_argument' },
    `Invalid \`limit\` ${quoteValue(limit)}: expected an integer between 1 and ${LIMIT_MAX}.`,
  );
}
