import type { TransactionPart } from '@reeve/client';
import type { Grant, LimitedSteps } from '@reeve/scheduler';
import { PermitStore, type PrimaryStore } from '@reeve/task-store';
import { encodeRecord, type TaskId } from '@reeve/tasks';
import { BaseController, type Controller, type EventType, type TermParts, type Work } from './controller.ts';
import type { RateController } from './rate-controller.ts';

/** The delay before a permit is read again whose grant was refused. If its worker has changed it, the event comes sooner. */
const REFUSED_PAUSE_MS = 500;

export interface PermitReaderOptions extends TermParts<'client' | 'layout' | 'clock'> {
  readonly steps: LimitedSteps;
  /** Resolves once the limits include the changes that preceded the known permits. */
  readonly catchUp: () => Promise<void> | undefined;
}

/** Follows the permits of steps, from which the scheduler learns which steps wait and which run. */
export class PermitReader extends BaseController<PermitReaderOptions> implements Controller {
  dueAt: number | undefined;
  readonly #store = new PermitStore(this.options.client, this.options.layout);
  readonly #unread = new Set<string>();
  readonly #refused = new Set<string>();
  /** The permits of the read in flight that have not been deleted since. The restore is the first such read. */
  #reading: Set<string> | undefined = new Set();

  /** Reads all permits. Nothing with a key may start before it resolves. */
  async restore(): Promise<void> {
    for (const path of await this.#store.list()) this.#unread.add(path);
    await this.#read();
  }

  changed(path: string, type: EventType): void {
    if (this.options.layout.ownerOfPermit(path) === undefined) return;
    if (type !== 'deleted') return void this.#unread.add(path);
    this.#unread.delete(path);
    this.#reading?.delete(path);
    this.options.steps.permitDeleted(path);
  }

  readLater(path: string): void {
    this.#refused.add(path);
    this.dueAt ??= this.options.clock.now() + REFUSED_PAUSE_MS;
  }

  work(): Work | undefined {
    if (this.dueAt !== undefined && this.dueAt <= this.options.clock.now()) {
      for (const path of this.#refused) this.#unread.add(path);
      this.#refused.clear();
      this.dueAt = undefined;
    }
    return this.#unread.size === 0 || this.#reading !== undefined ? undefined : () => this.#read();
  }

  async #read(): Promise<void> {
    const { layout, steps, catchUp } = this.options;
    const reading = new Set(this.#unread);
    this.#reading = reading;
    this.#unread.clear();
    if (reading.size > 0) await catchUp();
    for (const permit of await this.#store.read([...reading]))
      if (reading.has(permit.path)) steps.learnPermit(layout.ownerOfPermit(permit.path) as TaskId, permit);
    this.#reading = undefined;
  }
}

export interface PermitWriterOptions {
  readonly store: PrimaryStore;
  readonly steps: LimitedSteps;
  readonly rates: RateController;
  readonly reader: PermitReader;
}

/** Writes the grants of steps, and deletes the permits that have outlived their assignments. */
export class PermitWriter extends BaseController<PermitWriterOptions> implements Controller {
  constructor(options: PermitWriterOptions) {
    super(options);
  }

  work(): Work | undefined {
    const { steps, store } = this.options;
    const grants = steps.takeGrants();
    const orphans = steps.takeOrphans();
    if (grants.length + orphans.length === 0) return undefined;
    const toParts = (path: string): TransactionPart[] => [{ op: 'delete', path }];
    return async () => {
      await Promise.all([this.#grant(grants), store.write({ items: orphans, toParts, skipsDenied: true })]);
    };
  }

  async #grant(grants: readonly Grant[]): Promise<void> {
    const { steps, store, rates, reader } = this.options;
    const refusals = await rates.assign(grants, (extraParts) => {
      const toParts = (grant: Grant): TransactionPart[] => [
        { op: 'setData', path: grant.path, data: encodeRecord('permit', grant.record), version: grant.version },
        ...(extraParts?.(grant) ?? []),
      ];
      return store.write({ items: grants, toParts, skipsDenied: true, skipsWhenFull: true });
    });
    for (const [at, grant] of grants.entries()) {
      steps.written(grant, refusals[at] === undefined ? 'written' : 'refused');
      if (refusals[at] !== undefined) reader.readLater(grant.path);
    }
  }
}
