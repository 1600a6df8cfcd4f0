import { invariant } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { requireKnownOptions } from '../recipe/recipe-error.ts';
import { raceWithAbort, toAbortSignal, type WaitOptions } from '../recipe/waiting.ts';
import { Counter } from './counter.ts';

const BLOCK_DEFAULT = 100;
/** Maximum block size. */
const BLOCK_MAX = 1_000_000;

/** Options of `SequenceRange`. */
export interface SequenceRangeOptions {
  /** The znode that stores the highest reserved number. Created if missing. */
  readonly path: string;
  /** How many numbers each write reserves. Default: 100. */
  readonly block?: number;
}

/**
 * Generates unique integer ids, starting at 1 and increasing within each client. Ids are reserved in blocks, and the
 * next block is prefetched, so most calls need no request.
 *
 * The znode is a `Counter`. Reserved ids that are unused at `stop` leave gaps.
 *
 * @example
 * const orders = new SequenceRange(client, { path: '/orders/last', block: 1_000 });
 * const id = await orders.next();
 */
export class SequenceRange {
  readonly #counter: Counter;
  readonly #block: number;
  #next = 1;
  #last = 0;
  #reserved: { readonly first: number; readonly last: number } | undefined;
  #reserving: Promise<void> | undefined;

  constructor(client: Coordination, options: SequenceRangeOptions) {
    requireKnownOptions(options, 'SequenceRange', { path: true, block: true });
    const { path, block = BLOCK_DEFAULT } = options;
    invariant(
      Number.isInteger(block) && block > 0 && block <= BLOCK_MAX,
      `block must be an integer from 1 to ${BLOCK_MAX}`,
    );
    this.#counter = new Counter(client, path);
    this.#block = block;
  }

  get path(): string {
    return this.#counter.path;
  }

  /** Returns the next id. Throws the same errors as `Counter.add`. A failure can cause gaps, but not duplicates. */
  async next(options: WaitOptions = {}): Promise<number> {
    const abortSignal = toAbortSignal(options);
    while (this.#next > this.#last) {
      if (this.#reserved === undefined) await raceWithAbort(abortSignal, this.path, this.#reserve());
      else this.#useBlock(this.#reserved);
    }
    const number = this.#next;
    this.#next += 1;
    // Prefetch the next block. If that fails, the call that needs the block retries and reports the error.
    if (this.#last - this.#next < this.#block / 4) this.#reserve().catch(() => undefined);
    return number;
  }

  /** Fails pending calls and discards the reserved ids. Takes at most two seconds. Idempotent. */
  async stop(): Promise<void> {
    await this.#counter.stop();
  }

  #useBlock({ first, last }: { readonly first: number; readonly last: number }): void {
    this.#reserved = undefined;
    this.#next = first;
    this.#last = last;
  }

  #reserve(): Promise<void> {
    if (this.#reserved !== undefined) return Promise.resolve();
    this.#reserving ??= this.#reserveBlock().finally(() => {
      this.#reserving = undefined;
    });
    return this.#reserving;
  }

  async #reserveBlock(): Promise<void> {
    const last = await this.#counter.add(this.#block);
    this.#reserved = { first: last - this.#block + 1, last };
  }
}
