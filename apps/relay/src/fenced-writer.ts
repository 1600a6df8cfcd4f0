import { tryParseJson } from '@reeve/base';
import type { Coordination, RequestOptions, TransactionPart } from '@reeve/client';
import { failedMultiPart } from '@reeve/task-store';
import { decodeSpec, NOTICE_QUEUE, type TaskId, toOutboxPaths } from '@reeve/tasks';
import { OutboxError } from './outbox-error.ts';
import type { RowKey } from './outbox-table.ts';
import { readFacts } from './page.ts';
import { encodeReceipt, type OutboxPlace, type ReceiptEntry, toTaskId } from './receipts.ts';

/**
 * The write that submits a row: the creation of its task, or a signal to a task. Plain `signal` is for a submit with a
 * signal, whose task is not known in advance. An emit is known by the path of its own receipt.
 */
export type Effect = `task:${TaskId}` | `signal:${TaskId}` | 'signal' | `emit:${string}`;

/**
 * The client of one term. It adds the check of the epoch to each transaction, and a receipt to each that submits rows, so the
 * SDK's own code does the submitting. After a write with an unknown outcome it refuses all others: only the next term can tell
 * from the receipts what has happened.
 */
export class FencedWriter {
  readonly client: Coordination;
  /** The rows that have a receipt. The relay clears it once they are deleted. */
  readonly receipted = new Map<number, ReceiptEntry>();
  readonly #place: OutboxPlace;
  readonly #epoch: number;
  readonly #expected = new Map<string, RowKey>();
  readonly #inFlight = new Set<Promise<unknown>>();
  #receipts = 0;
  #broken: OutboxError | undefined;

  constructor(place: OutboxPlace, epoch: number) {
    this.#place = place;
    this.#epoch = epoch;
    const multi: Coordination['multi'] = (parts, options) => this.#write(parts, this.#takeEntries(parts), options);
    this.client = new Proxy(place.client, {
      get(target, name) {
        const member: unknown = name === 'multi' ? multi : Reflect.get(target, name, target);
        return typeof member === 'function' ? member.bind(target) : member;
      },
    });
  }

  /** Announces the write that will submit a row. */
  expect(effect: Effect, row: RowKey): void {
    this.#expected.set(effect, row);
  }

  /** Waits for the writes in flight, and permits no further submit. @throws OutboxError `deposed` */
  async drain(): Promise<void> {
    while (this.#inFlight.size > 0) await Promise.allSettled(this.#inFlight);
    this.#expected.clear();
    if (this.#broken !== undefined) throw this.#broken;
  }

  /** Writes the receipt of rows whose submit has needed no write. */
  async record(entries: readonly ReceiptEntry[], options?: RequestOptions): Promise<void> {
    if (entries.length > 0)
      await this.#write([], new Map(entries.map((entry) => [`row:${entry.seq}`, entry])), options);
  }

  /** Returns the rows that a transaction submits, by their effect. */
  #takeEntries(parts: readonly TransactionPart[]): ReadonlyMap<string, ReceiptEntry> {
    const entries = new Map<string, ReceiptEntry>();
    const { layout } = this.#place;
    const emits = parts.filter(({ path }) => layout.isEmitReceipt(path));
    if (emits.length > 0) return this.#takeEmits(emits);
    // A submit with a signal either creates its task or signals another, and writes one audit entry in both cases.
    const isSignalSubmit = this.#expected.has('signal');
    for (const part of parts) {
      if (part.op !== 'create') continue;
      const located = isSignalSubmit ? undefined : layout.locate(part.path);
      const isAudit = part.mode === 'persistent_sequential' && part.path.startsWith(layout.signalAudit);
      if (located?.kind !== 'task' && !isAudit) continue;
      const { taskId } = (isAudit ? tryParseJson(part.data ?? null) : located) as { readonly taskId: TaskId };
      const effect = isSignalSubmit ? 'signal' : `${isAudit ? 'signal' : 'task'}:${taskId}`;
      const row = this.#expected.get(effect);
      this.#expected.delete(effect);
      // A row that joins a finished task creates the notification for its webhook.
      if (row === undefined && !isAudit && decodeSpec(Buffer.from(part.data ?? [])).queue === NOTICE_QUEUE) continue;
      if (row === undefined) this.#break('A failed submit has continued to write');
      else {
        const joined = isSignalSubmit && taskId !== toTaskId(row.id) ? taskId : undefined;
        entries.set(effect, { seq: row.seq, id: row.id, joined });
      }
    }
    return entries;
  }

  #takeEmits(receipts: readonly TransactionPart[]): ReadonlyMap<string, ReceiptEntry> {
    const entries = new Map<string, ReceiptEntry>();
    for (const effect of receipts.map(({ path }) => `emit:${path}`)) {
      const row = this.#expected.get(effect);
      this.#expected.delete(effect);
      if (row === undefined) this.#break('A failed emit has continued to write');
      else entries.set(effect, { seq: row.seq, id: row.id });
    }
    return entries;
  }

  #write(parts: readonly TransactionPart[], entries: ReadonlyMap<string, ReceiptEntry>, options?: RequestOptions) {
    if (this.#broken !== undefined) return Promise.reject(this.#broken);
    const { client, layout, name } = this.#place;
    const { record, receipts } = toOutboxPaths(layout, name);
    // The callers identify a refused operation by its index, so the added ones come last.
    const all: TransactionPart[] = [...parts, { op: 'check', path: record, version: this.#epoch }];
    if (entries.size > 0) {
      this.#receipts += 1;
      all.push({
        op: 'create',
        path: `${receipts}/${this.#epoch}-${this.#receipts}`,
        data: encodeReceipt([...entries.values()]),
      });
    }
    const writing = client
      .multi(all, options)
      .then((results) => {
        for (const entry of entries.values()) this.receipted.set(entry.seq, entry);
        return results.slice(0, parts.length);
      })
      .catch((error: unknown) => {
        if (readFacts(error).outcome !== 'failed') throw this.#break('The outcome of a write is unknown', error);
        if ((failedMultiPart(error)?.failedPart ?? -1) >= parts.length)
          throw this.#break('The relay has lost its election', error);
        for (const [effect, row] of entries) this.#expected.set(effect, row);
        throw error;
      })
      .finally(() => this.#inFlight.delete(writing));
    this.#inFlight.add(writing);
    return writing;
  }

  #break(message: string, cause?: unknown): OutboxError {
    this.#broken ??= new OutboxError(
      { code: 'deposed' },
      cause instanceof Error ? `${message}: ${cause.message}` : message,
      { cause },
    );
    return this.#broken;
  }
}
