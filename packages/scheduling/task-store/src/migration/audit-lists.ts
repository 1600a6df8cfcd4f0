import { createHash } from 'node:crypto';
import { fallBackOn, tryParseJson } from '@reeve/base';
import type { Coordination, ReadResult } from '@reeve/client';
import { type Layout, parseSignalAuditEntries, type SignalAuditEntry } from '@reeve/tasks';
import { type AuditDetails, type AuditEntry, describeRoute, toAuditEntry, toGapEntry } from '@reeve/tasks/audit';
import { toSignalEntry } from '../audit/signal-entry.ts';
import { readAll, toZnode } from '../reads/read-records.ts';

/*
 * Version 1.2 keeps two short lists: its consoles write `audit`, and its masters `signal-audit`. Their entries have no ids,
 * so the log remembers a fingerprint of each one that it has copied, for as long as the list has it. Version 1.3
 * copied them too, and still wrote `signal-audit`.
 */

const CONSOLE_ENTRIES_MAX = 500;
/** For each source. */
const SIGNAL_AUDIT_ENTRIES_MAX = 200;
const BATCHES_MAX = 100;
const BATCHES_BYTES_MAX = 128 * 1024;

type ConsoleEntry = Pick<AuditEntry, 'by' | 'call' | 'about' | 'firstAt' | 'lastAt' | 'times'>;

/** The `times` of each entry, by its list and its fingerprint. */
type Fingerprints = Readonly<Record<string, Readonly<Record<string, number>>>>;

interface AuditLists {
  /** Newest first. */
  readonly signals: readonly SignalAuditEntry[];
  readonly changes: readonly ConsoleEntry[];
  readonly copied: Fingerprints;
}

export function toListPaths({ root, auditLog }: Layout) {
  return { changes: `${root}/audit`, copied: `${auditLog.folder}/copied` };
}

export async function readAuditLists(client: Coordination, layout: Layout): Promise<AuditLists> {
  const { changes: earlierLog, copied } = toListPaths(layout);
  const names = await client.getChildren(earlierLog).catch(fallBackOn('no_node', []));
  const paths = names.toSorted().map((name) => `${earlierLog}/${name}`);
  const batches = await readAll(client, paths.slice(0, BATCHES_MAX), { bytesMax: BATCHES_BYTES_MAX });
  // One request, so that the fingerprints are those of these lists. It also sees the batches that were compacted meanwhile.
  const [list, signals, prints] = await client.multiRead(
    [earlierLog, layout.signalAudit, copied].map((path) => ({ op: 'getData', path })),
  );
  return {
    signals: parseSignalAuditEntries(parse(signals).entries),
    changes: mergeBatches(parse(list), batches.map(parse)),
    copied: parse(prints) as Fingerprints,
  };
}

/** Returns each list's entries that are new or have grown, oldest first, after a gap if it has lost some unseen. */
export function findUncopied(
  logs: AuditLists,
  lastCopiedAt: number,
): readonly { list: string; entries: readonly AuditEntry[] }[] {
  return [...listEntries(logs)].flatMap(([list, entries]) => {
    const copied = logs.copied[list];
    const uncopied = entries.filter(({ id, times }) => times > (copied?.[id] ?? 0)).toReversed();
    const oldest = entries.at(-1);
    const isFull = entries.length >= (list === 'changes' ? CONSOLE_ENTRIES_MAX : SIGNAL_AUDIT_ENTRIES_MAX);
    if (oldest === undefined || copied?.[oldest.id] !== undefined || (copied === undefined && !isFull))
      return uncopied.length > 0 ? { list, entries: uncopied } : [];
    const gap = { reason: 'earlier_release_overflow', from: lastCopiedAt, to: oldest.firstAt } as const;
    return { list, entries: [toGapEntry(`gap-${oldest.id}`, gap), ...uncopied] };
  });
}

/** Returns the fingerprints after one list has been copied. */
export function takeFingerprints(logs: AuditLists, only: string): Fingerprints {
  const lists = [...listEntries(logs)].filter(([list]) => list === only);
  const taken = lists.map(([list, entries]) => [list, Object.fromEntries(entries.map(({ id, times }) => [id, times]))]);
  return { ...logs.copied, ...Object.fromEntries(taken) };
}

/** Newest first, by the part of a list that has its own limit. */
function listEntries({ signals, changes }: AuditLists): ReadonlyMap<string, readonly AuditEntry[]> {
  const lists = new Map<string, AuditEntry[]>();
  const seen = new Map<string, number>();
  const add = (list: string, content: readonly unknown[], build: (id: string) => AuditEntry) => {
    const hash = createHash('sha256').update(JSON.stringify(content)).digest('base64url').slice(0, 14);
    const twins = seen.get(hash) ?? 0;
    seen.set(hash, twins + 1);
    const entry = build(`${hash}${twins}`);
    lists.getOrInsert(list, []).push(entry);
  };
  for (const signal of signals.toReversed()) {
    const { source, by, taskId, name, at, isVerified } = signal;
    add(isVerified ? 'verified' : source, [source, by, taskId, name, at], (id) => toSignalEntry(signal, id));
  }
  for (const { by, call, about, firstAt, lastAt, times } of changes.toReversed()) {
    const event = { by, call, about: withoutSearch(about), times, ...describeRoute(call, about) };
    add('changes', [by, call, about, firstAt], (id) => toAuditEntry(event, { id, firstAt, lastAt }));
  }
  return new Map([...lists].map(([list, entries]) => [list, entries.toReversed()]));
}

/** Truncated details are text, in which `toAuditEntry` cannot find the terms of a search. */
function withoutSearch(about: AuditDetails): AuditDetails {
  return typeof about.start === 'string' ? { start: about.start.replace(/"text":.*/s, '…') } : about;
}

/** Applies the batches as a console of version 1.2 will when it compacts them. */
function mergeBatches(list: AuditDetails, batches: readonly AuditDetails[]): readonly ConsoleEntry[] {
  const last = new Map(Object.entries(Object(list.last)));
  const entries = toConsoleEntries(list).toReversed();
  const toKey = ({ by, call, about }: ConsoleEntry) => JSON.stringify([by, call, about]);
  for (const batch of batches) {
    if (Number(last.get(String(batch.console)) ?? 0) >= Number(batch.number)) continue;
    last.set(String(batch.console), batch.number);
    for (const entry of toConsoleEntries(batch).toReversed()) {
      const before = entries.at(-1);
      if (before === undefined || toKey(before) !== toKey(entry)) entries.push(entry);
      else {
        const firstAt = Math.min(before.firstAt, entry.firstAt);
        entries[entries.length - 1] = { ...entry, firstAt, times: before.times + entry.times };
      }
    }
  }
  return entries.toReversed();
}

function toConsoleEntries({ entries }: AuditDetails): ConsoleEntry[] {
  const isValid = ({ by, call, about, firstAt, lastAt, times }: AuditDetails) =>
    typeof by === 'string' &&
    typeof call === 'string' &&
    about === Object(about) &&
    [firstAt, lastAt, times].every((number) => Number.isSafeInteger(number) && Number(number) >= 0);
  return Array.isArray(entries) ? entries.filter((entry) => isValid(Object(entry))) : [];
}

function parse(result: ReadResult | undefined): AuditDetails {
  return Object(tryParseJson(toZnode(result)?.data ?? null));
}
