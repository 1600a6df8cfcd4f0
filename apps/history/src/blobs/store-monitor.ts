import { randomUUID } from 'node:crypto';
import { type Clock, codeOf, type Logger, messageOf } from '@reeve/base';
import type { BlobStoreProblem } from '@reeve/tasks';
import type { Driver } from '../database/driver.ts';
import { describeFailure } from '../database/open-database.ts';
import { type BlobBackend, writeBlob } from './blob-backend.ts';
import type { BlobVerdict } from './blob-content.ts';
import { UNREPLICATED } from './replication.ts';
import type { StoreGuard } from './store-guard.ts';

/** Writes cost money, and leave versions behind in some buckets. */
const WRITE_INTERVAL_MS = 30_000;
/** A store can pass the small probe and still fail real transfers. Such a failure counts until a success, or this long. */
const TRANSFER_FAILURE_MS = 30_000;
/** A corrupt blob counts until it is read intact, or this long, because its task has failed and may never read it again. */
const CORRUPT = { keepMs: 3_600_000, blobsMax: 1_000 };
const MESSAGE_MAX = 400;

export interface StoreMonitorOptions {
  readonly guard: StoreGuard;
  readonly driver: Pick<Driver, 'requireSpace'>;
  readonly backend: BlobBackend;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called when `problem` has changed. */
  readonly onChanged: () => void;
}

/** Finds out whether the store works, also while no task uses it. */
export class StoreMonitor {
  readonly #options: StoreMonitorOptions;
  readonly #failedTransfers = new Map<string, { readonly message: string; readonly at: number }>();
  /** When each was last read, oldest first. */
  readonly #corrupt = new Map<string, number>();
  #problem: BlobStoreProblem | undefined;
  #writeAt = 0;
  #refusedAt = Number.NEGATIVE_INFINITY;

  constructor(options: StoreMonitorOptions) {
    this.#options = options;
  }

  /** As of the last `check`. */
  get problem(): BlobStoreProblem | undefined {
    return this.#problem;
  }

  /** @param error undefined after a success */
  noteTransfer(kind: 'get' | 'put', error?: unknown): void {
    if (error === undefined) this.#failedTransfers.delete(kind);
    else this.#failedTransfers.set(kind, { message: describeFailure(error), at: this.#options.clock.now() });
  }

  noteUnreplicated(): void {
    this.#refusedAt = this.#options.clock.now();
  }

  noteContent(id: string, verdict: BlobVerdict): void {
    this.#corrupt.delete(id);
    if (verdict === 'corrupt') this.#corrupt.set(id, this.#options.clock.now());
    const [oldest] = this.#corrupt.keys();
    if (this.#corrupt.size > CORRUPT.blobsMax && oldest !== undefined) this.#corrupt.delete(oldest);
  }

  /** Rejects only if the coordinators fail, which says nothing about the store. Calls must not overlap. */
  async check(): Promise<void> {
    const { guard, clock } = this.#options;
    const probed = await this.#probe().catch((error: unknown) => {
      if (codeOf(error) !== 'blob_store_failing' && codeOf(error) !== 'blob_store_unusable') throw error;
      return messageOf(error);
    });
    const failure =
      probed ?? [...this.#failedTransfers.values()].find(({ at }) => clock.now() < at + TRANSFER_FAILURE_MS)?.message;
    const message = (guard.refusal?.message ?? failure)?.slice(0, MESSAGE_MAX);
    if (message !== undefined) this.#report({ kind: guard.refusal ? 'wrong' : 'failing', message });
    else if (clock.now() < this.#refusedAt + TRANSFER_FAILURE_MS)
      this.#report({ kind: 'unreplicated', message: UNREPLICATED });
    else this.#report(this.#findCorruption());
  }

  #findCorruption(): BlobStoreProblem | undefined {
    const now = this.#options.clock.now();
    for (const [id, at] of this.#corrupt) if (now >= at + CORRUPT.keepMs) this.#corrupt.delete(id);
    const [first] = this.#corrupt.keys();
    if (first === undefined) return undefined;
    const more = this.#corrupt.size > 1 ? ` and ${this.#corrupt.size - 1} more` : '';
    return { kind: 'corrupt', message: `blob ${first}${more}` };
  }

  async #probe(): Promise<undefined> {
    const { guard, driver, backend, clock } = this.#options;
    await guard.verify();
    await guard.mark();
    if (backend.kind === 'files') await guard.call(() => driver.requireSpace());
    if ((this.#problem === undefined || this.#problem.kind === 'corrupt') && clock.now() < this.#writeAt) return;
    const key = `_probe/${randomUUID()}`;
    await guard.call(() => writeBlob(backend, key, Buffer.from('null')).then(() => backend.delete(key)));
    this.#writeAt = clock.now() + WRITE_INTERVAL_MS;
  }

  #report(problem: BlobStoreProblem | undefined): void {
    const { logger, onChanged } = this.#options;
    const previous = this.#problem;
    if (problem?.kind === previous?.kind && problem?.message === previous?.message) return;
    this.#problem = problem;
    onChanged();
    if (problem?.kind === previous?.kind) return;
    const reason = problem?.message;
    if (problem === undefined) logger.info({ event: 'blob_store_recovered' }, 'the blob store works again');
    else if (problem.kind === 'wrong')
      logger.error(
        { event: 'blob_store_wrong', reason },
        'this is not the blob store of the cluster; refusing to serve it',
      );
    else if (problem.kind === 'unreplicated')
      logger.error(
        { event: 'blob_store_unreplicated', reason },
        'large values would be lost with this machine; refusing them until they have a store in S3 or PostgreSQL',
      );
    else if (problem.kind === 'corrupt')
      logger.error(
        { event: 'blob_store_corrupt', reason },
        'the blob store has returned corrupt data; tasks that need it fail',
      );
    else
      logger.warn({ event: 'blob_store_failing', reason }, 'the blob store fails; tasks with large values wait for it');
  }
}
