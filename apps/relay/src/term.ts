import type { Logger } from '@reeve/base';
import { encodeOutboxZnode, OUTBOX_REPORT_MS, toOutboxPaths } from '@reeve/tasks';
import { FencedWriter } from './fenced-writer.ts';
import { BLOBS_LANE, Lanes } from './lanes.ts';
import { OutboxError } from './outbox-error.ts';
import {
  HELD,
  INVALID,
  type OutboxTable,
  READY,
  type RowChange,
  type StateCount,
  type StoredRow,
} from './outbox-table.ts';
import { Page, toInvalid } from './page.ts';
import { parseRow, type Row } from './parse-row.ts';
import { type OutboxPlace, settleReceipts } from './receipts.ts';
import { buildReport } from './report.ts';
import { REQUEST, RowSubmitter, type SubmitTarget } from './row-submitter.ts';

/** Four transactions, which are in flight together. */
const PAGE_ROWS = 2_000;
const LANES_PER_ROUND = 4;
/** Bounds the memory for held rows. Beyond it, new rows wait too. */
const HELD_KEYS_MAX = 1_000_000;
/** How soon a change of held or invalid rows is reported. */
const REPORT_SOON_MS = 500;

export interface TermOptions extends OutboxPlace, SubmitTarget {
  readonly table: OutboxTable;
  readonly epoch: number;
  readonly term: string;
  readonly commands: boolean;
  readonly lateAfterMs: number;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

/** The work of an elected relay. Any rejection ends the term, and the next one starts from the receipts and the table. */
export class Term {
  readonly #options: TermOptions;
  readonly #writer: FencedWriter;
  readonly #submitter: RowSubmitter;
  readonly #lanes = new Lanes();
  readonly #closing = new AbortController();
  #blobStore: 'unknown' | 'probing' | 'up' = 'unknown';
  #reportDueAt = 0;

  constructor(options: TermOptions) {
    this.#options = options;
    this.#writer = new FencedWriter(options, options.epoch);
    this.#submitter = new RowSubmitter(this.#writer, options);
  }

