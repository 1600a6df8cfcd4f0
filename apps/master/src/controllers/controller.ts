import type { WatchedEvent } from '@reeve/client';
import type { PathKind, TaskId } from '@reeve/tasks';

export type EventType = WatchedEvent['type'];

/** Reconciles one part of the tree during a primary's term. */
export interface Controller {
  /** When work is next due, or undefined if none is scheduled. */
  readonly dueAt: number | undefined;
  /** Whether `changed` also reports the znodes of `isTaskState`, journals and streams. */
  readonly followsTasks?: boolean;
  /** Whether such a change has left work that should begin at once. Other work may be delayed by a few milliseconds. */
  readonly hasUrgentWork?: boolean;
  /** Called for each change below the root. */
  changed?(path: string, type: EventType, kind?: PathKind['kind']): void;
  /** Called when the term ends. Work may still be in flight. */
  stop?(): void;
  /** Returns the work to run now, if any. The work resolves once its writes are complete. */
  work(): (() => Promise<void>) | undefined;
}

/** Whether a znode is one of those that make up a task's state, which cause nearly all events. */
export function isTaskState(kind: PathKind['kind'] | undefined): boolean {
  return kind === 'task' || kind === 'status' || kind === 'assignment' || kind === 'retry';
}

/** Lets the controllers that act on the outcomes of finished tasks do so, before retention deletes those tasks. */
export type BeforeDelete = (taskIds: readonly TaskId[]) => Promise<unknown>;
