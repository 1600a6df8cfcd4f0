import { codeOf, fallBackOn, tryParseJson } from '@reeve/base';
import type { Coordination, TransactionPart } from '@reeve/client';
import { ensurePath } from '@reeve/recipes';
import { readAll, SignalAuditStore } from '@reeve/task-store';
import { Layout, type SignalAuditEntry } from '@reeve/tasks';
import * as z from 'zod';

/** A change made over HTTP, or a signal. */
export interface AuditEntry {
  readonly by: string;
  /** The route, such as `POST /tasks/change`. */
  readonly call: string;
  /** Details such as names and the filter. */
  readonly about: Readonly<Record<string, unknown>>;
  readonly firstAt: number;
  readonly lastAt: number;
  /** Number of consecutive identical requests. */
  readonly times: number;
  /** The sender has chosen `by`, and nothing has authenticated it. */
  readonly unverified?: true;
}

const SIGNAL_CALLS: Readonly<Record<SignalAuditEntry['source'], string>> = {
  sdk: 'task.sendSignal()',
  cli: 'reeve tasks signal',
  http: 'POST /tasks/{id}/signals/{name}',
};

/** The log is one znode, so both its entries and its size are limited. */
const ENTRIES_MAX = 500;
const BYTES_MAX = 128 * 1024;
/** Maximum number of consoles whose last batch number is kept. */
const CONSOLES_MAX = 20;
/** Maximum compaction attempts when other consoles write concurrently. */
const ATTEMPTS_MAX = 20;
/** Maximum batches merged per transaction, and about their maximum size. */
const BATCHES_MAX = 100;
const BATCHES_BYTES_MAX = 1024 * 1024;

const time = z.int().min(0);
const entries = z.array(
  z.object({
    by: z.string(),
    call: z.string(),
    about: z.record(z.string(), z.unknown()),
    firstAt: time,
    lastAt: time,
    times: z.int().min(1),
  }),
);
const record = z.object({
  v: z.literal(1),
  /** The last batch number of each console, which deduplicates batches resent after a lost reply. */
  last: z.record(z.string(), z.int()),
  entries,
});
const batchRecord = z.object({ console: z.string(), number: z.int().min(1), entries });

/** Entries written together. Each console numbers its batches from 1. */
export interface AuditBatch {
  readonly console: string;
  readonly number: number;
  readonly entries: readonly AuditEntry[];
}

interface AuditRecord {
  readonly last: Readonly<Record<string, number>>;
  readonly entries: readonly AuditEntry[];
}

/**
 * The audit log: a list in one znode, plus a child znode for each new batch. Appending a batch is a small write, so
 * requests do not wait long. Any console later compacts the batches into the list.
 */
export class AuditStore {
  readonly #client: Coordination;
  readonly #path: string;
  readonly #signals: SignalAuditStore;

  constructor(client: Coordination, root: string) {
    this.#client = client;
    this.#path = `${root}/audit`;
    this.#signals = new SignalAuditStore(client, new Layout(root));
  }

