import { chunk } from '@reeve/base';
import type { CallOptions } from '@reeve/sdk-core/connection/call';
import type { ReconnectingClient } from '@reeve/sdk-core/connection/reconnecting-client';
import type { ReeveSession } from '@reeve/sdk-core/connection/session-access';
import { decryptReport } from '@reeve/sdk-core/encryption/tasks';
import type { TaskFilter, TaskState } from '@reeve/sdk-core/results/task-filter';
import { invalidArgument, quoteValue } from '@reeve/sdk-core/submit/argument-checks';
import type { WholeRecords } from '@reeve/sdk-core/waiting/read-unread';
import type { IndexFilter, TaskIndex } from '@reeve/task-index';
import { childTime } from '@reeve/task-store/child-id';
import { type TaskId, type TaskSpec, type TaskStatus, taskIdTime } from '@reeve/tasks';
import { BUCKET_GROUPS, MatchingTasks } from './matching-tasks.ts';

/** Filters and pagination for `reeve.list()`. */
export interface ListOptions extends TaskFilter, PageOptions {}

/** Selects a page of a list. */
export interface PageOptions {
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
/** The most tasks per read. */
const READ_BATCH = 200;

/** A request for one page. */
export interface PageQuery extends PageOptions {
  readonly filter: IndexFilter;
}

export async function decryptPage(connection: ReconnectingClient, page: TaskPage): Promise<TaskPage> {
  const decrypt = (task: TaskSummary) =>
    task.spec?.encryptionKeyId === undefined ? task : decryptReport(connection, task);
  return { ...page, tasks: await Promise.all(page.tasks.map(decrypt)) };
}

/** Returns one page of the tasks in the tree, newest first. It scans the buckets, without involving a master. */
export function listLive(session: ReeveSession, query: PageQuery, options: CallOptions): Promise<TaskPage> {
  const { filter } = query;
  return session.connection.run(async (client, request) => {
    const limit = checkedLimit(query.limit ?? LIMIT_DEFAULT);
    const matching = new MatchingTasks(session, filter);
    // The candidates are found without reading any task.
    const newest = new Newest(query);
    if (filter.state?.every((state) => state === 'running'))
      newest.add((await matching.readRunning(client, request)).keys());
    else for (const names of BUCKET_GROUPS) newest.add((await matching.preselect(client, names, request)).taskIds);
    const taskIds = newest.take();
    const tasks: TaskSummary[] = [];
    for (const batch of chunk(taskIds, READ_BATCH)) {
      let unread = await matching.dropOtherOutcomes(client, batch, request);
      while (unread.length > 0) {
        const { index, records } = await matching.readFirst(client, unread, request);
        unread = unread.slice(records.size);
        tasks.push(...summarizeMatches(index, records, filter));
        if (tasks.length > limit) return { tasks: tasks.slice(0, limit), ...nextAfter(tasks[limit - 1]?.taskId) };
      }
    }
    return { tasks, ...(taskIds.length === SCANNED_MAX ? nextAfter(taskIds.at(-1)) : {}) };
  }, options);
}

function summarizeMatches(index: TaskIndex, records: WholeRecords, filter: IndexFilter): readonly TaskSummary[] {
  const matches = new Set(index.ids(filter));
  return [...records].flatMap(([taskId, { spec, status }]) => {
    const task = matches.has(taskId) ? index.get(taskId) : undefined;
    if (task === undefined) return [];
    const problem = [spec, status].find((record) => record.kind === 'unreadable')?.error.message;
    return {
      taskId,
      state: task.state,
      ...(spec.kind === 'found' && { spec: spec.value }),
      ...(status.kind === 'found' && { status: status.value }),
      ...(task.state === 'running' && task.worker && { workerId: task.worker.workerId }),
      ...(problem !== undefined && { problem }),
    };
  });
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
  #ranks: string[] = [];

  constructor({ before, filter }: PageQuery) {
    const parent = findOnlyParent(filter);
    this.#parent = parent;
    this.#before = before && rankTask(before, parent);
  }

  add(taskIds: Iterable<TaskId>): void {
    for (const taskId of taskIds) {
      // A child is younger than its parent.
      if (this.#parent !== undefined && taskId <= this.#parent) continue;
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

/** Returns the parent, if a filter lists the children of one task. */
export function findOnlyParent({ parent }: IndexFilter): TaskId | undefined {
  return parent?.length === 1 ? (parent[0] as TaskId) : undefined;
}

function nextAfter(taskId: TaskId | undefined): { readonly next?: TaskId } {
  return taskId === undefined ? {} : { next: taskId };
}

function checkedLimit(limit: number): number {
  if (Number.isInteger(limit) && limit >= 1 && limit <= LIMIT_MAX) return limit;
  throw invalidArgument(`Invalid \`limit\` ${quoteValue(limit)}: expected an integer between 1 and ${LIMIT_MAX}.`);
}
