/* Reeve 1.3 and earlier did not record which outcome a call follows. They kept notes about the handler's source instead. */

import {
  ChildMarks,
  classifyRecord,
  findFailedUndo,
  LIMIT_ENTRY,
  parseRunKey,
  TABLES,
  toChildRef,
} from '@reeve/run-log';
import type { JournalEntry, TaskId } from '@reeve/tasks';
import { isInterrupted, ORDER_PREFIX, PAYLOAD_ENTRY, REWIND_ENTRY } from '@reeve/tasks/journal';

const MARKS_PER_PAGE = 2_000;

export interface FormerJournal {
  readonly entries: readonly JournalEntry[];
  /** `retried`: a manual retry has already deleted outcomes from its middle. `ended`: the next load follows a retry. */
  readonly state: 'live' | 'retried' | 'ended';
  /** Oldest first. */
  readonly children: readonly { readonly key: string; readonly taskId: TaskId; readonly submittedAt: number }[];
}

/** Idempotent, also after a part of its result is stored. An entry that does not change keeps its identity. */
export function upgradeJournal({ entries: stored, state, children }: FormerJournal): readonly JournalEntry[] {
  const entries = state === 'ended' ? withNumbers(stored) : stored;
  const outcomes = entries.filter(({ order, undoes }) => order !== undefined && undoes === undefined);
  const findAfter = (startedAt: number, own = Number.POSITIVE_INFINITY) => {
    const earlier = outcomes.filter((one) => (one.finishedAt ?? one.startedAt) <= startedAt && toOrder(one) < own);
    const last = Math.max(0, ...earlier.map(toOrder));
    // Ties count as following, and so do the unrecorded outcomes of children, so that doubt refuses a retry.
    const next = Math.min(...outcomes.map(toOrder).filter((order) => order > last));
    return Number.isFinite(next) ? next - 1 : last;
  };
  const isLoose = buildLooseCheck(entries, state);
  const upgraded = entries.flatMap((entry): JournalEntry | [] => {
    const { type } = classifyRecord(entry);
    if (type === 'note') return isStillRead(entry) ? entry : [];
    if (type === 'end') return upgradeEnd(entry, outcomes);
    if (entry.after !== undefined || entry.kept === true) return entry;
    if (type === 'change') return upgradeChange(entry, findAfter(entry.startedAt));
    if ((type !== 'call' && type !== 'child') || isReopened(entry)) return entry;
    const { order, ...unplaced } = entry;
    if (type === 'call' && order !== undefined && isLoose(order) && !isInterrupted(entry))
      return { ...unplaced, kept: true };
    return { ...entry, after: findAfter(entry.startedAt, order) };
  });
  return [...upgraded, ...toMarkPages({ entries, state, children }, findAfter)];
}

function toOrder({ order = 0 }: JournalEntry): number {
  return order;
}

/** The first releases numbered no outcomes. Without a number, nothing could follow a failure. */
function withNumbers(entries: readonly JournalEntry[]): readonly JournalEntry[] {
  const ended = entries.filter((entry) => classifyRecord(entry).type === 'call' && entry.state !== 'pending');
  if (ended.every(({ order }) => order !== undefined) || ended.every(({ state }) => state !== 'failed')) return entries;
  const sorted = ended
    .filter((entry) => !isInterrupted(entry))
    .sort((a, b) => (a.finishedAt ?? 0) - (b.finishedAt ?? 0));
  const numbers = new Map(sorted.map((entry, at) => [entry, at + 1]));
  if (sorted.some((entry) => entry.order !== undefined && entry.order !== numbers.get(entry))) return entries;
  return entries.map((entry) => (numbers.has(entry) ? { ...entry, order: numbers.get(entry) as number } : entry));
}

