import { chunk } from '@reeve/base';
import type { TransactionPart } from '@reeve/client';
import type { Decision, RateGate } from '@reeve/scheduler';
import { type Refusals, ThrottleReader } from '@reeve/task-store';
import { type Assignment, encodeThrottle, throttlePath } from '@reeve/tasks';
import type { BreakerController } from './breaker-controller.ts';
import { BaseController, type Controller, type TermParts, type Work } from './controller.ts';
import type { HoldController } from './hold-controller.ts';

/** Records that are deleted before waiting assignments get a turn. */
const DELETES_PER_TURN = 500;

/** The assignment of a task, or the grant of a step. */
type Charged = Pick<Decision, 'charges'> & { readonly assignment?: MayProbe; readonly record?: MayProbe };

type MayProbe = Pick<Assignment, 'guard'>;

/** Writes assignments, each in one transaction with the operations that `extraParts` returns for it. */
type WriteAssignments = (extraParts?: (decision: Charged) => readonly TransactionPart[]) => Promise<Refusals>;

export interface RateControllerOptions extends TermParts<'client' | 'layout' | 'store' | 'clock'> {
  readonly gate: RateGate;
  readonly holds: HoldController;
  readonly breakers: BreakerController;
  readonly permits: { restore(): Promise<void> };
}

/**
 * Keeps rate limits exact across terms. It stores the usage of slow token buckets together with the assignments that cause
 * it, restores usage, holds, circuits and permits at the start of a term, and deletes the records of buckets that are full again.
 * The scheduler's periodic pass is often enough for that.
 */
export class RateController extends BaseController<RateControllerOptions> implements Controller {
  /** The ids of the buckets whose znodes exist. */
  readonly #stored = new Set<string>();
  #lastWrite: Promise<unknown> = Promise.resolve();
  readonly #reader = new ThrottleReader(this.options.client, this.options.layout);
  #hasStarted = false;

  constructor(options: RateControllerOptions) {
    super(options);
    options.gate.beginRestore();
  }

  work(): Work | undefined {
    if (!this.#hasStarted) {
      this.#hasStarted = true;
      return () => this.#restore();
    }
    const { gate, clock } = this.options;
    const full = gate.buckets.forgetFull(clock.now()).filter((id) => this.#stored.has(id));
    return full.length === 0 ? undefined : () => this.#delete(full);
  }

  /** Writes assignments with the usage that they cause, and then confirms or refunds their charges. */
  async assign(decisions: readonly Charged[], write: WriteAssignments): Promise<Refusals> {
    if (decisions.some(({ assignment, record }) => (assignment ?? record)?.guard?.isProbe))
      await this.options.breakers.flush();
    if (decisions.every(({ charges }) => charges === undefined)) return write();
    const { gate, clock } = this.options;
    const isStored = this.#buildRecords(decisions).size > 0;
    const refusals = await (isStored ? this.#inTurn(() => this.#writeWithRecords(decisions, write)) : write());
    const now = clock.now();
    for (const [at, { charges = [] }] of decisions.entries()) {
      for (const charge of charges) {
        if (refusals[at] === undefined) gate.settle(charge, now);
        else gate.refund(charge);
      }
    }
    return refusals;
  }

  async #writeWithRecords(decisions: readonly Charged[], write: WriteAssignments): Promise<Refusals> {
    const records = this.#buildRecords(decisions);
    // Created beforehand, because any of the assignments may be refused.
    const missing = [...records].filter(([id]) => !this.#stored.has(id));
    await this.options.store.write({ items: missing, toParts: ([, record]) => [{ op: 'create', ...record }] });
    for (const [id] of missing) this.#stored.add(id);
    const refusals = await write(({ charges = [] }) =>
      charges.flatMap(({ bucketId }) => {
        const record = records.get(bucketId);
        return record === undefined ? [] : [{ op: 'setData' as const, ...record }];
      }),
    );
    // An operator may have deleted a record. It is created again for the next assignment.
    const lost = decisions.filter((_, at) => refusals[at]?.code === 'no_node').flatMap(({ charges = [] }) => charges);
    const found = await this.#reader.readUsage(lost.map(({ bucketId }) => bucketId));
    for (const [at, { bucketId }] of lost.entries()) if (found[at] === undefined) this.#stored.delete(bucketId);
    return refusals;
  }

  #buildRecords(decisions: readonly Charged[]): ReadonlyMap<string, { path: string; data: Buffer }> {
    const { gate, clock, layout } = this.options;
    const now = clock.now();
    const records = new Map<string, { path: string; data: Buffer }>();
    for (const id of new Set(decisions.flatMap(({ charges = [] }) => charges.map(({ bucketId }) => bucketId)))) {
      const usage = gate.buckets.toStore(id, now);
      if (usage !== undefined) records.set(id, { path: throttlePath(layout, id), data: encodeThrottle(usage) });
    }
    return records;
  }

  async #restore(): Promise<void> {
    const { gate, holds, breakers, permits, clock } = this.options;
    const reader = this.#reader;
    const [found, ids] = await Promise.all([
      reader.readHolds(),
      reader.listBuckets(),
      permits.restore(),
      breakers.restore(reader),
    ]);
    for (const hold of found) holds.add(hold);
    const usages = await reader.readUsage(ids);
    const now = clock.now();
    for (const [at, id] of ids.entries()) {
      const usage = usages[at];
      this.#stored.add(id);
      if (usage !== undefined) gate.restore(id, usage, now);
    }
    gate.endRestore();
    const damaged = ids.filter((id) => !gate.buckets.has(id));
    await this.#delete(damaged);
  }

  async #delete(ids: readonly string[]): Promise<void> {
    const { gate, store, layout } = this.options;
    for (const some of chunk(ids, DELETES_PER_TURN)) {
      await this.#inTurn(() => {
        // A bucket may have been used again meanwhile.
        const items = some.filter((id) => !gate.buckets.has(id) && this.#stored.delete(id));
        return store.write({ items, toParts: (id) => [{ op: 'delete', path: throttlePath(layout, id) }] });
      });
    }
  }

  /** Runs the writes of records one at a time, so that an earlier usage never overwrites a later one. */
  #inTurn<T>(write: () => Promise<T>): Promise<T> {
    const result = this.#lastWrite.then(write);
    this.#lastWrite = result;
    return result;
  }
}
