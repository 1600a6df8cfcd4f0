import type { Coordination } from '@reeve/client';
import { decodePrimary, type Layout } from '@reeve/tasks';
import type { Controller } from '../controllers/controller.ts';

/**
 * Tracks whether every master that could take over supports batches. During an upgrade, an older master would treat the
 * tasks in a batch as waiting.
 */
export class MastersFollower implements Controller {
  readonly dueAt = undefined;
  readonly #client: Coordination;
  readonly #layout: Layout;
  #isStale = true;
  #isReading = false;
  #hasOlderMaster = false;

  constructor(client: Coordination, layout: Layout) {
    this.#client = client;
    this.#layout = layout;
  }

  get knowBatches(): boolean {
    return !this.#isStale && !this.#isReading && !this.#hasOlderMaster;
  }

  changed(path: string): void {
    if (!path.startsWith(this.#layout.masters) || path === this.#layout.masters) return;
    this.#isStale = true;
  }

  work(): (() => Promise<void>) | undefined {
    if (!this.#isStale || this.#isReading) return undefined;
    this.#isStale = false;
    this.#isReading = true;
    return () => this.#read();
  }

  async #read(): Promise<void> {
    const { masters } = this.#layout;
    const names = await this.#client.getChildren(masters);
    const found = await this.#client.multiRead(names.map((name) => ({ op: 'getData', path: `${masters}/${name}` })));
    // A master that has left cannot take over.
    this.#hasOlderMaster = found.some((result) => 'data' in result && !knowsBatches(result.data));
    this.#isReading = false;
  }
}

function knowsBatches(data: Buffer | null): boolean {
  try {
    return decodePrimary(data).knows === 'batches';
  } catch {
    // Written by an unknown release, so assume no support.
    return false;
  }
}
