import { codeOf } from '@reeve/base';
import { ClientError, type Coordination, type TransactionPart } from '@reeve/client';
import { recipeError } from '../recipe/recipe-error.ts';
import { retrying } from '../recipe/retrying.ts';
import { Batcher, type Pending } from '../shared/batcher.ts';
import type { AckKind, QueueItem } from './queue-item.ts';
import { unwrapData } from './read-results.ts';

/** Maximum items per transaction. */
const ENDED_MAX = 128;

interface AckRequest {
  readonly item: QueueItem;
  readonly ackKind: AckKind;
  /** Whether an earlier attempt has an unknown outcome. */
  unanswered: boolean;
}

type AckResult = 'ended' | 'lost';

/** Acknowledges or returns claimed items, batching them into transactions. */
export class Acknowledger {
  readonly #client: Coordination;
  readonly #path: string;
  readonly #pending: Batcher<AckRequest, AckResult>;

  constructor(client: Coordination, path: string) {
    this.#client = client;
    this.#path = path;
    this.#pending = new Batcher(path, (pending) => this.#work(pending));
  }

  /** Acknowledges or returns an item. Resolves to `lost` if this consumer no longer holds it. */
  end(item: QueueItem, ackKind: AckKind): Promise<AckResult> {
    return this.#pending.request({ item, ackKind, unanswered: false });
  }

  async #work(pending: Pending<AckRequest, AckResult>[]): Promise<void> {
    const batch = pending.splice(0, ENDED_MAX);
    try {
      // Acknowledgements are retried until the session ends, even after the queue is stopped.
      await retrying({ client: this.#client, path: this.#path }, () => this.#try(batch));
    } catch (error) {
      for (const { request, reject } of batch) reject(request.unanswered ? this.#inDoubt(request, error) : error);
    }
  }

  /** Settles requests and removes them from the batch. Throws if the rest must be retried. */
  async #try(batch: Pending<AckRequest, AckResult>[]): Promise<void> {
    for (const one of [...batch]) {
      if (!one.request.unanswered) continue;
      const status = await this.#checkOwnership(one.request);
      one.request.unanswered = false;
      if (status !== 'ours') settle(batch, one, status);
    }
    while (batch.length > 0) {
      const parts = batch.map(({ request }) => buildOps(request));
      try {
        await this.#client.multi(parts.flat());
        for (const { resolve } of batch.splice(0)) resolve('ended');
      } catch (error) {
        const failed = error instanceof ClientError ? error.facts.failedPart : undefined;
        if (failed === undefined || !CONFLICT_CODES.has(codeOf(error) ?? '')) {
          if (error instanceof ClientError && error.facts.outcome === 'unknown')
            for (const { request } of batch) request.unanswered = true;
          throw error;
        }
        const one = batch[Math.floor(failed / OPS_PER_ITEM)];
        if (one === undefined) throw error;
        settle(batch, one, 'lost');
      }
    }
  }

  /** After a lost response, returns `ours` if the item is still claimed, or else the outcome of the write. */
  async #checkOwnership({ item, ackKind }: AckRequest): Promise<'ours' | AckResult> {
    const { taken, path, mark } = item.identity;
    // Sync first: the write may have gone through another server.
    await this.#client.sync(path);
    const [marked, entry] = await this.#client.multiRead([
      { op: 'getData', path: taken },
      { op: 'getData', path },
    ]);
    if (unwrapData(marked, taken)?.data.equals(mark) === true) return 'ours';
    return ackKind === 'given_back' || unwrapData(entry, path) === undefined ? 'ended' : 'lost';
  }

  /** After the session ends, an acknowledgement is in doubt, but a returned item is released either way. */
  #inDoubt({ ackKind }: AckRequest, error: unknown): unknown {
    return ackKind === 'done' && codeOf(error) === 'session_over' ? recipeError('in_doubt', this.#path) : error;
  }
}

const OPS_PER_ITEM = 2;

/** Error codes that mean this consumer no longer holds the item. */
const CONFLICT_CODES: ReadonlySet<string> = new Set(['no_node', 'bad_version']);

/** The version check protects another consumer's marker, because every claim increments the item's version. */
function buildOps({ item, ackKind }: AckRequest): readonly TransactionPart[] {
  const { path, taken, version } = item.identity;
  return [
    { op: ackKind === 'done' ? 'delete' : 'check', path, version },
    { op: 'delete', path: taken },
  ];
}

function settle(batch: Pending<AckRequest, AckResult>[], one: Pending<AckRequest, AckResult>, ended: AckResult): void {
  batch.splice(batch.indexOf(one), 1);
  one.resolve(ended);
}
