import type { Clock } from '@reeve/base';
import type { Coordination, TransactionPart } from '@reeve/client';
import { type PrimaryStore, TaskStore } from '@reeve/task-store';
import {
  buckets,
  buildCompletionNotice,
  type Layout,
  newTaskParts,
  type RecordResult,
  type TaskId,
  type TaskSpec,
  type TaskStatus,
} from '@reeve/tasks';
import type { Controller, EventType } from './controller.ts';

/** Maximum number of completions handled per write. */
const COMPLETIONS_MAX = 100;

export interface NoticeControllerOptions {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly store: PrimaryStore;
  readonly clock: Clock;
  readonly isUnfinished: (taskId: TaskId) => boolean;
}

/**
 * Creates the notification tasks for finished tasks. The submitter leaves a marker, which is deleted in the transaction
 * that creates the notification. So notification survives crashes, and does not depend on which process or release
 * finished the task.
 */
export class NoticeController implements Controller {
  readonly dueAt = undefined;
  readonly #options: NoticeControllerOptions;
  readonly #folder: string;
  /** Marked tasks that have not finished. */
  readonly #awaited = new Set<TaskId>();
  /** Marked tasks that have finished or were deleted. */
  readonly #due = new Set<TaskId>();
  #phase: 'never read' | 'idle' | 'busy' = 'never read';

  constructor(options: NoticeControllerOptions) {
    this.#options = options;
    this.#folder = `${options.layout.notices}/`;
  }

  changed(path: string, type: EventType): void {
    const isMark = path.startsWith(this.#folder);
    if (!isMark && this.#awaited.size === 0) return;
    const taskId = path.slice(path.lastIndexOf('/') + 1) as TaskId;
    if (isMark && type === 'deleted') this.#forget(taskId);
    else if (isMark && type === 'created') this.#awaited.add(taskId);
    if (this.#awaited.has(taskId)) this.#check(taskId);
  }

  work(): (() => Promise<void>) | undefined {
    if (this.#phase === 'busy' || (this.#phase === 'idle' && this.#due.size === 0)) return undefined;
    const isNew = this.#phase === 'never read';
    this.#phase = 'busy';
    return async () => {
      if (isNew) await this.#load();
      else await this.#notify([...this.#due].slice(0, COMPLETIONS_MAX));
      this.#phase = 'idle';
    };
  }

  #await(taskId: TaskId): void {
    this.#awaited.add(taskId);
    this.#check(taskId);
  }

  #check(taskId: TaskId): void {
    if (this.#options.isUnfinished(taskId)) return;
    this.#awaited.delete(taskId);
    this.#due.add(taskId);
  }

  #forget(taskId: TaskId): void {
    this.#awaited.delete(taskId);
    this.#due.delete(taskId);
  }

  async #load(): Promise<void> {
    const folders = buckets.map((bucket) => ({ op: 'getChildren', path: `${this.#folder}${bucket}` }) as const);
    for (const listed of await this.#options.client.multiRead(folders)) {
      if (!('children' in listed)) continue;
      for (const name of listed.children as readonly TaskId[]) this.#await(name);
    }
  }

  async #notify(taskIds: readonly TaskId[]): Promise<void> {
    const { client, layout, store } = this.#options;
    const tasks = new TaskStore(client, layout);
    // In this order, an unchanged version of the spec proves that the status belongs to the same run.
    const specs = await tasks.readSpecs(taskIds);
    const statuses = await tasks.readStatuses(taskIds);
    const finished = taskIds.flatMap((taskId, at) => {
      this.#forget(taskId);
      const [spec, status] = [specs[at], statuses[at]];
      if (spec?.kind !== 'found' || status?.kind !== 'missing')
        return [{ taskId, guard: this.#guard(taskId, spec), parts: this.#buildParts(taskId, spec, status) }];
      // The task was retried. Wait for that run, which may already have finished since the read.
      this.#await(taskId);
      return [];
    });
    const refusals = await store.write({ items: finished, partsOf: ({ guard, parts }) => [guard, ...parts] });
    const refusedAt = (part: number) => finished.filter((_, at) => refusals[at]?.part === part);
    // The notification task exists already.
    const duplicates = refusedAt(2);
    const again = await store.write({
      items: duplicates,
      partsOf: ({ taskId, guard }) => [guard, this.#unmark(taskId)],
    });
    // The task was retried or deleted after it was read.
    for (const { taskId } of [...refusedAt(0), ...duplicates.filter((_, at) => again[at]?.part === 0)])
      this.#await(taskId);
  }

  /** A manual retry keeps the mark for its own run, so the mark is removed only while the task is unchanged. */
  #guard(taskId: TaskId, spec: RecordResult<TaskSpec> | undefined): TransactionPart {
    const { layout } = this.#options;
    if (spec?.kind !== 'found') return { op: 'check', path: layout.notices };
    return { op: 'check', path: layout.task(taskId), version: spec.version };
  }

  #buildParts(
    taskId: TaskId,
    spec: RecordResult<TaskSpec> | undefined,
    status: RecordResult<TaskStatus> | undefined,
  ): readonly TransactionPart[] {
    const { layout, clock } = this.#options;
    // A deleted or unreadable task gets no notification.
    if (spec?.kind !== 'found' || status?.kind !== 'found') return [this.#unmark(taskId)];
    const notice = buildCompletionNotice({ taskId, spec: spec.value }, { status: status.value, now: clock.now() });
    return [this.#unmark(taskId), ...(notice === undefined ? [] : newTaskParts(layout, notice))];
  }

  #unmark(taskId: TaskId): TransactionPart {
    return { op: 'delete', path: this.#options.layout.notice(taskId) };
  }
}
