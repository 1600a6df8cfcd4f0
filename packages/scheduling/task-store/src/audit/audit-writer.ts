import { randomBytes } from 'node:crypto';
import { codeOf, GroupCommit, ignoreCodes, type Logger, messageOf, silent } from '@reeve/base';
import { withTimeout } from '@reeve/base/async';
import { setTimeout } from '@reeve/base/timers';
import type { Coordination } from '@reeve/client';
import { AUDIT_INBOXES, type AuditInbox, type Layout } from '@reeve/tasks';
import { type AuditEntry, type AuditEvent, AuditTally, encodeAuditEntries, isCounted } from '@reeve/tasks/audit';
import { addPlainFolders } from '../cluster/initialise.ts';
import { toInboxItem } from './inbox-items.ts';

/** The longest that a change waits for its entry. */
const WAIT_MS_MAX = 2_000;
/** The delay of a new counter and of a retry, and that of a counter's later versions. */
const SOON_MS = 1_000;
const RECOUNT_MS = 10_000;
const BATCH_BYTES = 12 * 1024;
/** Bounds each inbox while there is no primary. */
const INBOX_ITEMS_MAX = 2_000;
/** The size of an inbox is read once for this many batches. */
const BATCHES_PER_CHECK = 50;

export type WithClient = <T>(work: (client: Coordination) => Promise<T>) => Promise<T>;

export interface AuditWriterOptions {
  readonly withClient: WithClient;
  readonly layout: Layout;
  readonly logger?: Logger;
}

/** Stores the audit entries of one process. While that fails, it keeps them and retries. No method rejects. */
export class AuditWriter {
  readonly id: string = randomBytes(9).toString('base64url');
  readonly #options: AuditWriterOptions;
  readonly #tally = new AuditTally(this.id);
  /** How many more batches each inbox takes before its size is read again. */
  readonly #allowances = new Map<AuditInbox, number>();
  /** Each write includes every entry that is added before it starts. */
  readonly #writes = new GroupCommit<never, void>(() => this.#writeAll());
  #timer: { readonly handle: NodeJS.Timeout; readonly delayMs: number } | undefined;
  #countsAreDue = false;
  #isFailing = false;
  #isClosed = false;

  constructor(options: AuditWriterOptions) {
    this.#options = options;
  }

  get unwritten(): readonly AuditEntry[] {
    return this.#tally.unwritten;
  }

  /** Resolves at once for an event that is counted. Otherwise it waits briefly until the entry is stored. */
  async add(event: AuditEvent): Promise<void> {
    const { category, times } = this.#tally.add(event, Date.now());
    if (isCounted(category)) this.#writeAfter(times > (event.times ?? 1) ? RECOUNT_MS : SOON_MS);
    else await withTimeout(this.#writes.add([]), WAIT_MS_MAX);
  }

  /** Makes a last attempt, and returns whether everything is stored. */
  async close(): Promise<boolean> {
    this.#isClosed = true;
    clearTimeout(this.#timer?.handle);
    this.#countsAreDue = true;
    if (!this.#tally.isEmpty) await withTimeout(this.#writes.add([]), WAIT_MS_MAX);
    return this.#tally.isEmpty;
  }

  #writeAfter(delayMs: number): void {
    if (this.#isClosed || (this.#timer !== undefined && this.#timer.delayMs <= delayMs)) return;
    clearTimeout(this.#timer?.handle);
    const onDue = () => {
      this.#timer = undefined;
      this.#countsAreDue = true;
      void this.#writes.add([]);
    };
    this.#timer = { handle: setTimeout(onDue, delayMs).unref(), delayMs };
  }

  async #writeAll(): Promise<void> {
    const { logger = silent } = this.#options;
    const entries = this.#tally.unwritten.filter(({ category }) => this.#countsAreDue || !isCounted(category));
    this.#countsAreDue = false;
    const writeTo = async (inbox: AuditInbox) => {
      for (const batch of toBatches(entries.filter((entry) => chooseInbox(entry) === inbox))) {
        const problem = await this.#options.withClient((client) => this.#store(client, inbox, batch)).catch(messageOf);
        if (problem !== undefined) return problem;
        this.#tally.remove(batch);
      }
      return undefined;
    };
    const reason = (await Promise.all(AUDIT_INBOXES.map(writeTo))).find((problem) => problem !== undefined);
    if (reason !== undefined && !this.#isFailing) {
      logger.warn(
        { event: 'console_audit_unwritten', entries: this.#tally.unwritten.length, reason },
        'cannot store audit entries; keeping them in memory and retrying',
      );
    }
    this.#isFailing = reason !== undefined;
    if (this.#isFailing) this.#writeAfter(SOON_MS);
  }

  /** Returns the reason if it has stored nothing. A batch that is stored twice has the same ids, and counts once. */
  async #store(client: Coordination, inbox: AuditInbox, batch: readonly AuditEntry[]): Promise<string | undefined> {
    const { auditLog, primary } = this.#options.layout;
    const path = auditLog.inbox(inbox);
    try {
      if ((this.#allowances.get(inbox) ?? 0) <= 0) {
        const stat = await client.exists(path);
        if (stat === undefined && (await client.exists(primary)) === undefined) return 'the namespace does not exist';
        if (stat === undefined) await addPlainFolders(client, auditLog.folders);
        else if (stat.numChildren >= INBOX_ITEMS_MAX) return 'too many entries are waiting for a primary';
        this.#allowances.set(inbox, BATCHES_PER_CHECK);
      }
      const item = toInboxItem(path, encodeAuditEntries(batch));
      const created = await client.create(item.path, item.data, { mode: item.mode }).catch(ignoreCodes('no_node'));
      this.#allowances.set(inbox, created === undefined ? 0 : (this.#allowances.get(inbox) ?? 0) - 1);
      return created === undefined ? 'the inbox is missing' : undefined;
    } catch (error) {
      if (codeOf(error) === 'no_auth' && inbox !== 'claimed') return this.#store(client, 'claimed', batch);
      throw error;
    }
  }
}

/** A flood fills only its own inbox. */
function chooseInbox({ category, unverified }: AuditEntry): AuditInbox {
  if (['access', 'changes', 'sessions', 'gaps'].includes(category)) return 'important';
  return category === 'unverified' || (unverified && isCounted(category)) ? 'claimed' : 'routine';
}

function toBatches(entries: readonly AuditEntry[]): readonly (readonly AuditEntry[])[] {
  const batches: AuditEntry[][] = [];
  let bytes = Number.POSITIVE_INFINITY;
  for (const entry of entries) {
    if (bytes > BATCH_BYTES) {
      batches.push([]);
      bytes = 0;
    }
    batches.at(-1)?.push(entry);
    bytes += encodeAuditEntries([entry]).length;
  }
  return batches;
}
