import { deferred } from '@reeve/base';
import type { Coordination, ReadResult } from '@reeve/client';
import { readAll } from '@reeve/task-store';
import { decodePrimary, hasFeature, type Layout } from '@reeve/tasks';

/** Tracks whether every master can wake a suspended task. An older master would wake it only for its timer. */
export class MasterSupport {
  readonly #client: Coordination;
  readonly #layout: Layout;
  /** The cached answer. Undefined until it is read, and after the masters have changed. */
  known: boolean | undefined;
  #reading: Promise<boolean> | undefined;
  readonly #listeners = new Set<() => void>();

  constructor(client: Coordination, layout: Layout) {
    this.#client = client;
    this.#layout = layout;
  }

  /** Rejects if the coordinator cannot be reached. */
  read(): Promise<boolean> {
    if (this.#reading !== undefined) return this.#reading;
    const reading: Promise<boolean> = this.#read().then(
      (isSupported) => {
        if (this.#reading === reading) this.known = isSupported;
        return isSupported;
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
    if (this.known === undefined || signal.aborted) return;
    const { promise, resolve } = deferred<void>();
    const listener = () => resolve();
    this.#listeners.add(listener);
    signal.addEventListener('abort', listener);
    await promise;
    this.#listeners.delete(listener);
    signal.removeEventListener('abort', listener);
  }

  readonly #invalidate = (): void => {
    this.known = undefined;
    this.#reading = undefined;
    for (const listener of this.#listeners) listener();
  };

  async #read(): Promise<boolean> {
    const { masters, primary } = this.#layout;
    const names = await this.#client.getChildren(masters, { watch: this.#invalidate });
    // While no master runs, the last primary is the best guess of the next.
    const paths = names.length === 0 ? [primary] : names.map((name) => `${masters}/${name}`);
    return (await readAll(this.#client, paths)).every(supportsSuspension);
  }
}

function supportsSuspension(result: ReadResult): boolean {
  // A master that has left cannot take over.
  if (!('data' in result)) return !result.ok && result.code === 'no_node';
  try {
    return hasFeature(decodePrimary(result.data), 'durable');
  } catch {
    return false;
  }
}
