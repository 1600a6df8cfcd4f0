import type { NewTask, TaskSpec, UniqueKey } from '@reeve/tasks';

/**
 * Orders a connection's concurrent submits that debounce or replace under one key by the time of their call. Otherwise
 * they would race for the key, and an older payload could replace a newer one.
 */
export class ReplacementOrder {
  readonly #lastByKey = new Map<string, Promise<unknown>>();

  /** @param submit must not write before `earlier` has resolved */
  run<T>(tasks: readonly NewTask[], submit: (earlier?: Promise<unknown>) => Promise<T>): Promise<T> {
    if (!tasks.some(({ spec }) => mayReplace(spec))) return submit();
    const hashes = tasks.flatMap(({ spec }) => (mayReplace(spec) ? [spec.unique.hash] : []));
    const earlier = Promise.all(hashes.map((hash) => this.#lastByKey.get(hash)));
    const result = submit(earlier);
    const settled: Promise<void> = Promise.allSettled([earlier, result]).then(() => {
      for (const hash of hashes) if (this.#lastByKey.get(hash) === settled) this.#lastByKey.delete(hash);
    });
    for (const hash of hashes) this.#lastByKey.set(hash, settled);
    return result;
  }
}

function mayReplace(spec: TaskSpec): spec is TaskSpec & { readonly unique: UniqueKey } {
  return spec.unique?.ifTaken === 'replace';
}
