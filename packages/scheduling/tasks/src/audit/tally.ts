import { type AuditCategory, isCounted } from './actions.ts';
import { AUDIT_SPAN_MS_MAX, type AuditEntry, type AuditEvent, toAuditEntry, toGapEntry } from './entry.ts';

/** Consecutive identical events within this period share a listed entry. */
const REPEAT_MS = 60_000;
const UNSUCCESSFUL_SPAN_MS = 600_000;
/** Beyond this many counters of one action, new ones leave out the details, and beyond twice as many the caller. */
export const COUNTERS_MAX = 200;
/** The unwritten entries of each category. */
export const UNWRITTEN_BYTES_MAX = 2 * 1024 * 1024;
const OTHERS = '(others)';

interface Counters {
  readonly since: number;
  readonly byKey: Map<string, AuditEntry>;
}

/** The entries of one process that are not stored yet. It counts repeats, and reports what it has no room for as a gap. */
export class AuditTally {
  readonly #writerId: string;
  readonly #unwritten = new Map<string, { readonly entry: AuditEntry; readonly bytes: number }>();
  readonly #bytes = new Map<AuditCategory, number>();
  /** By category and action. */
  readonly #counters = new Map<string, Counters>();
  readonly #overflows = new Map<AuditCategory, AuditEntry>();
  #previous: AuditEntry | undefined;
  #serial = 0;

  /** @param writerId unique among all processes */
  constructor(writerId: string) {
    this.#writerId = writerId;
  }

  /** Oldest first. */
  get unwritten(): readonly AuditEntry[] {
    return [...[...this.#unwritten.values()].map(({ entry }) => entry), ...this.#overflows.values()];
  }

  get isEmpty(): boolean {
    return this.#unwritten.size + this.#overflows.size === 0;
  }

  /** Returns the entry that includes the event. */
  add(event: AuditEvent, now: number): AuditEntry {
    const single = toAuditEntry(event, { id: this.#nextId(), firstAt: now, lastAt: now });
    if (isCounted(single.category)) return this.#count(single);
    const previous = this.#previous;
    const isRepeat = previous !== undefined && now - previous.firstAt < REPEAT_MS && toKey(previous) === toKey(single);
    const entry = isRepeat ? merge(previous, single) : single;
    this.#previous = this.#hold(entry, single) ? entry : undefined;
    return entry;
  }

  /** Forgets stored entries, unless they have changed since. */
  remove(stored: readonly AuditEntry[]): void {
    for (const entry of stored) {
      for (const [category, gap] of this.#overflows) if (gap === entry) this.#overflows.delete(category);
      const held = this.#unwritten.get(entry.id);
      if (held?.entry !== entry) continue;
      this.#unwritten.delete(entry.id);
      this.#bytes.set(entry.category, (this.#bytes.get(entry.category) ?? 0) - held.bytes);
    }
  }

  #count(single: AuditEntry): AuditEntry {
    const { category, action, firstAt: now } = single;
    const group = `${category} ${action}`;
    const spanMs = category === 'submits' ? AUDIT_SPAN_MS_MAX : UNSUCCESSFUL_SPAN_MS;
    const known = this.#counters.get(group);
    const counters = known && Math.abs(now - known.since) < spanMs ? known : { since: now, byKey: new Map() };
    this.#counters.set(group, counters);
    const { byKey }: Counters = counters;
    const folded = byKey.size < COUNTERS_MAX || byKey.has(toKey(single)) ? single : fold(single, byKey);
    const key = toKey(folded);
    const before = byKey.get(key);
    const entry = before === undefined ? folded : merge(before, single);
    if (this.#hold(entry, single)) byKey.set(key, entry);
    return entry;
  }

  /** Returns false if there is no room. */
  #hold(entry: AuditEntry, added: AuditEntry): boolean {
    const { id, category } = entry;
    const held = this.#unwritten.get(id);
    const bytes = held?.bytes ?? Buffer.byteLength(JSON.stringify(entry));
    const used = (this.#bytes.get(category) ?? 0) + (held === undefined ? bytes : 0);
    if (used > UNWRITTEN_BYTES_MAX) {
      const before = this.#overflows.get(category);
      const about = { category, entries: Number(before?.about.entries ?? 0) + added.times };
      const gap = {
        reason: 'writer_overflow',
        from: before?.firstAt ?? added.firstAt,
        to: added.lastAt,
        about,
      } as const;
      this.#overflows.set(category, { ...toGapEntry(before?.id ?? added.id, gap), times: about.entries });
      return false;
    }
    this.#bytes.set(category, used);
    this.#unwritten.set(id, { entry, bytes });
    return true;
  }

  /** Ids of one writer sort in the order of its events. */
  #nextId(): string {
    this.#serial += 1;
    return `${this.#writerId}-${this.#serial.toString(36).padStart(8, '0')}`;
  }
}

function toKey({ by, address, action, object, taskIds, outcome, reason, call, about }: AuditEntry): string {
  return JSON.stringify([by, address, action, object, taskIds, outcome, reason, call, about]);
}

function merge(entry: AuditEntry, { lastAt, times }: AuditEntry): AuditEntry {
  return { ...entry, lastAt: Math.max(entry.lastAt, lastAt), times: entry.times + times };
}

function fold(single: AuditEntry, byKey: Counters['byKey']): AuditEntry {
  const { address: _, object: __, reason: ___, ...rest } = single;
  const ofCaller = { ...rest, call: OTHERS, about: {} };
  return byKey.size < 2 * COUNTERS_MAX || byKey.has(toKey(ofCaller)) ? ofCaller : { ...ofCaller, by: OTHERS };
}
