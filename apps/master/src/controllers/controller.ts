import type { WatchedEvent } from '@reeve/client';

/** What has happened to a znode. */
export type WhatHappened = WatchedEvent['type'];

/** Looks after a part of the tree in a term of a primary. */
export interface Controller {
  /** When there is something to do; undefined while nothing is known to be due. */
  readonly dueAt: number | undefined;
  /** Something below the root has changed. */
  changed(path: string, what: WhatHappened): void;
  /** What is to be done now; undefined when there is nothing. Ends with everything written. */
  work(): (() => Promise<void>) | undefined;
}
