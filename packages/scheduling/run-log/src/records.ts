/**
 * The records of a durable function's journal. All are stored as a `JournalEntry`, and the engine's own have reserved names.
 */
import type { JournalEntry } from '@reeve/tasks';
import {
  INTERRUPTION_ENTRY,
  ORDER_PREFIX,
  parseChildEntryName,
  parseUndoName,
  RUN_END_ENTRY,
  UNDOING_ENTRY,
} from '@reeve/tasks/journal';

/** Its value lists the outcome that each `commit()` has followed. */
export const COMMITS_ENTRY = `${ORDER_PREFIX}of the commits`;
/** Places the abort of `context.signal` among the outcomes, if that preceded the interruption. */
export const ABORT_ENTRY = `${ORDER_PREFIX}of the abort`;
/** Holds the error of a limit, if that and not a cancellation interrupts the handler. */
export const LIMIT_ENTRY = `${ORDER_PREFIX}of the limit`;
/** Its value is a `DiscardedWork`. It is `failed`, so that it belongs to one run. */
export const DISCARDED_ENTRY = `${ORDER_PREFIX}of the discarded work`;
export const CHANGE_PREFIX = `${ORDER_PREFIX}of change `;
export const FAILURE_PREFIX = `${ORDER_PREFIX}of failure `;

/** The tables of small values. Each is split into pages, whose names end with an index. The last value of a key counts. */
export const TABLES = {
  /** The numbers of the outcomes of calls about children. */
  outcomes: ORDER_PREFIX,
  /** The failures of children for which the journal has no room. */
  summaries: `${ORDER_PREFIX}of summaries `,
  /** See `ChildMark`. */
  children: `${ORDER_PREFIX}of children `,
  /** The answers of `now()`, as `[after, time]`. */
  clock: `${ORDER_PREFIX}of the clock `,
} as const;

export type Table = keyof typeof TABLES;

/** The value of `RUN_END_ENTRY`. That entry is `failed` from when the handler throws until a later pass does new work. */
export interface RunEnd {
  /** The numbers of the failures that the error names. */
  readonly thrown?: readonly number[];
  /** Set by a retry if the last run has not recorded its end, so that a step may have been running without a record. */
  readonly wasCutOff?: true;
}

/** The steps and children that a retry has discarded although they are in place. Only their old keys make them safe to repeat. */
export interface DiscardedWork {
  /** The first outcome behind the cut. */
  readonly at: number;
  /** By the name of their entry. A child has the name of its ref. */
  readonly names: readonly string[];
  /** Set if the operator has accepted that the retry may take another path. */
  readonly isOptional?: true;
}

export type LogRecord =
  /** A step, sleep or signal wait. */
  | { readonly type: 'call' }
  /** A child with an `undo`. */
  | { readonly type: 'child'; readonly key: string }
  | { readonly type: 'undo'; readonly of: string }
  /** The failure of a call about children, as the handler has received it. */
  | { readonly type: 'failure' }
  /** The task that a submit has joined, or its status. */
  | { readonly type: 'join' | 'joined-status'; readonly key: string }
  | { readonly type: 'change'; readonly name: string }
  | { readonly type: 'page'; readonly table: Table }
  | { readonly type: 'commits' | 'cancellation' | 'end' | 'undoing' }
  /** It belongs to one run if it is `failed`, and to the task otherwise. */
  | { readonly type: 'note' };

const FIXED = new Map<string, LogRecord>([
  [COMMITS_ENTRY, { type: 'commits' }],
  [INTERRUPTION_ENTRY, { type: 'cancellation' }],
  [ABORT_ENTRY, { type: 'cancellation' }],
  [RUN_END_ENTRY, { type: 'end' }],
  [UNDOING_ENTRY, { type: 'undoing' }],
]);

export const JOIN_PREFIX = 'reeve:join ';
export const JOINED_STATUS_PREFIX = 'reeve:result ';

export function classifyRecord({ name }: Pick<JournalEntry, 'name'>): LogRecord {
  if (!name.startsWith('reeve:')) return { type: 'call' };
  const [key, of] = [parseChildEntryName(name), parseUndoName(name)];
  if (key !== undefined) return { type: 'child', key };
  if (of !== undefined) return { type: 'undo', of };
  if (name.startsWith(FAILURE_PREFIX)) return { type: 'failure' };
  if (name.startsWith(CHANGE_PREFIX)) return { type: 'change', name: name.slice(CHANGE_PREFIX.length) };
  if (name.startsWith(JOIN_PREFIX)) return { type: 'join', key: name.slice(JOIN_PREFIX.length) };
  if (name.startsWith(JOINED_STATUS_PREFIX))
    return { type: 'joined-status', key: name.slice(JOINED_STATUS_PREFIX.length) };
  const prefix = name.replace(/\d+$/, '');
  const table = (Object.keys(TABLES) as Table[]).find((one) => TABLES[one] === prefix);
  return table === undefined ? (FIXED.get(name) ?? { type: 'note' }) : { type: 'page', table };
}

/** Returns undefined unless the last pass through the handler has thrown, or a manual retry has begun since. */
export function findRunEnd(entries: readonly JournalEntry[]): RunEnd | undefined {
  return entries.find(({ name, state }) => name === RUN_END_ENTRY && state === 'failed')?.value as RunEnd | undefined;
}

export function findDiscardedWork(entries: readonly JournalEntry[]): DiscardedWork | undefined {
  return entries.find(({ name }) => name === DISCARDED_ENTRY)?.value as DiscardedWork | undefined;
}

export function listCommits(entries: readonly JournalEntry[]): readonly number[] {
  return (entries.find(({ name }) => name === COMMITS_ENTRY)?.value as readonly number[] | undefined) ?? [];
}

export function readTable<Value>(entries: readonly JournalEntry[], table: Table): Map<string, Value> {
  const pages = new Map(entries.map(({ name, value }) => [name, value as Readonly<Record<string, Value>>]));
  const values = new Map<string, Value>();
  for (let index = 0; pages.has(TABLES[table] + index); index += 1)
    for (const [key, value] of Object.entries(pages.get(TABLES[table] + index) ?? {})) values.set(key, value);
  return values;
}
