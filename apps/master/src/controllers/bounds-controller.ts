import type { Clock, Logger } from '@reeve/base';
import type { Coordination, TransactionPart } from '@reeve/client';
import type { SchedulerState } from '@reeve/scheduler';
import { countedBytes, type PrimaryStore, readBounds } from '@reeve/task-store';
import { encodeFullness, type Fullness, type Layout, type NamespaceBounds } from '@reeve/tasks';
import type { Controller } from './controller.ts';

/** So long after a look the next one comes, when something has changed: by so much tasks may go beyond a bound. */
const LOOK_MS = 50;
/** A namespace that was full takes tasks again at this part of its bound. */
const REOPENS_AT = 0.95;

/** What a keeper of bounds works with. */
export interface BoundsKeeperParts {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly store: PrimaryStore;
  readonly state: SchedulerState;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Tells whoever submits when a namespace has as many tasks, or bytes, as it may. It costs nothing where nothing is bounded. */
export class BoundsController implements Controller {
  readonly #parts: BoundsKeeperParts;
  #bounds: NamespaceBounds = {};
  /** What the znode says; `unknown` until it was written in this term. */
  #told: Fullness['bound'] | 'none' | 'unknown' = 'unknown';
  #record: 'to read' | 'known' = 'to read';
  #isStale = true;
  #isBusy = false;
  #lookAt = 0;

  constructor(parts: BoundsKeeperParts) {
    this.#parts = parts;
  }

  get dueAt(): number | undefined {
    return this.#isBusy || !this.#isStale ? undefined : this.#lookAt;
  }

  changed(path: string): void {
    if (path === this.#parts.layout.root) this.#record = 'to read';
    if (this.#record === 'to read' || this.#isBounded) this.#isStale = true;
  }

  work(): (() => Promise<void>) | undefined {
    const now = this.#parts.clock.now();
    if (this.#isBusy || !this.#isStale || now < this.#lookAt) return undefined;
    this.#isBusy = true;
    this.#isStale = false;
    this.#lookAt = now + LOOK_MS;
    return async () => {
      await this.#look();
      this.#isBusy = false;
    };
  }

  get #isBounded(): boolean {
    return this.#bounds.tasks !== undefined || this.#bounds.bytes !== undefined;
  }

  async #look(): Promise<void> {
    const { client, layout } = this.#parts;
    if (this.#record === 'to read') {
      this.#record = 'known';
      this.#bounds = await readBounds(client, layout.root);
      this.#told = 'unknown';
    }
    const full = await this.#fullness();
    if (this.#told === (full?.bound ?? 'none')) return;
    await this.#tell(full);
  }

  async #fullness(): Promise<Fullness | undefined> {
    const { client, layout, state } = this.#parts;
    const { tasks, bytes } = this.#bounds;
    if (tasks !== undefined && this.#isReached('tasks', state.unfinished, tasks)) return { bound: 'tasks', max: tasks };
    if (bytes === undefined) return undefined;
    const used = (await countedBytes(client, layout.root)) ?? 0;
    return this.#isReached('bytes', used, bytes) ? { bound: 'bytes', max: bytes } : undefined;
  }

  /** Once it is full there must be some room before it opens: otherwise it would open and close with every task. */
  #isReached(bound: Fullness['bound'], used: number, max: number): boolean {
    return this.#told === bound ? used > Math.floor(max * REOPENS_AT) : used >= max;
  }

  async #tell(full: Fullness | undefined): Promise<void> {
    const { store, layout, logger } = this.#parts;
    const path = layout.full;
    const partsOf = (part: TransactionPart) => [part];
    const data = full === undefined ? null : encodeFullness(full);
    const [refusal] = await store.write({ items: [{ op: 'setData', path, data }], partsOf });
    if (full !== undefined) {
      if (refusal !== undefined) await store.write({ items: [{ op: 'create', path, data }], partsOf });
      logger.info({ event: 'namespace_full', ...full }, 'the namespace takes no more tasks for now');
    }
    this.#told = full?.bound ?? 'none';
  }
}
