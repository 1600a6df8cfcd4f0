import { TimerHeap } from '@reeve/base';
import type { RateGate } from '@reeve/scheduler';
import type { StoredHold } from '@reeve/task-store';
import { parseHoldName } from '@reeve/tasks';
import {
  BaseController,
  type Controller,
  type EventType,
  type TermParts,
  toZnodeName,
  type Work,
} from './controller.ts';

export interface HoldControllerOptions extends TermParts<'layout' | 'store' | 'clock'> {
  readonly gate: RateGate;
}

/** Applies the holds that handlers request with `RetryAfter`, and deletes each when it has ended. */
export class HoldController extends BaseController<HoldControllerOptions> implements Controller {
  readonly #prefix = `${this.options.layout.holds}/`;
  /** The end of each hold, by key and path. Several attempts may hold one key. */
  readonly #byKey = new Map<string, Map<string, number>>();
  readonly #ends = new TimerHeap<StoredHold>(({ key, path }) => this.#byKey.get(key)?.has(path) === true);

  get dueAt(): number | undefined {
    return this.#ends.dueAt;
  }

  add(hold: StoredHold): void {
    const ends = this.#byKey.get(hold.key) ?? new Map<string, number>();
    if (ends.has(hold.path)) return;
    this.#byKey.set(hold.key, ends.set(hold.path, hold.until));
    this.#ends.push(hold, hold.until);
    this.#apply(hold.key);
  }

  changed(path: string, type: EventType): void {
    if (!path.startsWith(this.#prefix)) return;
    const hold = parseHoldName(toZnodeName(path));
    if (hold !== undefined && type === 'created') this.add({ ...hold, path });
    if (hold !== undefined && type === 'deleted') this.#remove({ ...hold, path });
  }

  work(): Work | undefined {
    if (this.#ends.size === 0) return undefined;
    const { store, clock } = this.options;
    const now = clock.now();
    const items: StoredHold[] = [];
    for (let hold = this.#ends.takeDue(now); hold !== undefined; hold = this.#ends.takeDue(now)) {
      this.#remove(hold);
      items.push(hold);
    }
    if (items.length === 0) return undefined;
    return async () => void (await store.write({ items, toParts: ({ path }) => [{ op: 'delete', path }] }));
  }

  #remove({ key, path }: StoredHold): void {
    if (this.#byKey.get(key)?.delete(path)) this.#apply(key);
  }

  #apply(key: string): void {
    let until: number | undefined;
    for (const end of this.#byKey.get(key)?.values() ?? []) until = Math.max(until ?? end, end);
    if (until === undefined) this.#byKey.delete(key);
    this.options.gate.setHold(key, until);
  }
}
