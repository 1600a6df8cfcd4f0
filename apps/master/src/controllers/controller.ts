import type { WatchedEvent } from '@reeve/client';

export type EventType = WatchedEvent['type'];

/** Reconciles one part of the tree during a primary's term. */
export interface Controller {
  /** When work is next due, or undefined if none is scheduled. */
  readonly dueAt: number | undefined;
  /** Whether `changed` also reports specs and statuses, which cause nearly all events. */
  readonly followsTasks?: boolean;
  /** Called for each change below the root. */
  changed?(path: string, type: EventType): void;
  /** Called when the term ends. Work may still be in flight. */
  stop?(): void;
  /** Returns the work to run now, if any. The work resolves once its writes are complete. */
  work(): (() => Promise<void>) | undefined;
}