  /** Completes the work of the previous term. */
  async begin(): Promise<void> {
    await this.#settle();
    for (const { state } of await this.#options.table.count()) if (state.startsWith(HELD)) await this.#loadLane(state);
  }

  /** Relays the lanes that are due, and one page of new rows. Returns whether more rows may be ready. */
  async relay(): Promise<boolean> {
    let hasMore = false;
    for (const { name, pageRows } of this.#lanes.listDue(performance.now(), LANES_PER_ROUND)) {
      if (name === BLOBS_LANE && !this.#probeBlobStore()) continue;
      const hasMoved = await this.#relayLane(name, Math.min(pageRows, PAGE_ROWS));
      if (name === BLOBS_LANE && !(hasMoved && this.#lanes.has(name))) this.#blobStore = 'unknown';
      hasMore ||= hasMoved;
    }
    const stored = this.#lanes.keyCount < HELD_KEYS_MAX ? await this.#read(READY, PAGE_ROWS) : [];
    if (stored.length > 0) await this.#relayPage(stored, undefined);
    if (performance.now() >= this.#reportDueAt) await this.#report();
    return hasMore || stored.length > 0;
  }

  close(): Promise<void> {
    this.#closing.abort();
    return this.#submitter.close();
  }

  /** Returns whether the store is known to work. It asks in the background, because no row moves while a submit waits. */
  #probeBlobStore(): boolean {
    if (this.#blobStore !== 'unknown') return this.#blobStore === 'up';
    this.#blobStore = 'probing';
    void this.#submitter.isBlobStoreDown(this.#closing.signal).then((isDown) => {
      this.#blobStore = isDown ? 'unknown' : 'up';
    });
    return false;
  }

  #read(state: string, limit: number, afterSeq?: number): Promise<readonly StoredRow[]> {
    const { table, term } = this.#options;
    return table.read({ term, state, limit, afterSeq });
  }

  async #loadLane(state: string): Promise<void> {
    const hold = { now: Number.NEGATIVE_INFINITY };
    for (
      let page = await this.#read(state, PAGE_ROWS);
      page.length > 0;
      page = await this.#read(state, PAGE_ROWS, page.at(-1)?.seq)
    ) {
      const { rows, changes } = this.#parse(page);
      for (const row of rows) this.#lanes.hold(state.slice(HELD.length), row, hold);
      await this.#mark(changes);
    }
  }

  async #relayLane(name: string, limit: number): Promise<boolean> {
    const state = `${HELD}${name}`;
    const stored = await this.#read(state, limit);
    const last = stored.at(-1);
    if (last === undefined) {
      this.#lanes.close(name);
      return false;
    }
    const { rows, page } = await this.#relayPage(stored, name);
    const { pending, stopReason: reason } = page;
    const head = pending[0]?.seq ?? last.seq + 1;
    this.#lanes.advance(name, { head, left: rows.filter(({ seq }) => seq < head), reason, now: performance.now() });
    // Close an empty lane at once, or a steady flow of new rows would keep joining it.
    if (reason === undefined && (await this.#read(state, 1)).length === 0) this.#lanes.close(name);
    return reason === undefined;
  }

  async #relayPage(stored: readonly StoredRow[], own: string | undefined) {
    const { rows, changes } = this.#parse(stored);
    const page = new Page(rows, { lanes: this.#lanes, own, now: performance.now() });
    const { receipted } = this.#writer;
    while (!this.#options.signal.aborted) {
      const run = page.takeRun();
      if (run.length === 0) break;
      const refusals = await this.#submitter.submit(run);
      const isOpen = ({ seq }: Row) => !receipted.has(seq);
      page.finishRun(
        run.filter(isOpen),
        refusals.map(({ rows: some, error }) => ({ rows: some.filter(isOpen), error })),
      );
    }
    await this.#mark([...changes, ...page.changes]);
    if (receipted.size > 0) await this.#settle();
    return { rows, page };
  }

  #parse(stored: readonly StoredRow[]): { readonly rows: readonly Row[]; readonly changes: readonly RowChange[] } {
    const [rows, changes]: [Row[], RowChange[]] = [[], []];
    for (const one of stored) {
      try {
        rows.push(parseRow(one, this.#options));
      } catch (error) {
        changes.push(toInvalid(one.seq, error));
      }
    }
    return { rows, changes };
  }

  async #mark(changes: readonly RowChange[]): Promise<void> {
    if (changes.length === 0) return;
    const { table, term, logger, name } = this.#options;
    await table.mark(term, changes);
    this.#reportDueAt = Math.min(this.#reportDueAt, performance.now() + REPORT_SOON_MS);
    const invalid = changes.filter(({ state }) => state === INVALID);
    const [first] = invalid;
    if (first === undefined) return;
    logger.warn(
      { event: 'outbox_rows_invalid', outbox: name, rows: invalid.length, seq: first.seq, reason: first.error },
      'invalid rows were set aside; the other rows continue',
    );
  }

  async #settle(): Promise<void> {
    const { layout, name, table } = this.#options;
    await settleReceipts({ client: this.#writer.client, layout, name }, table, REQUEST);
    this.#writer.receipted.clear();
  }

  /** Publishes the state of the table, and verifies that the term still has both the table and the lease. */
  async #report(): Promise<void> {
    const { table, term, layout, name } = this.#options;
    const at = Date.now();
    const counts = await table.count();
    const isUnknown = ({ state }: StateCount) => state.startsWith(HELD) && !this.#lanes.has(state.slice(HELD.length));
    if ((await table.readOwner())?.term !== term || counts.some(isUnknown))
      throw new OutboxError({ code: 'deposed' }, 'Another process has changed the table');
    const report = await buildReport(counts, { ...this.#options, at });
    const paths = toOutboxPaths(layout, name);
    await this.#writer.client.multi(
      [
        { op: 'setData', path: paths.report, data: encodeOutboxZnode(report) },
        { op: 'setData', path: paths.failure, data: null },
      ],
      REQUEST,
    );
    // Counting takes time in a large table, but an operator who removes the last problem should see that soon.
    const isQuiet = counts.length === 0 || Date.now() - at > REPORT_SOON_MS / 10;
    this.#reportDueAt = performance.now() + (isQuiet ? OUTBOX_REPORT_MS : 2 * REPORT_SOON_MS);
  }
}
