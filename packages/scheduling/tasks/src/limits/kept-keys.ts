import { isDebounceLimitKey } from '../deduplication/debounce.ts';
import type { TaskSpec } from '../records/task.ts';
import type { AttemptEnd } from '../records/task-progress.ts';
import { isSerialKey } from './limit-key.ts';

/** A task that continues across attempts. */
export type DurableKind = 'handler' | 'workflow';

/** An attempt whose task will run again. */
export interface KeyKeeper {
  /** The task's keys. */
  readonly keys?: readonly string[] | undefined;
  readonly keepOrder?: TaskSpec['keepOrder'] | undefined;
  readonly durable?: DurableKind | undefined;
  /** The keys that it kept while it waited for this attempt. */
  readonly keptKeys?: readonly string[] | undefined;
  readonly isCleaningUp?: boolean | undefined;
}

/** The most that a waiting task keeps. A workflow's keys limit whole runs, and a serial key orders whole tasks. */
export function findKeepableKeys(keys: readonly string[], kind: DurableKind): readonly string[] {
  return kind === 'workflow' ? keys : keys.filter(isSerialKey);
}

/** Returns the keys that a task holds from the end of an attempt until the next one. */
export function findKeptKeys(attempt: KeyKeeper, end: AttemptEnd): readonly string[] {
  const { keys = [], durable, keptKeys = [], isCleaningUp } = attempt;
  const isBackoff = end === 'failure' || end === 'deferral';
  // If the attempt ended before the task was known to be durable, fall back on the keys that it kept before.
  const keepable = durable === undefined ? keptKeys : findKeepableKeys(keys, durable);
  // During a backoff, release serial keys so that later tasks can pass. Keep a debounce key, or a newer task would
  // replace this one and leave its steps without a clean-up.
  return addOrderedKeys(isBackoff && isCleaningUp !== true ? keepable.filter(isDebounceLimitKey) : keepable, attempt);
}

/** Adds the serial keys of a task with `keepOrder` to those that it keeps after an attempt. */
export function addOrderedKeys(
  kept: readonly string[],
  { keys = [], keepOrder }: Pick<KeyKeeper, 'keys' | 'keepOrder'>,
): readonly string[] {
  return keepOrder === true ? keys.filter((key) => isOrderedKey(key) || kept.includes(key)) : kept;
}

export function canKeepOrder({ keys }: Pick<KeyKeeper, 'keys'>): boolean {
  return keys?.some(isOrderedKey) === true;
}

/** Whether `keepOrder` applies to a key. A debounce key does not count, because its tasks replace each other. */
function isOrderedKey(key: string): boolean {
  return isSerialKey(key) && !isDebounceLimitKey(key);
}
