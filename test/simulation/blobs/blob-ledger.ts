import { type BlobReference, type Work, withInput } from '@reeve/tasks';
import type { Change, Violation } from '../history.ts';

/** Checks that every reference in the tree has its data, and that no other blob remains. */
export class BlobLedger {
  /** The contents of the store, by key. */
  readonly blobs = new Map<string, Buffer>();
  /** The key that each znode refers to. */
  readonly #references = new Map<string, string>();
  readonly #report: (violation: Violation) => void;

  constructor(report: (violation: Violation) => void) {
    this.#report = report;
  }

  /** Returns the change with values in place of references, so that the other checkers see what handlers do. */
  apply(change: Change): Change {
    if (this.blobs.size === 0 && this.#references.size === 0) return change;
    if (change.op !== 'check') this.#references.delete(change.path);
    return { ...change, data: this.#resolve(change.data, change.path) };
  }

  checkDelete(key: string): void {
    for (const [path, own] of this.#references) {
      if (own === key) this.#report({ rule: 'blob-lost', message: `the blob of ${path} was deleted` });
    }
  }

  /** Call it when the collector has had its time. */
  checkLeftovers(): void {
    const used = new Set(this.#references.values());
    for (const key of this.blobs.keys()) {
      if (!used.has(key)) this.#report({ rule: 'blob-leftover', message: `${key} was not deleted` });
    }
  }

  #resolve(record: unknown, path: string): unknown {
    if (typeof record !== 'object' || record === null) return record;
    const fields: Record<string, unknown> = { ...record };
    for (const name of ['work', 'signal']) if (name in fields) fields[name] = this.#resolve(fields[name], path);
    const name = ['payload', 'result', 'state', 'value'].find((one) => `${one}Blob` in fields);
    if (name === undefined) return fields;
    const { [`${name}Blob`]: blob, ...rest } = fields;
    const key = `default/${(blob as BlobReference).id}`;
    this.#references.set(path, key);
    if (!this.blobs.has(key))
      this.#report({ rule: 'blob-lost', message: `${path} refers to ${key}, which is missing` });
    const value: unknown = JSON.parse(this.blobs.get(key)?.toString() ?? 'null');
    return rest.kind === 'handler' ? withInput(rest as Work, value) : { ...rest, [name]: value };
  }
}
