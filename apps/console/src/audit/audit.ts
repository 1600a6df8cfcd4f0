import { randomUUID } from 'node:crypto';
import { chunk, type Logger, messageOf } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import type { Reeve } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import { type AuditEntry, AuditStore, mergeRepeats } from './audit-store.ts';

/** Delay between a write and its compaction. */
const COMPACT_MS = 1_000;
const WRITE_MS_MAX = 10_000;
/** Maximum characters of details, so that one entry cannot push all others out of the log. */
const ABOUT_MAX = 2_000;
/** Maximum entries per batch. */
const BATCH_MAX = 50;

/** The name of a client without valid credentials. */
export const ANONYMOUS = 'anonymous';

export interface Actor {
  readonly name: string;
  readonly address?: string | undefined;
}

/** An event to record. No field may contain a payload, a secret or an error message. */
export interface AuditNote {
  readonly caller: Actor;
  /** Such as `key.create`. */
  readonly action: string;
  /** Such as `key:ci`. */
  readonly object?: string | undefined;
  /** Default: `ok`. */
  readonly outcome?: 'ok' | 'refused' | 'failed';
  /** The route, such as `POST /tokens`. */
  readonly call: string;
  /** The error code of a refusal or failure. */
  readonly reason?: string | undefined;
  readonly about?: AuditEntry['about'];
}

/** Records changes made over HTTP, in the process log and in the coordinator. */
export class Audit {
  readonly #reeve: Reeve;
  readonly #logger: Logger;
  /** Oldest first. */
  #waiting: AuditEntry[] = [];
  #timer: NodeJS.Timeout | undefined;
  /** The write in flight, and the next write, which includes every entry added before it starts. */
  #writing: Promise<void> = Promise.resolve();
  #next: Promise<void> | undefined;
  readonly #console = randomUUID();
  #batches = 0;

  constructor(reeve: Reeve, logger: Logger) {
    this.#reeve = reeve;
    this.#logger = logger;
  }

  /** Records a change. Resolves when it is stored and never rejects. Concurrent changes share a write. */
  note({ caller, call, about = {} }: AuditNote, now = Date.now()): Promise<void> {
    const entry = { by: caller.name, call, about: truncateDetails(about), firstAt: now, lastAt: now, times: 1 };
    this.#waiting.push(...mergeRepeats([entry, ...this.#waiting.splice(-1)]).toReversed());
    this.#next ??= this.#writing.then(() => {
      this.#next = undefined;
      return this.#write();
    });
    this.#writing = this.#next;
    return this.#next;
  }

  /** Returns recent changes, newest first. */
  async read(): Promise<readonly AuditEntry[]> {
    await this.#compact();
    return this.#withStore((store) => store.read());
  }

  /** Waits for pending writes and compacts them. Never rejects. */
  async stop(): Promise<void> {
    await this.#writing;
    if (this.#timer !== undefined) await this.#compact();
  }

  async #write(): Promise<void> {
    const all = this.#waiting;
    this.#waiting = [];
    for (const { by, call, about, times } of all)
      this.#logger.info({ event: 'console_changed', by, call, about, times }, 'change made over HTTP');
    for (const entries of chunk(all, BATCH_MAX)) await this.#add(entries);
    this.#scheduleCompaction();
  }

  async #add(entries: readonly AuditEntry[]): Promise<void> {
    this.#batches += 1;
    const batch = { console: this.#console, number: this.#batches, entries: entries.toReversed() };
    try {
      await this.#withStore((store) => store.add(batch));
    } catch (error) {
      this.#logger.warn(
        { event: 'console_audit_unwritten', entries: entries.length, reason: messageOf(error) },
        'cannot store audit entries; they appear only in the preceding log lines',
      );
    }
  }

  #scheduleCompaction(): void {
    this.#timer ??= setTimeout(() => void this.#compact(), COMPACT_MS);
  }

  async #compact(): Promise<void> {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    try {
      while ((await this.#withStore((store) => store.compact())) === 'more');
    } catch (error) {
      // Nothing is lost: the next compaction picks the batches up.
      this.#logger.debug({ reason: messageOf(error) }, 'cannot compact the audit log');
    }
  }

  #withStore<T>(work: (store: AuditStore) => Promise<T>): Promise<T> {
    const { connection, layout } = getSession(this.#reeve);
    return connection.run((client) => work(new AuditStore(client, layout.root)), { timeoutMs: WRITE_MS_MAX });
  }
}

function truncateDetails(about: AuditEntry['about']): AuditEntry['about'] {
  const text = JSON.stringify(about);
  return text.length <= ABOUT_MAX ? about : { start: `${text.slice(0, ABOUT_MAX)}…` };
}