  /** Returns the entries, with those of signals, newest first. */
  async read(): Promise<readonly AuditEntry[]> {
    const [{ written }, signals] = await Promise.all([this.#readMerged(), this.#signals.read()]);
    return [...signals.map(toAuditEntry), ...written.entries].sort((a, b) => b.lastAt - a.lastAt);
  }

  /** Appends a batch whose entries are newest first. Idempotent. */
  async add(batch: AuditBatch): Promise<void> {
    const data = Buffer.from(JSON.stringify(batch));
    const create = () => this.#client.create(`${this.#path}/batch-`, data, { mode: 'persistent_sequential' });
    try {
      await create();
    } catch (error) {
      if (codeOf(error) !== 'no_node') throw error;
      await ensurePath(this.#client, this.#path);
      await create();
    }
  }

  /** Compacts batches into the list. Returns `more` if batches remain. */
  async compact(): Promise<'more' | 'done'> {
    for (let tries = 1; ; tries += 1) {
      const { written, batches, version, left } = await this.#readMerged();
      if (batches.length === 0) return 'done';
      const parts: readonly TransactionPart[] = [
        { op: 'setData', path: this.#path, data: encode(written), version },
        ...batches.map((path) => ({ op: 'delete' as const, path })),
      ];
      try {
        await this.#client.multi(parts);
        return left > 0 ? 'more' : 'done';
      } catch (error) {
        const isConflict = ['bad_version', 'no_node'].includes(codeOf(error) ?? '');
        if (!isConflict || tries === ATTEMPTS_MAX) throw error;
      }
    }
  }

  /** Reads the list, merged with the oldest batches. */
  async #readMerged() {
    const names = await this.#client.getChildren(this.#path).catch(fallBackOn('no_node', []));
    // Sequence numbers have a fixed width, so they sort as text.
    const batches = names.toSorted().slice(0, BATCHES_MAX);
    const paths = batches.map((name) => `${this.#path}/${name}`);
    const found = await readAll(this.#client, paths, { bytesMax: BATCHES_BYTES_MAX });
    // The list comes last, so it contains any batch that another console has compacted meanwhile.
    const [list] = await readAll(this.#client, [this.#path]);
    const isThere = list !== undefined && 'data' in list;
    const pending = found.flatMap((one) => ('data' in one ? [decodeBatch(one.data)] : []));
    return {
      written: pending.reduce(withBatch, decode(isThere ? list.data : null)),
      version: isThere ? list.stat.version : 0,
      batches: paths.slice(0, found.length),
      left: names.length - found.length,
    };
  }
}

function toAuditEntry({ source, by = 'unknown', taskId, name, at, isVerified }: SignalAuditEntry): AuditEntry {
  const entry = { by, call: SIGNAL_CALLS[source], about: { id: taskId, name }, firstAt: at, lastAt: at, times: 1 };
  return isVerified ? entry : { ...entry, unverified: true };
}

function withBatch({ last, entries }: AuditRecord, batch: AuditBatch | undefined): AuditRecord {
  if (batch === undefined || (last[batch.console] ?? 0) >= batch.number) return { last, entries };
  const { [batch.console]: _, ...others } = last;
  const consoles = Object.entries(others).slice(0, CONSOLES_MAX - 1);
  return {
    last: { [batch.console]: batch.number, ...Object.fromEntries(consoles) },
    entries: mergeRepeats([...batch.entries, ...entries]).slice(0, ENTRIES_MAX),
  };
}

/** Merges consecutive identical entries. Entries are newest first. */
export function mergeRepeats(entries: readonly AuditEntry[]): readonly AuditEntry[] {
  const all: AuditEntry[] = [];
  for (const entry of entries) {
    const later = all.at(-1);
    if (later === undefined || entryKey(later) !== entryKey(entry)) {
      all.push(entry);
      continue;
    }
    const firstAt = Math.min(entry.firstAt, later.firstAt);
    all[all.length - 1] = { ...later, firstAt, times: later.times + entry.times };
  }
  return all;
}

function entryKey({ by, call, about }: AuditEntry): string {
  return JSON.stringify([by, call, about]);
}

function encode({ last, entries }: AuditRecord): Buffer {
  let kept = entries.slice(0, ENTRIES_MAX);
  for (;;) {
    const bytes = Buffer.from(JSON.stringify({ v: 1, last, entries: kept }));
    if (bytes.length <= BYTES_MAX) return bytes;
    kept = kept.slice(0, Math.floor((kept.length * BYTES_MAX * 0.9) / bytes.length));
  }
}

function decodeBatch(data: Uint8Array | null): AuditBatch | undefined {
  return batchRecord.safeParse(tryParseJson(data)).data;
}

function decode(data: Uint8Array | null): AuditRecord {
  // The znode is empty or has an unknown format, so start a new log.
  return record.safeParse(tryParseJson(data)).data ?? { last: {}, entries: [] };
}
