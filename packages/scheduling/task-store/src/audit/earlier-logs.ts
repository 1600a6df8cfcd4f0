import { createHash } from 'node:crypto';
import { fallBackOn, tryParseJson } from '@reeve/base';
import type { Coordination, ReadResult } from '@reeve/client';
import { decodeSignalAuditLog, type Layout, SIGNAL_AUDIT_ENTRIES_MAX, type SignalAuditEntry } from '@reeve/tasks';
import {
  type AuditDetails,
  type AuditEntry,
  type AuditEvent,
  describeRoute,
  toAuditEntry,
  toGapEntry,
} from '@reeve/tasks/audit';
import { readAll } from '../read-records.ts';

/*
 * Version 1.2 keeps two short lists: its consoles write `audit`, and its masters `signal-audit`. Their entries have no ids,
 * so the log remembers a fingerprint of each one that it has copied, for as long as the list has it.
 */

const CONSOLE_ENTRIES_MAX = 500;
const BATCHES_MAX = 100;
const BATCHES_BYTES_MAX = 128 * 1024;

const SIGNAL_CALLS: Readonly<Record<SignalAuditEntry['source'], string>> = {
  sdk: 'task.sendSignal()',
  cli: 'reeve tasks signal',
  http: 'POST /tasks/{id}/signals/{name}',
};

type ConsoleEntry = Pick<AuditEntry, 'by' | 'call' | 'about' | 'firstAt' | 'lastAt' | 'times'>;

/** The `times` of each entry, by its list and its fingerprint. */
export type Fingerprints = Readonly<Record<string, Readonly<Record<string, number>>>>;

export interface EarlierLogs {
  /** Newest first. */
  readonly signals: readonly SignalAuditEntry[];
  readonly changes: readonly ConsoleEntry[];
  readonly copied: Fingerprints;
}

export async function readEarlierLogs(client: Coordination, layout: Layout): Promise<EarlierLogs> {
  const { earlierLog, copied } = layout.auditLog;
  const names = await client.getChildren(earlierLog).catch(fallBackOn('no_node', []));
  const paths = names.toSorted().map((name) => `${earlierLog}/${name}`);
  const batches = await readAll(client, paths.slice(0, BATCHES_MAX), { bytesMax: BATCHES_BYTES_MAX });
  // One request, so that the fingerprints are those of these lists. It also sees the batches that were compacted meanwhile.
  const [list, signals, prints] = await client.multiRead(
    [earlierLog, layout.signalAudit, copied].map((path) => ({ op: 'getData', path })),
  );
  return {
    signals: decodeSignalAuditLog(dataOf(signals)),
    changes: mergeBatches(parse(list), batches.map(parse)),
    copied: parse(prints) as Fingerprints,
  };
}

export function dataOf(result: ReadResult | undefined): Buffer | null {
  return result !== undefined && 'data' in result ? result.data : null;
}

export function toSignalEntry(signal: SignalAuditEntry, id: string): AuditEntry {
  const { source, by = 'unknown', address, taskId, name, at, isVerified } = signal;
  const event: AuditEvent = {
    by,
    ...(isVerified ? { address } : { unverified: true }),
    action: 'task.signal',
    object: `task:${taskId}`,
    call: SIGNAL_CALLS[source],
    about: { id: taskId, name },
  };
  return toAuditEntry(event, { id, firstAt: at, lastAt: at });
}

/** Returns each list's entries that are new or have grown, oldest first, after a gap if it has lost some unseen. */
export function findUncopied(
  logs: EarlierLogs,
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

/** Returns the fingerprints after one list has been copied, or all of them. */
export function takeFingerprints(logs: EarlierLogs, only: string | undefined): Fingerprints {
  const lists = [...listEntries(logs)].filter(([list]) => list === (only ?? list));
  const taken = lists.map(([list, entries]) => [list, Object.fromEntries(entries.map(({ id, times }) => [id, times]))]);
  return { ...logs.copied, ...Object.fromEntries(taken) };
}

/** Newest first, by the part of a list that has its own limit. */
function listEntries({ signals, changes }: EarlierLogs): ReadonlyMap<string, readonly AuditEntry[]> {
  const lists = new Map<string, AuditEntry[]>();
  const seen = new Map<string, number>();
  const add = (list: string, content: readonly unknown[], build: (id: string) => AuditEntry) => {
    const hash = createHash('sha256').update(JSON.stringify(content)).digest('base64url').slice(0, 14);
    const twins = seen.get(hash) ?? 0;
    seen.set(hash, twins + 1);
    const entry = build(`${hash}${twins}`);
    if (lists.get(list)?.push(entry) === undefined) lists.set(list, [entry]);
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
  return Object(tryParseJson(dataOf(result)));
}
