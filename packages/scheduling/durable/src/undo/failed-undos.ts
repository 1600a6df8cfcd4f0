import { type FailedUndo, findFailedUndo, toFailedUndoName } from '@reeve/run-log';
import type { TaskId, TaskStatus } from '@reeve/tasks';
import type { DurablePass } from '../engine/durable-pass.ts';

/**
 * One record is enough to mark the parent's error. Further ones matter only if that child is later retried with
 * success.
 */
const RECORDED_MAX = 100;
const KEY_CHARACTERS_MAX = 200;

/**
 * Records the awaited children whose undo has failed, so that the parent's error says so however the parent ends. Otherwise a
 * workflow above would run a fallback, and pay a second time after a refund that has failed.
 */
export class FailedUndos {
  readonly #pass: DurablePass;
  /**
   * The keys of the children submitted with an `undo`. They need no record here, because `undoChild` checks
   * them.
   */
  readonly #undoable = new Set<string>();
  #count: number;

  constructor(pass: DurablePass) {
    this.#pass = pass;
    this.#count = pass.entries.all.filter(findFailedUndo).length;
  }

  leaveToUndo(childKey: string): void {
    this.#undoable.add(childKey);
  }

  /** Returns the write that has to precede the delivery of the status, if there is one. */
  planRecord(taskId: TaskId, childKey: string, { error }: TaskStatus): (() => Promise<unknown>) | undefined {
    const hasFailed = error?.undoFailed === true && !this.#undoable.has(childKey);
    if (!hasFailed && this.#count === 0) return undefined;
    const { entries } = this.#pass;
    const name = toFailedUndoName(taskId);
    const isRecorded = entries.find(name)?.state === 'failed';
    if (hasFailed === isRecorded || (hasFailed && this.#count >= RECORDED_MAX)) return undefined;
    this.#count += hasFailed ? 1 : -1;
    const value: FailedUndo = { taskId, childKey: childKey.slice(0, KEY_CHARACTERS_MAX) };
    const state = hasFailed ? 'failed' : 'succeeded';
    return () => entries.note({ name, state, value });
  }
}
