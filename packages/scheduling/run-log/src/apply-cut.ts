/** Turns the journal of a finished run into the one with which its retry begins. */
import { unreachable } from '@reeve/base';
import type { Cut, JournalEntry } from '@reeve/tasks';
import { PAYLOAD_ENTRY, RUN_END_ENTRY, toChildLabel } from '@reeve/tasks/journal';
import { type Call, isFailure, isInPlace, isUndone } from './call.ts';
import { ChildMarks, parseRunKey, toChildRef } from './child-marks.ts';
import { listChildren, readCalls, toReachedName } from './journal-calls.ts';
import {
  classifyRecord,
  DISCARDED_ENTRY,
  type DiscardedWork,
  findDiscardedWork,
  findRunEnd,
  listCommits,
  type RunEnd,
  type Table,
} from './records.ts';

const PAST_TRIES_MAX = 10;
/** Keeps their entry far below the limit of a value. */
const DISCARDED_NAMES_MAX = 1_000;

/** `keep`: it retains its outcome, but takes a new place. `reset`: it runs again. `renew`: it does so with a new key. */
type Fate = 'stay' | 'keep' | 'reset' | 'renew';

interface Fates {
  readonly cut: Cut;
  /** The first outcome that does not keep its place. */
  readonly at: number;
  /** The first outcome after which the answers of `changed()` are void. */
  readonly changesFrom: number;
  readonly ofEntry: (name: string) => Fate;
  readonly ofChild: (ref: string) => Fate;
  readonly toGeneration: (ref: string) => number;
  /** The last remaining outcome that a step follows, if it is in place. */
  readonly toTriedAfter: (name: string) => number | undefined;
}

/** An entry that does not change keeps its identity. */
export function applyCut(entries: readonly JournalEntry[], cut: Cut): readonly JournalEntry[] {
  const { at = Number.POSITIVE_INFINITY, repeat = [] } = cut;
  const children = listChildren(entries);
  const calls = readCalls(entries);
  const repeated = new Set(repeat.flatMap((name) => [name, name.replace(/(?<=^child ).*/s, toChildRef)]));
  const byName = new Map(calls.map((call) => [call.name, decideFate(call, cut, repeated)]));
  const ofChild = (ref: string) => byName.get(toChildLabel(children.get(ref)?.key ?? ref)) ?? 'stay';
  const positions = new Map(
    calls.filter((call) => call.kind === 'step' && isInPlace(call)).map(({ name, after }) => [name, after]),
  );
  const fates: Fates = {
    cut,
    at,
    changesFrom: calls.reduce(
      (first, { name, after = first }) => (repeated.has(name) ? Math.min(first, after) : first),
      at,
    ),
    ofChild,
    ofEntry: (name) => {
      const record = classifyRecord({ name });
      return record.type === 'child' ? ofChild(toChildRef(record.key)) : (byName.get(name) ?? 'stay');
    },
    toGeneration: (ref) => (children.get(ref)?.generation ?? 0) + (ofChild(ref) === 'renew' ? 1 : 0),
    toTriedAfter: (name) => {
      const after = positions.get(name);
      return after === undefined || at === 0 ? undefined : Math.min(after, at - 1);
    },
  };
  const remaining = entries.flatMap((entry) => cutEntry(entry, fates) ?? []);
  const startedAt = entries.at(-1)?.startedAt ?? 0;
  const end = findRunEnd(entries);
  const isKnown = (end !== undefined && end.wasCutOff !== true) || repeat.length > 0;
  const value: RunEnd = isKnown ? {} : { wasCutOff: true };
  const note = { kind: 'step', state: 'failed', startedAt } as const;
  const withOldKeys = calls.filter(({ name }) => byName.get(name) === 'reset' || byName.get(name) === 'stay');
  const discarded = toDiscardedWork(withOldKeys, cut, findDiscardedWork(entries));
  if (discarded !== undefined) remaining.push({ ...note, name: DISCARDED_ENTRY, value: discarded });
  return [...remaining, { ...note, name: RUN_END_ENTRY, value }];
}

/** @param earlier that of the last retry, whose run may not have reached all of it */
function toDiscardedWork(
  withOldKeys: readonly Call[],
  { at = Number.POSITIVE_INFINITY, keep }: Cut,
  earlier: DiscardedWork | undefined,
): DiscardedWork | undefined {
  const carried = new Set(earlier?.names);
  const isDiscarded = (call: Call) =>
    call.after === undefined || call.reopened ? carried.has(toReachedName(call)) : call.after >= at && isInPlace(call);
  const work = withOldKeys.filter(isDiscarded);
  if (work.length === 0) return undefined;
  const names = work.slice(0, DISCARDED_NAMES_MAX).map(toReachedName);
  return { at: Number.isFinite(at) ? at : (earlier?.at ?? 0), names, ...(keep && { isOptional: true }) };
}

