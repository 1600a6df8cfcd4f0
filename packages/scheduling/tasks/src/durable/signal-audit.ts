import { measureJson, tryParseJson } from '@reeve/base';
import * as z from 'zod';

/** Signals are rejected while this many audit entries wait for a primary. Their names fit into one reply. */
export const SIGNAL_AUDIT_BACKLOG_MAX = 40_000;

/** The log keeps this many entries, and bytes, for each source. A flood from one source evicts only its own entries. */
export const SIGNAL_AUDIT_ENTRIES_MAX = 200;
const BYTES_MAX = 64 * 1024;

const request = z.object({
  source: z.enum(['sdk', 'cli', 'http']),
  by: z.string().max(1_000).exactOptional(),
  address: z.string().max(100).exactOptional(),
  taskId: z.string().max(36),
  name: z.string().max(128),
});
const entry = request.extend({ at: z.number(), isVerified: z.boolean() });
const log = z.object({ v: z.literal(1), entries: z.array(entry) });

/** What the sender of a signal records about it. The payload is left out. */
export interface SignalAuditRequest {
  readonly source: 'sdk' | 'cli' | 'http';
  readonly by?: string;
  /** Of an HTTP client. */
  readonly address?: string;
  readonly taskId: string;
  readonly name: string;
}

/** An entry of the audit log of signals. */
export interface SignalAuditEntry extends SignalAuditRequest {
  /** On the coordinators' clock. */
  readonly at: number;
  /** Whether the console has authenticated `by`. */
  readonly isVerified: boolean;
}

/** Only operators may write to the `verified` inbox, so the path of an entry proves how far it can be trusted. */
export const SIGNAL_AUDIT_INBOXES = ['claimed', 'verified'] as const;

export type SignalAuditInbox = (typeof SIGNAL_AUDIT_INBOXES)[number];

export function encodeSignalAuditRequest(record: SignalAuditRequest): Buffer {
  return Buffer.from(JSON.stringify(record));
}

/** Decodes a znode of an inbox. Returns undefined if it is not an audit request. */
export function toSignalAuditEntry(
  data: Uint8Array | null,
  { inbox, at }: { readonly inbox: SignalAuditInbox; readonly at: number },
): SignalAuditEntry | undefined {
  const found = request.safeParse(tryParseJson(data)).data;
  return found && { ...found, at, isVerified: inbox === 'verified' };
}

export function encodeSignalAuditLog(entries: readonly SignalAuditEntry[]): Buffer {
  return Buffer.from(JSON.stringify({ v: 1, entries }));
}

export function decodeSignalAuditLog(data: Uint8Array | null): readonly SignalAuditEntry[] {
  return log.safeParse(tryParseJson(data)).data?.entries ?? [];
}

/** Drops the oldest entries of each source that is over its limits. Entries are newest first. */
export function trimSignalAuditLog(entries: readonly SignalAuditEntry[]): readonly SignalAuditEntry[] {
  const usage = new Map<string, { readonly count: number; readonly bytes: number }>();
  return entries.filter((one) => {
    // Any submitter can claim a source, so verified entries have their own limits.
    const group = one.isVerified ? 'verified' : one.source;
    const { count, bytes } = usage.get(group) ?? { count: 0, bytes: 0 };
    const used = { count: count + 1, bytes: bytes + measureJson(one) };
    usage.set(group, used);
    return used.count <= SIGNAL_AUDIT_ENTRIES_MAX && used.bytes <= BYTES_MAX;
  });
}
