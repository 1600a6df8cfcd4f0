/** Reads the journal of a durable function as a log. */
import type { JournalEntry } from '@reeve/tasks';
import { isInterrupted, listEntryReleases, toChildEntryName, toChildLabel, toUndoName } from '@reeve/tasks/journal';
import type { Call } from './call.ts';
import { type ChildMark, ChildMarks, parseRunKey, toChildRef } from './child-marks.ts';
import { classifyRecord, findRunEnd, listCommits, readTable } from './records.ts';

/** What the task of a child says about it. */
export interface ChildFacts extends Pick<Call, 'state' | 'began' | 'settled' | 'releases' | 'task'> {
  /** The key of its link in the family record. */
  readonly key: string;
  readonly submittedAt?: number | undefined;
  readonly finishedAt?: number | undefined;
}

/** A child as the journal knows it. */
export interface JournalChild extends ChildMark {
  /** Its `childKey`, or the ref of that if only its mark is known. */
  readonly key: string;
  readonly entry?: JournalEntry | undefined;
  readonly facts?: ChildFacts | undefined;
}

const CANCELLATION = 'reeve:cancellation';

/** @param children the latest link of each key. Without them, every child counts as begun. */
export function readCalls(entries: readonly JournalEntry[], children?: readonly ChildFacts[]): readonly Call[] {
  const thrown = new Set<number | undefined>(findRunEnd(entries)?.thrown);
  const readUndo = buildUndoReader(entries);
  const own = entries.filter((entry) => classifyRecord(entry).type === 'call');
  const known = [...listChildren(entries, children).values()];
  const starts = [...own, ...known.map(({ after, facts }) => ({ after, startedAt: facts?.submittedAt ?? 0 }))];
  const findOrder = buildOrderSearch(starts);
  const calls = [
    ...own.map((entry) => toCall(entry, readUndo(entry))),
    ...known.map((child) => {
      const call = toChildCall(child, child.entry && readUndo(child.entry));
      const order = call.order ?? (call.state === 'succeeded' ? findOrder(child.facts?.finishedAt) : undefined);
      return { ...call, order, began: child.facts?.began ?? children === undefined };
    }),
  ].map((call) => (call.state === 'failed' && thrown.has(call.order) ? { ...call, thrown: true } : call));
  const cancellations = entries.filter((entry) => classifyRecord(entry).type === 'cancellation');
  if (cancellations.length === 0) return calls;
  const order = Math.min(...cancellations.map((entry) => entry.order ?? 0));
  return [...calls, { name: CANCELLATION, kind: 'cancellation', state: 'interrupted', order }];
}

/** The name under which a replay reaches a call. A child has the name of its ref. */
export function toReachedName({ kind, name }: Call): string {
  return kind === 'child' ? toChildEntryName(toChildRef(name.slice(toChildLabel('').length))) : name;
}

function buildUndoReader(entries: readonly JournalEntry[]): (entry: JournalEntry) => Call['undo'] {
  const byName = new Map(entries.map((entry) => [entry.name, entry]));
  const committed = listCommits(entries).at(-1) ?? -1;
  return ({ name, undoable, state, kept, order }) => {
    const undo = byName.get(toUndoName(name));
    if (undo?.undoes !== undefined) return undo.state === 'succeeded' ? 'done' : 'begun';
    // Without `undoes`, the record says that a child had left nothing to undo.
    if (undoable !== true || undo?.state === 'succeeded') return undefined;
    return state === 'succeeded' && kept !== true && (order ?? 0) <= committed ? 'committed' : 'due';
  };
}

function toCall(entry: JournalEntry, undo: Call['undo']): Call {
  const { name, kind, after, triedAfter, order, repeatable, answered, kept, undoable, failures = 0 } = entry;
  const isTimeout = kind === 'signal' && entry.state === 'succeeded' && entry.signal === undefined;
  const ended = isInterrupted(entry) ? 'interrupted' : isTimeout ? 'failed' : entry.state;
  const state = ended === 'pending' ? 'open' : ended;
  const isIdle = state === 'open' ? after === undefined : entry.wasIdle === true;
  const began = kind === 'step' && (!isIdle || failures > 0 || undoable === true || triedAfter !== undefined);
  const releases = state === 'open' && after === undefined ? [] : listEntryReleases(entry);
  const call = { name, kind, state, began, after, order, undo, repeatable, answered, settled: kept, releases } as const;
  return after === undefined && triedAfter !== undefined ? { ...call, after: triedAfter, reopened: true } : call;
}

function toChildCall({ key, after, failedAt, repeatable, entry, facts }: JournalChild, undo: Call['undo']): Call {
  const { task, releases, settled } = facts ?? {};
  const call = { name: toChildLabel(key), kind: 'child', after, undo, repeatable, task, releases } as const;
  if (failedAt !== undefined) return { ...call, state: 'failed', order: failedAt, settled };
  // An undo takes back the submit, so whatever follows that has to go.
  if (undo !== undefined && (facts === undefined || undo === 'begun' || undo === 'done'))
    return { ...call, state: entry?.state === 'succeeded' ? 'succeeded' : 'open', order: entry?.order };
  return { ...call, state: facts?.state ?? 'open', settled };
}

/** The success of a child may have no recorded number. A call that began before the child had finished cannot follow it. */
function buildOrderSearch(calls: readonly { readonly after?: number | undefined; readonly startedAt: number }[]) {
  const sorted = calls.filter(({ after }) => after !== undefined).sort((a, b) => a.startedAt - b.startedAt);
  const lowest = sorted.map(({ after = 0 }) => after);
  for (let at = lowest.length - 2; at >= 0; at -= 1) lowest[at] = Math.min(lowest[at] ?? 0, lowest[at + 1] ?? 0);
  return (finishedAt = Number.POSITIVE_INFINITY): number | undefined => {
    let [low, high] = [0, sorted.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((sorted[middle]?.startedAt ?? 0) < finishedAt) low = middle + 1;
      else high = middle;
    }
    return lowest[low];
  };
}

/** By ref. A link without a mark has lost that in a crash, and so may follow any outcome. */
export function listChildren(
  entries: readonly JournalEntry[],
  links: readonly ChildFacts[] = [],
): ReadonlyMap<string, JournalChild> {
  const children = new Map<string, JournalChild>();
  for (const [key, stored] of readTable(entries, 'children')) children.set(key, { key, ...ChildMarks.decode(stored) });
  for (const entry of entries) {
    const record = classifyRecord(entry);
    if (record.type !== 'child') continue;
    const { key } = record;
    const mark = children.get(toChildRef(key)) ?? { after: entry.after, generation: 0, repeatable: false };
    const generation = Math.max(mark.generation, entry.generation ?? 0);
    children.set(toChildRef(key), { ...mark, key, entry, generation });
  }
  for (const facts of links) {
    const parsed = parseRunKey(facts.key);
    const isLiteral = children.has(toChildRef(facts.key)) || !children.has(toChildRef(parsed.key));
    const { key, generation } = isLiteral ? { key: facts.key, generation: 0 } : parsed;
    const child = children.get(toChildRef(key)) ?? { after: Number.MAX_SAFE_INTEGER, generation, repeatable: false };
    if (child.generation === generation) children.set(toChildRef(key), { ...child, key, facts });
  }
  return children;
}
