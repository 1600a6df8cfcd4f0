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
import type { Controller, WhatHappened } from './controller.ts';

/** Tasks whose end is told together. */
const ENDS_MAX = 100;

/** What a keeper of notices works with. */
export interface NoticeKeeperParts {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly store: PrimaryStore;
  readonly clock: Clock;
  readonly isUnfinished: (taskId: TaskId) => boolean;
}

/**
 * Makes the tasks that tell others of the end of tasks. Whoever submits a task leaves a mark, which goes in the write that
 * makes such a task: so it does not matter who has ended it, of which release that is, and what crashes when.
 */
export class NoticeController implements Controller {
  readonly dueAt = undefined;
  readonly #parts: NoticeKeeperParts;
  readonly #folder: string;
  /** Marked, and not finished. */
  readonly #awaited = new Set<TaskId>();
  /** Marked, and finished or gone. */
  readonly #due = new Set<TaskId>();
  #phase: 'never read' | 'idle' | 'busy' = 'never read';

  constructor(parts: NoticeKeeperParts) {
    this.#parts = parts;
    this.#folder = `${parts.layout.notices}/`;
  }

  changed(path: string, what: WhatHappened): void {
    const isMark = path.startsWith(this.#folder);
    if (!isMark && this.#awaited.size === 0) return;
    const taskId = path.slice(path.lastIndexOf('/') + 1) as TaskId;
    if (isMark && what === 'deleted') this.#forget(taskId);
    else if (isMark && what === 'created') this.#awaited.add(taskId);
    if (this.#awaited.has(taskId)) this.#look(taskId);
  }

  work(): (() => Promise<void>) | undefined {
    if (this.#phase === 'busy' || (this.#phase === 'idle' && this.#due.size === 0)) return undefined;
    const isNew = this.#phase === 'never read';
    this.#phase = 'busy';
    return async () => {
      if (isNew) await this.#load();
      else await this.#tell([...this.#due].slice(0, ENDS_MAX));
      this.#phase = 'idle';
    };
  }

  #await(taskId: TaskId): void {
    this.#awaited.add(taskId);
    this.#look(taskId);
  }

  #look(taskId: TaskId): void {
    if (this.#parts.isUnfinished(taskId)) return;
    this.#awaited.delete(taskId);
    this.#due.add(taskId);
  }

  #forget(taskId: TaskId): void {
    this.#awaited.delete(taskId);
    this.#due.delete(taskId);
  }

  async #load(): Promise<void> {
    const folders = buckets.map((bucket) => ({ op: 'getChildren', path: `${this.#folder}${bucket}` }) as const);
    for (const listed of await this.#parts.client.multiRead(folders)) {
      if (!('children' in listed)) continue;
      for (const name of listed.children as readonly TaskId[]) this.#await(name);
    }
  }

  async #tell(taskIds: readonly TaskId[]): Promise<void> {
    const { client, layout, store } = this.#parts;
    const tasks = new TaskStore(client, layout);
    // In this order, an unchanged version of the spec proves that the status belongs to the same run.
    const specs = await tasks.readSpecs(taskIds);
    const statuses = await tasks.readStatuses(taskIds);
    const over = taskIds.flatMap((taskId, at) => {
      this.#forget(taskId);
      const [spec, status] = [specs[at], statuses[at]];
      if (spec?.kind !== 'found' || status?.kind !== 'missing')
        return [{ taskId, guard: this.#guard(taskId, spec), parts: this.#partsOf(taskId, spec, status) }];
      // Somebody has it run again: its end is still to come, if it has not come since it was read.
      this.#await(taskId);
      return [];
    });
    const refusals = await store.write({ items: over, partsOf: ({ guard, parts }) => [guard, ...parts] });
    const refusedAt = (part: number) => over.filter((_, at) => refusals[at]?.part === part);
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
    const { layout } = this.#parts;
    if (spec?.kind !== 'found') return { op: 'check', path: layout.notices };
    return { op: 'check', path: layout.task(taskId), version: spec.version };
  }

  #partsOf(
    taskId: TaskId,
    spec: RecordResult<TaskSpec> | undefined,
    status: RecordResult<TaskStatus> | undefined,
  ): readonly TransactionPart[] {
    const { layout, clock } = this.#parts;
    // Of what is gone, or cannot be read, there is nothing to tell.
    if (spec?.kind !== 'found' || status?.kind !== 'found') return [this.#unmark(taskId)];
    const notice = buildCompletionNotice({ taskId, spec: spec.value }, { status: status.value, now: clock.now() });
    return [this.#unmark(taskId), ...(notice === undefined ? [] : newTaskParts(layout, notice))];
  }

  #unmark(taskId: TaskId): TransactionPart {
    return { op: 'delete', path: this.#parts.layout.notice(taskId) };
  }
}
