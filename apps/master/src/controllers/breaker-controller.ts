import type { TransactionPart } from '@reeve/client';
import type { BreakerGate, CircuitChange } from '@reeve/scheduler';
import type { ThrottleReader } from '@reeve/task-store';
import {
  encodeOpenRecord,
  openBreakerPath,
  openBreakersPath,
  parseBreakerMark,
  toBucketId,
  unescapeName,
} from '@reeve/tasks';
import {
  BaseController,
  type Controller,
  type EventType,
  type TermParts,
  toZnodeName,
  type Work,
} from './controller.ts';

export interface BreakerControllerOptions extends TermParts<'layout' | 'store' | 'clock' | 'logger'> {
  readonly gate: BreakerGate;
}

/** Applies and deletes the marks of workers, stores the open circuits, and closes one whose record an operator deletes. */
export class BreakerController extends BaseController<BreakerControllerOptions> implements Controller {
  readonly #marksPrefix = `${this.options.layout.holds}/`;
  readonly #folder = openBreakersPath(this.options.layout);
  /** The paths of the marks that have yet to be deleted. */
  readonly #marks = new Set<string>();
  /** The paths of the records that exist, or are being created. */
  readonly #stored = new Set<string>();
  /** The records that this primary deletes, until their events arrive. */
  readonly #deleting = new Set<string>();
  #lastWrite: Promise<void> = Promise.resolve();
  #isRestored = false;

  constructor(options: BreakerControllerOptions) {
    super(options);
    options.gate.beginRestore();
  }

  async restore(reader: ThrottleReader): Promise<void> {
    const { gate, layout, clock } = this.options;
    const [open, marks] = await Promise.all([reader.readOpenBreakers(), reader.listMarks()]);
    const paths = open.map((one) => openBreakerPath(layout, one));
    for (const path of paths) this.#stored.add(path);
    // If an operator has deleted a record since the read, the first write of it finds that out.
    gate.restore(open, clock.now());
    this.#isRestored = true;
    for (const path of marks) this.#marks.add(path);
    for (const path of this.#marks) this.#apply(path);
  }

  changed(path: string, type: EventType): void {
    if (type === 'created' && path.startsWith(this.#marksPrefix) && parseBreakerMark(toZnodeName(path)) !== undefined) {
      this.#marks.add(path);
      if (this.#isRestored) this.#apply(path);
    }
    if (type === 'deleted' && path.startsWith(`${this.#folder}/`) && !this.#deleting.delete(path)) this.#close(path);
  }

  work(): Work | undefined {
    const { gate, store } = this.options;
    if (!this.#isRestored || (this.#marks.size === 0 && !gate.hasChanges)) return undefined;
    const items = [...this.#marks];
    this.#marks.clear();
    const flushed = this.flush();
    return async () => {
      // A successor applies the marks again if the state that they have caused is not stored.
      await flushed;
      await store.write({ items, toParts: (path) => [{ op: 'delete', path }] });
    };
  }

  /** Resolves when the state so far is stored. A probe is assigned only then, so that a successor knows of it. */
  flush(): Promise<void> {
    const changes = this.options.gate.takeChanges();
    if (changes.length > 0) this.#lastWrite = this.#lastWrite.then(() => this.#write(changes));
    return this.#lastWrite;
  }

  #apply(path: string): void {
    const mark = parseBreakerMark(toZnodeName(path));
    if (mark !== undefined) this.options.gate.mark(mark, this.options.clock.now());
  }

  #close(path: string): void {
    if (!this.#stored.delete(path)) return;
    const { gate, clock, logger } = this.options;
    const breaker = unescapeName(toZnodeName(path));
    gate.close(breaker, clock.now());
    logger.info({ event: 'breaker_closed', breaker, by: 'operator' }, 'an operator has closed a circuit breaker');
  }

  async #write(changes: readonly CircuitChange[]): Promise<void> {
    const { store } = this.options;
    const parts = changes.flatMap((change) => this.#toPart(change) ?? []);
    const needsFolder = parts.some(({ op }) => op === 'create');
    const toParts = (part: TransactionPart) => [part];
    if (needsFolder) await store.write({ items: [{ op: 'create', path: this.#folder, data: null } as const], toParts });
    const refusals = await store.write({ items: parts, toParts });
    for (const [at, { op, path }] of parts.entries()) {
      if (refusals[at]?.code === 'no_node' && op === 'setData') this.#close(path);
    }
  }

  #toPart({ target, open }: CircuitChange): TransactionPart | undefined {
    const { layout, logger, gate } = this.options;
    const breaker = toBucketId(target);
    const path = openBreakerPath(layout, target);
    if (open === undefined) {
      if (!this.#stored.delete(path)) return undefined;
      this.#deleting.add(path);
      logger.info({ event: 'breaker_closed', breaker, by: 'primary' }, 'a circuit breaker has closed; its tasks start');
      return { op: 'delete', path };
    }
    const data = encodeOpenRecord(open);
    if (this.#stored.has(path)) return { op: 'setData', path, data };
    if (!gate.isOpen(breaker)) return undefined;
    this.#stored.add(path);
    const facts = { breaker, probeAt: open.probeAt };
    logger.warn({ event: 'breaker_opened', ...facts }, 'a circuit breaker has opened; holding its tasks');
    return { op: 'create', path, data };
  }
}
