import { tryParseJson } from '@reeve/base';
import * as z from 'zod';
import {
  AUDIT_CATEGORIES,
  AUDIT_OUTCOMES,
  type AuditAction,
  type AuditCategory,
  type AuditOutcome,
  categorize,
} from './actions.ts';

const NAME_MAX = 400;
const ABOUT_MAX = 2_000;
const MASK = '[omitted]';
const AUDIT_TASKS_MAX = 200;
/** A counted entry covers at most this period. */
export const AUDIT_SPAN_MS_MAX = 3_600_000;

export type AuditDetails = Readonly<Record<string, unknown>>;

/** Something to record. No field may hold a payload, a secret or an error message. */
export interface AuditEvent {
  readonly by: string;
  /** The sender has chosen `by`, and nothing has authenticated it. */
  readonly unverified?: true;
  readonly address?: string | undefined;
  readonly action: AuditAction;
  /** Such as `key:ci`. */
  readonly object?: string | undefined;
  /** In place of `object`: the tasks that one step of a bulk change has changed, at most `AUDIT_TASKS_MAX`. */
  readonly taskIds?: readonly string[] | undefined;
  /** Default: `ok`. */
  readonly outcome?: AuditOutcome;
  /** The error code of another outcome than `ok`, or the cause of a gap. */
  readonly reason?: string | undefined;
  /** The route, command or SDK method. */
  readonly call: string;
  readonly about?: AuditDetails | undefined;
  /** Default: 1. */
  readonly times?: number;
}

export interface AuditEntry extends Omit<AuditEvent, 'action'> {
  /** A later version of an entry has the same id and more `times`. */
  readonly id: string;
  readonly category: AuditCategory;
  readonly action: string;
  readonly outcome: AuditOutcome;
  readonly about: AuditDetails;
  readonly firstAt: number;
  readonly lastAt: number;
  readonly times: number;
}

const name = z.string().max(NAME_MAX + 1);
const time = z.int().min(0);
const entrySchema = z.object({
  id: z.string().regex(/^[\w-]{1,64}$/),
  category: z.enum(AUDIT_CATEGORIES).catch('changes'),
  by: name,
  unverified: z.literal(true).exactOptional(),
  address: name.exactOptional(),
  action: name,
  object: name.exactOptional(),
  taskIds: z.array(z.string().max(36)).max(AUDIT_TASKS_MAX).exactOptional(),
  outcome: z.enum(AUDIT_OUTCOMES),
  reason: name.exactOptional(),
  call: name,
  about: z.record(z.string(), z.unknown()),
  firstAt: time,
  lastAt: time,
  times: z.int().min(1),
});

/** Builds an entry of a bounded size. */
export function toAuditEntry(event: AuditEvent, place: Pick<AuditEntry, 'id' | 'firstAt' | 'lastAt'>): AuditEntry {
  const { by, unverified, address, action, object, taskIds, reason, call } = event;
  const { outcome = 'ok', about = {}, times = 1 } = event;
  return {
    ...place,
    category: categorize({ ...event, outcome }),
    by: shorten(by),
    ...(unverified && { unverified }),
    ...(address !== undefined && { address: shorten(address) }),
    action,
    ...(object !== undefined && { object: shorten(object) }),
    ...(taskIds !== undefined && { taskIds }),
    outcome,
    ...(reason !== undefined && { reason: shorten(reason) }),
    call: shorten(call),
    about: cleanDetails(about),
    times,
  };
}

export interface AuditGap {
  readonly reason:
    | 'history_absent'
    | 'writer_overflow'
    | 'console_lost'
    | 'coordinators_restored'
    | 'earlier_release_overflow';
  readonly from: number;
  readonly to: number;
  readonly about?: AuditDetails;
}

/** Builds the entry that reports a period in which entries may be missing. */
export function toGapEntry(id: string, { reason, from, to, about }: AuditGap): AuditEntry {
  const event = { by: 'reeve', action: 'audit.gap', call: 'audit log', reason, about } as const;
  return toAuditEntry(event, { id, firstAt: Math.max(0, Math.min(from, to)), lastAt: to });
}

/**
 * Restricts an entry that any producer or worker may have written. It cannot pass for verified, choose its time, or take
 * the id or the space of another sender's entry.
 */
export function distrust(entry: AuditEntry, storedAt: number): AuditEntry {
  const category = categorize(entry);
  const clamp = (at: number) => Math.max(0, storedAt - AUDIT_SPAN_MS_MAX, Math.min(at, storedAt));
  return {
    ...entry,
    id: `c-${entry.id.slice(-62)}`,
    category: category === 'refusals' || category === 'failures' ? category : 'unverified',
    unverified: true,
    about: cleanDetails(entry.about),
    firstAt: clamp(entry.firstAt),
    lastAt: clamp(entry.lastAt),
  };
}

/** Entries are stored as JSON lines, so a page grows by concatenation. */
export function encodeAuditEntries(entries: readonly AuditEntry[]): Buffer {
  return Buffer.from(entries.map((entry) => `${JSON.stringify(entry)}\n`).join(''));
}

/** Skips the lines that are not entries. */
export function decodeAuditEntries(data: Buffer | null): readonly AuditEntry[] {
  return (data?.toString() ?? '')
    .split('\n')
    .flatMap((line) => entrySchema.safeParse(tryParseJson(Buffer.from(line))).data ?? []);
}

/** Keeps the latest version of each entry. */
export function dropOldVersions(entries: readonly AuditEntry[]): readonly AuditEntry[] {
  const latest = new Map<string, AuditEntry>();
  for (const entry of entries) if (entry.times > (latest.get(entry.id)?.times ?? 0)) latest.set(entry.id, entry);
  return [...latest.values()];
}

/** A user may give a credential in place of a name, as when revoking an API key by its value. */
function hideCredentials(text: string): string {
  return text.replace(/reeve_[\w.-]{40,}/g, MASK);
}

function shorten(given: string): string {
  const text = hideCredentials(given);
  return text.length <= NAME_MAX ? text : `${text.slice(0, NAME_MAX)}…`;
}

/** Omits the terms of a text search, which quote payloads, and truncates the rest. */
function cleanDetails(about: AuditDetails): AuditDetails {
  const { filter } = about;
  const terms = ['text', 'search'].filter((name) => (filter as AuditDetails | undefined)?.[name] !== undefined);
  const masked = { ...(filter as object), ...Object.fromEntries(terms.map((name) => [name, MASK])) };
  const text = hideCredentials(stringify(terms.length > 0 ? { ...about, filter: masked } : about));
  return text.length <= ABOUT_MAX ? JSON.parse(text) : { start: `${text.slice(0, ABOUT_MAX / 2)}…` };
}

function stringify(about: AuditDetails): string {
  try {
    return JSON.stringify(about);
  } catch {
    // An invalid argument of the SDK can be circular, and a stored entry can be nested too deeply.
    return '{}';
  }
}
