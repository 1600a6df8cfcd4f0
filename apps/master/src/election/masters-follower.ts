import type { Coordination } from '@reeve/client';
import { decodePrimary, type Layout } from '@reeve/tasks';
import type { Controller } from '../controllers/controller.ts';

/**
 * Knows whether every master that could take over understands what this one writes. During an upgrade there are some of
 * an older release, which take the tasks of a batch for such as wait.
 */
export class MastersFollower implements Controller {
  readonly dueAt = undefined;
  readonly #client: Coordination;
  readonly #layout: Layout;
  #seen: 'all' | 'older ones' | 'changed' | 'changed while read' | 'reading' = 'changed';

  constructor(client: Coordination, layout: Layout) {
    this.#client = client;
    this.#layout = layout;
  }

  get knowBatches(): boolean {
    return this.#seen === 'all';
  }

  changed(path: string): void {
    if (!path.startsWith(this.#layout.masters) || path === this.#layout.masters) return;
    this.#seen = this.#seen === 'reading' || this.#seen === 'changed while read' ? 'changed while read' : 'changed';
  }

  work(): (() => Promise<void>) | undefined {
    if (this.#seen !== 'changed') return undefined;
    this.#seen = 'reading';
    return () => this.#read();
  }

  async #read(): Promise<void> {
    const { masters } = this.#layout;
    const names = await this.#client.getChildren(masters);
    const found = await this.#client.multiRead(names.map((name) => ({ op: 'getData', path: `${masters}/${name}` })));
    // One that has gone meanwhile cannot take over.
    const isOlder = found.some((result) => 'data' in result && !knowsBatches(result.data));
    const after = isOlder ? 'older ones' : 'all';
    this.#seen = this.#seen === 'changed while read' ? 'changed' : after;
  }
}

function knowsBatches(data: Buffer | null): boolean {
  try {
    return decodePrimary(data).knows === 'batches';
  } catch {
    // Written by another release: nobody can say what that knows.
    return false;
  }
}
