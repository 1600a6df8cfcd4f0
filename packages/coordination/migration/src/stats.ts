import { codeOf } from '@reeve/base';
import type { Stat } from '@reeve/client';
import type { SeenZnode } from './copied-znodes.ts';
import { MigrationError } from './migration-error.ts';
import type { Side } from './side.ts';

/** A znode to check, with its last seen state. */
export type StatRequest = readonly [path: string, known: SeenZnode];

const BATCH_MAX = 100;
/** A batch also returns the data, so larger znodes are checked individually with `exists`. */
const BATCHED_BYTES_MAX = 2_048;
const unsupported: ReadonlySet<string | undefined> = new Set(['engine_unsupported', 'unimplemented']);

/** Groups znodes into batches. */
export function* batches(wanted: Iterable<StatRequest>): Generator<readonly StatRequest[]> {
  let batch: StatRequest[] = [];
  for (const one of wanted) {
    if (one[1].dataLength > BATCHED_BYTES_MAX) {
      yield [one];
      continue;
    }
    batch.push(one);
    if (batch.length < BATCH_MAX) continue;
    yield batch;
    batch = [];
  }
  if (batch.length > 0) yield batch;
}

/**
 * Reads stats with `multiRead` (ZooKeeper 3.6), which is several times faster, or individually if it is unsupported.
 */
export class StatReader {
  readonly #side: Side;
  #mode: 'batched' | 'one_by_one' = 'batched';

  constructor(side: Side) {
    this.#side = side;
  }

  /** Returns the stats in batch order, with `undefined` for deleted znodes. @throws MigrationError `unreadable` */
  async read(batch: readonly StatRequest[]): Promise<readonly (Stat | undefined)[]> {
    if (batch.length > 1 && this.#mode === 'batched') {
      try {
        return await this.#batch(batch);
      } catch (error) {
        if (!unsupported.has(codeOf(error))) throw error;
        this.#mode = 'one_by_one';
      }
    }
    return Promise.all(batch.map(([path]) => this.#side.tree.exists(path)));
  }

  async #batch(batch: readonly StatRequest[]): Promise<readonly (Stat | undefined)[]> {
    const { name: side, tree } = this.#side;
    const results = await tree.multiRead(batch.map(([path]) => ({ op: 'getData', path })));
    return results.map((result, index) => {
      if (result.ok) return 'stat' in result ? result.stat : undefined;
      if (result.code === 'no_node') return undefined;
      throw new MigrationError({ code: 'unreadable', side, path: batch[index]?.[0] ?? '/' });
    });
  }
}