function decideFate(call: Call, cut: Cut, repeated: ReadonlySet<string>): Fate {
  const { at = Number.POSITIVE_INFINITY, repeatFrom = Number.POSITIVE_INFINITY, failuresFrom, keep = false } = cut;
  const { name, kind, state, after = -1, order } = call;
  const isWait = kind === 'sleep' || kind === 'signal';
  if (repeated.has(name)) return 'renew';
  if (after >= repeatFrom) return kind === 'signal' && isInPlace(call) ? 'keep' : 'renew';
  const follows = after >= at;
  // A wait that follows the cut asks a new question, which the links to its earlier request must not answer.
  const again = isUndone(call) || (follows && (isWait || (call.repeatable === true && !keep))) ? 'renew' : 'reset';
  if (follows && !keep) return again;
  const repeatsCaught = failuresFrom === 0;
  // Only its task says that a child is settled. The plan has kept every failure before the cut.
  const isUnfollowed = call.settled !== true && (order === undefined || order >= Math.max(failuresFrom, at));
  const isReopened = call.thrown === true || (repeatsCaught ? kind !== 'signal' : isUnfollowed);
  if (state === 'failed' ? isReopened : isFailure(call) || isUndone(call)) return again;
  if (follows) return state === 'open' && kind !== 'child' ? again : 'keep';
  const wasOpen = isWait && (state === 'open' ? Number.isFinite(at) : (order ?? 0) > at);
  return wasOpen && (kind === 'sleep' || state !== 'succeeded') ? 'reset' : 'stay';
}

function cutEntry(entry: JournalEntry, fates: Fates): JournalEntry | undefined {
  const record = classifyRecord(entry);
  const stays = (fate: Fate) => fate === 'stay' || fate === 'keep';
  switch (record.type) {
    case 'call':
      return cutCall(entry, {
        fate: fates.ofEntry(entry.name),
        renewed: (entry.generation ?? 0) + 1,
        triedAfter: fates.toTriedAfter(entry.name),
      });
    case 'child': {
      const ref = toChildRef(record.key);
      const fate = fates.ofChild(ref);
      // The entry stands for the submit, which a child that resumes under its id does not repeat.
      if (fate !== 'renew' && (entry.order ?? 0) < fates.at) return entry;
      return cutCall(entry, { fate: fate === 'renew' ? fate : 'reset', renewed: fates.toGeneration(ref) });
    }
    case 'undo':
      return entry.undoes !== undefined && stays(fates.ofEntry(record.of)) ? entry : undefined;
    case 'failure':
      return (entry.order ?? fates.at) < fates.at ? entry : undefined;
    case 'join':
    case 'joined-status': {
      const fate = fates.ofChild(toChildRef(parseRunKey(record.key).key));
      return (record.type === 'join' ? fate !== 'renew' : stays(fate)) ? entry : undefined;
    }
    case 'change':
      return cutChange(entry, fates);
    case 'page':
      return cutPage(entry, record.table, fates);
    case 'commits':
      return { ...entry, value: listCommits([entry]).filter((after) => after < fates.at) };
    case 'cancellation':
    case 'end':
    case 'undoing':
      return undefined;
    case 'note':
      // A child that is discarded as a whole may get another payload.
      return entry.state === 'failed' || (fates.at === 0 && entry.name === PAYLOAD_ENTRY) ? undefined : entry;
    default:
      return unreachable(record);
  }
}

interface CallCut {
  readonly fate: Fate;
  /** Its generation, if it is renewed. */
  readonly renewed: number;
  readonly triedAfter?: number | undefined;
}

/** A call that runs again leaves an entry without `after`, which has its key and its earlier tries. */
function cutCall(entry: JournalEntry, { fate, renewed, triedAfter }: CallCut): JournalEntry | undefined {
  if (fate === 'stay') return entry;
  if (fate === 'keep') {
    const { after: _, order: __, ...outcome } = entry;
    return { ...outcome, kept: true };
  }
  const { name, kind, after, startedAt, undoable, failedTries, signals } = entry;
  const generation = fate === 'renew' ? renewed : entry.generation;
  if (kind === 'sleep' || (kind === 'signal' && generation === undefined)) return undefined;
  return {
    name,
    kind,
    state: 'pending',
    ...(kind === 'signal' && { closed: true }),
    ...(signals && { signals }),
    ...(generation !== undefined && { generation }),
    ...(fate === 'reset' && undoable && { undoable }),
    // A step that is in place keeps its position if it can, so that a replay has to reach it.
    ...(fate === 'reset' && triedAfter !== undefined && (after === triedAfter ? { after } : { triedAfter })),
    ...(failedTries && { failedTries: failedTries.slice(-PAST_TRIES_MAX) }),
    startedAt,
  };
}

/** A task stays on its branch, so that its calls keep their keys, unless the operator repeats that part. */
function cutChange(entry: JournalEntry, { cut, at, changesFrom }: Fates): JournalEntry | undefined {
  const { after, ...answer } = entry;
  if (after === undefined || after < changesFrom) return entry;
  const isRepeated = after >= (cut.repeatFrom ?? Number.POSITIVE_INFINITY) || changesFrom < at;
  return isRepeated ? undefined : { ...answer, kept: true };
}

function cutPage(entry: JournalEntry, table: Table, fates: Fates): JournalEntry | undefined {
  if (table === 'summaries') return undefined;
  const { at } = fates;
  const cutValue = (key: string, value: unknown): unknown => {
    if (table === 'outcomes') return (value as number) < at ? value : undefined;
    if (table === 'clock') return (value as readonly [number])[0] < at ? value : undefined;
    const { after = at, failedAt = at, repeatable } = ChildMarks.decode(value);
    const isRenewed = fates.ofChild(key) === 'renew';
    if (!isRenewed && after < at && failedAt <= at && fates.ofChild(key) === 'stay') return value;
    const generation = fates.toGeneration(key);
    return ChildMarks.encode({ after: isRenewed || after >= at ? undefined : after, generation, repeatable });
  };
  const before = Object.entries(entry.value as Readonly<Record<string, unknown>>);
  const after = before.map(([key, value]) => [key, cutValue(key, value)] as const);
  if (after.every(([, value], index) => value === before[index]?.[1])) return entry;
  return { ...entry, value: Object.fromEntries(after.filter(([, value]) => value !== undefined)) };
}
