import { countedBytes, readBounds } from '@reeve/task-store';
import { encodeRecord, type Fullness, isLimitReached, type NamespaceBounds } from '@reeve/tasks';
import { BaseController, type Controller, type TermParts, type Work } from './controller.ts';

/** Minimum interval between checks. A namespace can overshoot its bound by what is submitted in this time. */
const CHECK_INTERVAL_MS = 50;

export type BoundsControllerOptions = TermParts<'client' | 'layout' | 'store' | 'state' | 'clock' | 'logger'>;

/** Publishes to submitters when a namespace reaches its task or byte bound. Idle in an unbounded namespace. */
export class BoundsController extends BaseController<BoundsControllerOptions> implements Controller {
  readonly followsTasks = true;
  #bounds: NamespaceBounds = {};
  /** The state last published; `unknown` until it is written in this term. */
  #published: Fullness['bound'] | 'none' | 'unknown' = 'unknown';
  #areBoundsStale = true;
  #isStale = true;
  #checkAt = 0;

  get dueAt(): number | undefined {
    return this.isBusy || !this.#isStale ? undefined : this.#checkAt;
  }

  changed(path: string): void {
    if (path === this.options.layout.root) this.#areBoundsStale = true;
    if (this.#areBoundsStale || this.#isBounded) this.#isStale = true;
  }

  work(): Work | undefined {
    const now = this.options.clock.now();
    if (this.isBusy || !this.#isStale || now < this.#checkAt) return undefined;
    this.#isStale = false;
    this.#checkAt = now + CHECK_INTERVAL_MS;
    return this.whileBusy(() => this.#check());
  }

  get #isBounded(): boolean {
    return this.#bounds.tasks !== undefined || this.#bounds.bytes !== undefined;
  }

  async #check(): Promise<void> {
    const { client, layout } = this.options;
    if (this.#areBoundsStale) {
      this.#areBoundsStale = false;
      this.#bounds = await readBounds(client, layout.root);
      this.#published = 'unknown';
    }
    const full = await this.#fullness();
    if (this.#published === (full?.bound ?? 'none')) return;
    await this.#publish(full);
  }

  async #fullness(): Promise<Fullness | undefined> {
    const { client, layout, state } = this.options;
    const { tasks, bytes } = this.#bounds;
    if (tasks !== undefined && this.#isReached('tasks', state.statistics.unfinished, tasks))
      return { bound: 'tasks', max: tasks };
    if (bytes === undefined) return undefined;
    const used = (await countedBytes(client, layout.root)) ?? 0;
    return this.#isReached('bytes', used, bytes) ? { bound: 'bytes', max: bytes } : undefined;
  }

  #isReached(bound: Fullness['bound'], used: number, max: number): boolean {
    return isLimitReached(used, { max, wasReached: this.#published === bound });
  }

  async #publish(full: Fullness | undefined): Promise<void> {
    const { store, layout, logger } = this.options;
    if (full === undefined) {
      await store.write({ items: [layout.full], toParts: (path) => [{ op: 'setData', path, data: null }] });
    } else {
      await store.put(layout.full, encodeRecord('fullness', full));
      logger.info({ event: 'namespace_full', ...full }, 'namespace is full; rejecting new tasks');
    }
    this.#published = full?.bound ?? 'none';
  }
}
