import type { TransactionPart } from '@reeve/client';
import { countRows, type DelayIndex, encodePage, type IndexPage } from '@reeve/scheduler';
import { hasServerFeature } from '@reeve/task-store';
import type { IndexPages } from '../scheduling/index-pages.ts';
import { BaseController, type Controller, type TermParts, type Work } from './controller.ts';

const RETRY_MS = 60_000;

export interface IndexControllerOptions extends TermParts<'client' | 'store' | 'clock' | 'logger'> {
  readonly index: DelayIndex;
  readonly pages: IndexPages;
  /** Fewer new rows are not stored. A master that starts reads their tasks instead. */
  readonly rowsMin: number;
}

/** Stores the delay index in pages, and compacts them. A missing or outdated row only costs a master a read (ADR 110). */
export class IndexController extends BaseController<IndexControllerOptions> implements Controller {
  /** Set after a refused write. */
  dueAt: number | undefined;
  /** Rows are of no use on a server that cannot check them. Undefined until there are rows to store. */
  #isSupported: boolean | undefined;
  #written = 0;

  work(): Work | undefined {
    const { index, pages, rowsMin, clock } = this.options;
    if (this.isBusy || (this.dueAt !== undefined && clock.now() < this.dueAt)) return undefined;
    this.dueAt = undefined;
    if (pages.isBehind) return this.whileBusy(() => pages.catchUp());
    if (index.unstored >= rowsMin && this.#isSupported !== false) return this.whileBusy(() => this.#append());
    const names = index.selectForCompaction();
    return names.length === 0 ? undefined : this.whileBusy(() => this.#compact(names));
  }

  async #append(): Promise<void> {
    const { client, index } = this.options;
    this.#isSupported ??= await hasServerFeature(client, 'known-children');
    if (this.#isSupported) await this.#write(index.buildPage(), []);
  }

  async #compact(names: readonly string[]): Promise<void> {
    const { index, pages } = this.options;
    await this.#write(index.compact(await pages.read(names)), names);
  }

  /** The index learns of the write from its events, as on a standby. */
  async #write(page: IndexPage, replaced: readonly string[]): Promise<void> {
    const { store, pages, clock, logger } = this.options;
    this.#written += 1;
    const path = pages.toPath(`${store.epoch}-${this.#written}`);
    const parts = replaced.map((name): TransactionPart => ({ op: 'delete', path: pages.toPath(name) }));
    if (countRows(page) > 0) parts.unshift({ op: 'create', path, data: encodePage(page, pages.treeId) });
    if (parts.length === 0) return;
    const skips = { skipsWhenFull: true, skipsDenied: true, skipsThrottled: true };
    const [refusal] = await store.write({ items: [parts], toParts: (all) => all, ...skips });
    if (refusal === undefined) return;
    this.dueAt = clock.now() + RETRY_MS;
    logger.warn(
      { event: 'delay_index_unwritten', code: refusal.code },
      'cannot store the index of delayed tasks; a new master reads those tasks instead',
    );
  }
}
