import { randomUUID } from 'node:crypto';
import { type Logger, messageOf } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import type { Reeve } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import { type AuditEntry, AuditStore, joined } from './audit-store.ts';

/** So long after something was written it is put into the list, milliseconds. */
const GATHER_MS = 1_000;
const WRITE_MS_MAX = 10_000;
/** A change says so much of what it was about, characters: none is to push the others out of the list. */
const ABOUT_MAX = 2_000;
/** So many entries are written at a time. */
const BATCH_MAX = 50;

/** Keeps who has changed what over HTTP: in the log of the console, and the last of it in the tree. */
export class Audit {
  readonly #reeve: Reeve;
  readonly #logger: Logger;
  /** The oldest first. */
  #waiting: AuditEntry[] = [];
  #timer: NodeJS.Timeout | undefined;
  /** What is under way, and the write that takes along whatever comes until it begins. */
  #writing: Promise<void> = Promise.resolve();
  #next: Promise<void> | undefined;
  readonly #console = randomUUID();
  #batches = 0;

  constructor(reeve: Reeve, logger: Logger) {
    this.#reeve = reeve;
    this.#logger = logger;
  }

  /** Somebody has changed something. Resolves when that is kept, and never rejects. What happens together is written together. */
  note({ by, call, about }: Pick<AuditEntry, 'by' | 'call' | 'about'>, now: number): Promise<void> {
    const news = { by, call, about: inShort(about), firstAt: now, lastAt: now, times: 1 };
    this.#waiting.push(...joined([news, ...this.#waiting.splice(-1)]).toReversed());
    this.#next ??= this.#writing.then(() => {
      this.#next = undefined;
      return this.#write();
    });
    this.#writing = this.#next;
    return this.#next;
  }

  /** The last changes, the newest first. */
  async read(): Promise<readonly AuditEntry[]> {
    await this.#gather();
    return this.#do((store) => store.read());
  }

  /** Waits for what is being written, and puts it into the list. Never rejects. */
  async stop(): Promise<void> {
    await this.#writing;
    if (this.#timer !== undefined) await this.#gather();
  }

  async #write(): Promise<void> {
    const all = this.#waiting;
    this.#waiting = [];
    for (const { by, call, about, times } of all)
      this.#logger.info({ event: 'console_changed', by, call, about, times }, 'somebody has changed something');
    for (let from = 0; from < all.length; from += BATCH_MAX) await this.#add(all.slice(from, from + BATCH_MAX));
    this.#gatherLater();
  }

  async #add(entries: readonly AuditEntry[]): Promise<void> {
    this.#batches += 1;
    const batch = { console: this.#console, number: this.#batches, entries: entries.toReversed() };
    try {
      await this.#do((store) => store.add(batch));
    } catch (error) {
      this.#logger.warn(
        { event: 'console_audit_unwritten', entries: entries.length, reason: messageOf(error) },
        'cannot keep who has changed what; the lines of the log before this one say it',
      );
    }
  }

  #gatherLater(): void {
    this.#timer ??= setTimeout(() => void this.#gather(), GATHER_MS);
  }

  async #gather(): Promise<void> {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    try {
      while ((await this.#do((store) => store.gather())) === 'more');
    } catch (error) {
      // Nothing is lost: whoever comes next does it.
      this.#logger.debug({ reason: messageOf(error) }, 'cannot put changes into the list of them');
    }
  }

  #do<T>(work: (store: AuditStore) => Promise<T>): Promise<T> {
    const { link, layout } = getSession(this.#reeve);
    return link.run((client) => work(new AuditStore(client, layout.root)), { timeoutMs: WRITE_MS_MAX });
  }
}

function inShort(about: AuditEntry['about']): AuditEntry['about'] {
  const text = JSON.stringify(about);
  return text.length <= ABOUT_MAX ? about : { start: `${text.slice(0, ABOUT_MAX)}…` };
}
