import { tryParseJson } from '@reeve/base';
import * as z from 'zod';

/** Signals are rejected while this many audit entries wait for a primary. Their names fit into one reply. */
export const SIGNAL_AUDIT_BACKLOG_MAX = 40_000;

const request = z.object({
  source: z.enum(['sdk', 'cli', 'http']),
  by: z.string().max(1_000).exactOptional(),
  address: z.string().max(100).exactOptional(),
  taskId: z.string().max(36),
  name: z.string().max(128),
});
const entry = request.extend({ at: z.number(), isVerified: z.boolean() });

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

/** Returns no entries unless all are valid. */
export function parseSignalAuditEntries(value: unknown): readonly SignalAuditEntry[] {
  return z.array(entry).safeParse(value).data ?? [];
}
