import type { Overview, QueueSummary } from '../api/schemas/responses.ts';

/** A delta between two overviews: changed fields in full, and only the changed queues. */
export interface OverviewChanges {
  readonly at: number;
  readonly changed: Partial<Overview>;
  /** Names of removed fields. */
  readonly gone: readonly string[];
  readonly queues: readonly QueueSummary[];
  readonly goneQueues: readonly string[];
}

/** Computes the delta. Returns `undefined` if only the time has changed. */
export function diffOverviews(before: Overview, after: Overview): OverviewChanges | undefined {
  const { at, queues: _, ...fields } = after;
  const old = before as Readonly<Record<string, unknown>>;
  const changed = Object.entries(fields).filter(([name, value]) => !isSame(value, old[name]));
  const gone = Object.keys(before).filter((name) => !(name in after));
  const known = byName(before.queues);
  const queues = after.queues.filter((queue) => !isSame(queue, known.get(queue.queue)));
  const left = byName(after.queues);
  const goneQueues = [...known.keys()].filter((name) => !left.has(name));
  if (changed.length + gone.length + queues.length + goneQueues.length === 0) return undefined;
  return { at, changed: Object.fromEntries(changed), gone, queues, goneQueues };
}

/** Applies a delta. */
export function withChanges(before: Overview, { at, changed, gone, queues, goneQueues }: OverviewChanges): Overview {
  const rest = Object.fromEntries(Object.entries(before).filter(([name]) => !gone.includes(name))) as Overview;
  const all = byName(before.queues);
  for (const name of goneQueues) all.delete(name);
  for (const queue of queues) all.set(queue.queue, queue);
  return { ...rest, ...changed, at, queues: [...all.values()].sort(longestFirst) };
}

/** Sorts queues by waiting tasks, descending. */
export function longestFirst(a: QueueSummary, b: QueueSummary): number {
  return b.waiting - a.waiting || (a.queue < b.queue ? -1 : 1);
}

function byName(queues: readonly QueueSummary[]): Map<string, QueueSummary> {
  return new Map(queues.map((queue) => [queue.queue, queue]));
}

function isSame(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}
