import { deferred } from '@reeve/base';
import type { Coordination, ReadResult } from '@reeve/client';
import { readAll } from '@reeve/task-store';
import { decodePrimary, type Feature, hasFeature, type Layout, MASTER_FEATURES } from '@reeve/tasks';

/** Tracks the features that every master has, because any of them may become the primary. */
export class MasterSupport {
  readonly #client: Coordination;
  readonly #layout: Layout;
  /** The cached answer. Undefined until it is read, and after the masters have changed. */
  #known: readonly Feature[] | undefined;
  #latest: readonly Feature[] = [];
  #reading: Promise<readonly Feature[]> | undefined;
  readonly #listeners = new Set<() => void>();

  constructor(client: Coordination, layout: Layout) {
    this.#client = client;
    this.#layout = layout;
  }

  /** Whether the cached answer includes the feature. */
  has(feature: Feature): boolean {
    return this.#known?.includes(feature) === true;
  }

  /** Like `has`, but keeps the last answer while the next is being read. It is for callers that cannot wait. */
  had(feature: Feature): boolean {
    return this.#latest.includes(feature);
  }

  /** Rejects if the coordinator cannot be reached. */
  read(): Promise<readonly Feature[]> {
    if (this.#reading !== undefined) return this.#reading;
    const reading: Promise<readonly Feature[]> = this.#read().then(
      (features) => {
        this.#latest = features;
        if (this.#reading === reading) this.#known = features;
        return features;
      },
      (error: unknown) => {
        if (this.#reading === reading) this.#reading = undefined;
        throw error;
      },
    );
    this.#reading = reading;
    return reading;
  }

  /** Resolves when the answer of the last read may have changed, or when `signal` is aborted. */
  async changed(signal: AbortSignal): Promise<void> {
    if (this.#known === undefined || signal.aborted) return;
    const { promise, resolve } = deferred<void>();
    const listener = () => resolve();
    this.#listeners.add(listener);
    signal.addEventListener('abort', listener);
    await promise;
    this.#listeners.delete(listener);
    signal.removeEventListener('abort', listener);
  }

  readonly #invalidate = (): void => {
    this.#known = undefined;
    this.#reading = undefined;
    // If this fails, the next caller of `read` tries again.
    this.read().catch(() => {});
    for (const listener of this.#listeners) listener();
  };

  async #read(): Promise<readonly Feature[]> {
    const { masters, primary } = this.#layout;
    const names = await this.#client.getChildren(masters, { watch: this.#invalidate });
    // While no master runs, the last primary is the best guess of the next.
    const paths = names.length === 0 ? [primary] : names.map((name) => `${masters}/${name}`);
    const records = await readAll(this.#client, paths);
    return MASTER_FEATURES.filter((feature) => records.every((record) => supports(record, feature)));
  }
}

function supports(result: ReadResult, feature: Feature): boolean {
  // A master that has left cannot take over.
  if (!('data' in result)) return !result.ok && result.code === 'no_node';
  try {
    return hasFeature(decodePrimary(result.data), feature);
  } catch {
    return false;
  }
}
