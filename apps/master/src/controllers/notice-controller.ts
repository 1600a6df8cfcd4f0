import type { TransactionPart } from '@reeve/client';
import { countTasksPerRead, readAll, TaskStore, toNames, toZnode } from '@reeve/task-store';
import {
  buckets,
  buildCompletionNotice,
  newTaskParts,
  parseMarkName,
  type RecordResult,
  type Refusal,
  type Subscription,
  type TaskId,
  type TaskSpec,
  type TaskStatus,
} from '@reeve/tasks';
import {
  BaseController,
  type Controller,
  type EventType,
  type TermParts,
  toZnodeName,
  type Work,
} from './controller.ts';

/** Maximum number of completions handled per write. */
const COMPLETIONS_MAX = 100;

export interface NoticeControllerOptions extends TermParts<'client' | 'layout' | 'store' | 'clock'> {
  readonly isUnfinished: (taskId: TaskId) => boolean;
}

/**
 * Creates the notification tasks for finished tasks. The submitter leaves a marker, which is deleted in the transaction
 * that creates the notification. So notification survives crashes, and does not depend on which process or release
 * finished the task.
 */
export class NoticeController extends BaseController<NoticeControllerOptions> implements Controller {
  readonly followsTasks = true;
  readonly #folder = `${this.options.layout.notices}/`;
  /** The names of the markers of unfinished tasks. */
  readonly #awaited = new Map<TaskId, Set<string>>();
  /** The names of the markers of finished or deleted tasks. */
  readonly #due = new Map<TaskId, Set<string>>();
  /** The end of the latest read or write. They run one after another. */
  #latest: Promise<void> | undefined;

  get hasUrgentWork(): boolean {
    return this.#due.size > 0;
  }

  changed(path: string, type: EventType): void {
    const isMark = path.startsWith(this.#folder);
    if (!isMark && this.#awaited.size === 0) return;
    const name = toZnodeName(path);
    if (!isMark) this.#check(name as TaskId);
    else if (type === 'deleted') this.#forget(name);
    else if (type === 'created') this.#await(name);
  }

  work(): Work | undefined {
    if (this.isBusy || (this.#latest !== undefined && this.#due.size === 0)) return undefined;
    return this.whileBusy(() => this.#notifyInTurn(() => [...this.#due.keys()].slice(0, COMPLETIONS_MAX)));
  }

  /** Creates the notifications of finished tasks now. Call it before their statuses are deleted. */
  flush(taskIds: readonly TaskId[]): Promise<void> {
    return this.#notifyInTurn(() => taskIds);
  }

  #notifyInTurn(choose: () => readonly TaskId[]): Promise<void> {
    this.#latest = (this.#latest ?? this.#load()).then(async () => {
      const names = choose().flatMap((taskId) => [...(this.#due.get(taskId) ?? [])]);
      const { client, layout } = this.options;
      while (names.length > 0) {
        const count = Math.min(COMPLETIONS_MAX, countTasksPerRead(client, layout.statuses));
        const marks = await this.#read(names.slice(0, count));
        names.splice(0, marks.length);
        await this.#notify(marks);
      }
    });
    return this.#latest;
  }

  #await(name: string): void {
    const { taskId } = parseMarkName(name);
    this.#awaited.getOrInsert(taskId, new Set()).add(name);
    this.#check(taskId);
  }

  #check(taskId: TaskId): void {
    const names = this.#awaited.get(taskId);
    if (names === undefined || this.options.isUnfinished(taskId)) return;
    this.#awaited.delete(taskId);
    this.#due.set(taskId, new Set([...(this.#due.get(taskId) ?? []), ...names]));
  }

  #forget(name: string): void {
    const { taskId } = parseMarkName(name);
    for (const markers of [this.#awaited, this.#due]) {
      const names = markers.get(taskId);
      names?.delete(name);
      if (names?.size === 0) markers.delete(taskId);
    }
  }

  async #load(): Promise<void> {
    const folders = buckets.map((bucket) => ({ op: 'getChildren', path: `${this.#folder}${bucket}` }) as const);
    for (const name of (await this.options.client.multiRead(folders)).flatMap(toNames)) this.#await(name);
  }

  async #notify(marks: readonly DueMark[]): Promise<void> {
    const { store } = this.options;
    const writes: MarkWrite[] = [];
    for (const mark of marks) {
      this.#forget(mark.name);
      // The task was retried. Wait for that run, which may already have finished since the read.
      if (mark.spec?.kind === 'found' && mark.status?.kind === 'missing') this.#await(mark.name);
      else writes.push(this.#plan(mark));
    }
    const refusals = await store.write({ items: writes, toParts: ({ unmark, submit }) => [...unmark, ...submit] });
    const duplicates = writes.filter((_, at) => refusals[at]?.code === 'node_exists');
    const again = await store.write({ items: duplicates, toParts: ({ unmark }) => unmark });
    const isStale = ({ unmark }: MarkWrite, refusal: Refusal | undefined) =>
      refusal !== undefined && unmark[refusal.part]?.op === 'check';
    const stale = [
      ...writes.filter((write, at) => isStale(write, refusals[at])),
      ...duplicates.filter((write, at) => isStale(write, again[at])),
    ];
    for (const { name } of stale) this.#await(name);
  }

  /** If the results are larger than expected, only the first markers are returned. */
  async #read(names: readonly string[]): Promise<readonly DueMark[]> {
    const { client, layout } = this.options;
    const tasks = new TaskStore(client, layout);
    const marks = names.map((name) => ({ name, ...parseMarkName(name) }));
    const taskIds = marks.map(({ taskId }) => taskId);
    const urls = await readAll(client, (names as readonly TaskId[]).map(layout.notice));
    // In this order, an unchanged version of the spec proves that the status belongs to the same run.
    const specs = await tasks.readSpecOutlines(taskIds);
    const statuses = await tasks.readFirstStatuses(taskIds);
    return marks.slice(0, statuses.length).map(({ name, taskId, hash }, at) => {
      const url = toZnode(urls[at]);
      const subscription = hash === undefined ? undefined : url && { hash, url: String(url.data) };
      return { name, taskId, subscription, spec: specs[at], status: statuses[at] };
    });
  }

  #plan({ name, taskId, subscription, spec, status }: DueMark): MarkWrite {
    const { layout, clock } = this.options;
    const remove = { op: 'delete', path: layout.notice(name as TaskId) } as const;
    // A deleted or unreadable task gets no notification.
    if (spec?.kind !== 'found' || status?.kind !== 'found') return { name, unmark: [remove], submit: [] };
    // A manual retry keeps the marker for its own run, so the marker is removed only while the task is unchanged.
    const guard = { op: 'check', path: layout.task(taskId), version: spec.version } as const;
    const notice = buildCompletionNotice(
      { taskId, spec: spec.value },
      { status: status.value, now: clock.now(), subscription },
    );
    return { name, unmark: [guard, remove], submit: notice === undefined ? [] : newTaskParts(layout, notice) };
  }
}

interface DueMark {
  readonly name: string;
  readonly taskId: TaskId;
  readonly subscription: Subscription | undefined;
  readonly spec: RecordResult<TaskSpec> | undefined;
  readonly status: RecordResult<TaskStatus> | undefined;
}

interface MarkWrite {
  readonly name: string;
  readonly unmark: readonly TransactionPart[];
  /** Creates the notification task. */
  readonly submit: readonly TransactionPart[];
}