/** Finds the outcomes that a replay may reach out of order, or never. */
function buildLooseCheck(entries: readonly JournalEntry[], state: FormerJournal['state']): (order: number) => boolean {
  const read = <Value>(name: string) =>
    entries.find((entry) => entry.name === ORDER_PREFIX + name)?.value as Value | undefined;
  const skipped = read<readonly (readonly [number, number])[]>('of skipped outcomes') ?? [];
  const isSkipped = (order: number) => skipped.some(([first, last]) => first <= order && order <= last);
  if (state !== 'retried') return isSkipped;
  const earlier = read<Partial<Record<'cleanUp' | 'suspected' | 'afterUndone', readonly number[]>>>('of earlier runs');
  const listed = new Set([...(earlier?.cleanUp ?? []), ...(earlier?.suspected ?? []), ...(earlier?.afterUndone ?? [])]);
  const taken = new Set(entries.map(({ order }) => order));
  let gap = 1;
  while (taken.has(gap)) gap += 1;
  return (order) => order > gap || listed.has(order) || isSkipped(order);
}

function isReopened({ state, generation, failures, undoable, closed, signals }: JournalEntry): boolean {
  if (state !== 'pending') return false;
  return closed === true ? signals === undefined : generation !== undefined && (failures ?? undoable) === undefined;
}

function isStillRead(entry: JournalEntry): boolean {
  return [PAYLOAD_ENTRY, REWIND_ENTRY, LIMIT_ENTRY].includes(entry.name) || findFailedUndo(entry) !== undefined;
}

/** The error names the failures that the handler is not known to have caught. */
function upgradeEnd(entry: JournalEntry, outcomes: readonly JournalEntry[]): JournalEntry {
  const { caught, provisional = [] } = Object(entry.value) as Partial<Record<'caught' | 'provisional', number[]>>;
  if (caught === undefined) return entry;
  const failures = outcomes.filter((one) => one.state === 'failed' && !isInterrupted(one)).map(toOrder);
  return { ...entry, value: { thrown: failures.filter((order) => ![...caught, ...provisional].includes(order)) } };
}

function upgradeChange(entry: JournalEntry, after: number): JournalEntry | [] {
  const answer = entry.value as { kind: string; after?: number; isRetried?: true; isInBlock?: true };
  if (answer.kind === 'reopened') return [];
  const place = (answer.isRetried ?? answer.isInBlock) ? { kept: true as const } : { after: answer.after ?? after };
  return { ...entry, value: { kind: answer.kind }, ...place };
}

/** A replay marks the children that it reaches, so a live journal needs only the marks of the failures that it has received. */
function toMarkPages(
  { entries, state, children }: FormerJournal,
  findAfter: (startedAt: number, own?: number) => number,
) {
  const failedAt = new Map<TaskId, number>();
  for (const entry of entries.filter((one) => classifyRecord(one).type === 'failure' && one.state === 'failed')) {
    const { taskIds = [], value } = Object(entry.value) as { taskIds?: TaskId[]; value?: object };
    // The value of `all()` holds its first failure by id, and its other children may have succeeded.
    const first = Object.keys(value ?? {}).filter((key) => taskIds.includes(key as TaskId)) as TaskId[];
    for (const taskId of first.length > 0 ? first : taskIds) failedAt.getOrInsert(taskId, toOrder(entry));
  }
  const marks = new Map<string, unknown>();
  for (const child of children) {
    const { key, generation } = parseRunKey(child.key);
    const order = failedAt.get(child.taskId);
    const mark = { after: findAfter(child.submittedAt, order), failedAt: order, generation, repeatable: false };
    if (state === 'ended' || order !== undefined) marks.set(toChildRef(key), ChildMarks.encode(mark));
    else marks.delete(toChildRef(key));
  }
  const all = [...marks];
  const stored = new Set(entries.map(({ name }) => name));
  return Array.from({ length: Math.ceil(all.length / MARKS_PER_PAGE) }, (_, index): JournalEntry => {
    const value = Object.fromEntries(all.slice(index * MARKS_PER_PAGE, (index + 1) * MARKS_PER_PAGE));
    return {
      name: TABLES.children + index,
      kind: 'step',
      state: 'succeeded',
      value,
      startedAt: entries[0]?.startedAt ?? 0,
    };
  }).filter(({ name }) => !stored.has(name));
}
