import { recipeError } from '../recipe/recipe-error.ts';
import { EventHub, type RecipeEvents } from '../recipe/recipe-events.ts';
import type { Contender, ContenderEvent } from './contender.ts';
import type { Lease, LeaseEvent, LeaseState } from './lease.ts';
import { isRevocation } from './revocation.ts';

/** The state machine of a lease. */
export abstract class BaseLease implements Lease {
  readonly path: string;
  readonly fence: number;
  readonly signal: AbortSignal;
  readonly events: RecipeEvents<LeaseEvent>;
  abstract readonly revocation: Lease['revocation'];
  readonly #hub: EventHub<LeaseEvent>;
  readonly #lost = new AbortController();
  #state: LeaseState = 'held';
  #released: Promise<void> | undefined;

  constructor({ path, fence }: Pick<Lease, 'path' | 'fence'>) {
    this.path = path;
    this.fence = fence;
    this.signal = this.#lost.signal;
    this.#hub = new EventHub(path);
    this.events = this.#hub;
  }

  get state(): LeaseState {
    this.checkDeadline();
    return this.#state;
  }

  release(): Promise<void> {
    this.#released ??= this.#release();
    return this.#released;
  }

  /** Reports the loss of the lease if the session deadline has passed. */
  protected abstract checkDeadline(): void;

  protected abstract releaseLock(): Promise<void>;

  /** Emits an event, unless the lease has ended. */
  protected report(event: LeaseEvent): void {
    if (this.#state !== 'held') return;
    if (event.kind !== 'lost') return this.#hub.emit(event);
    this.#state = 'lost';
    this.#lost.abort(recipeError('lost', this.path));
    this.#hub.emit(event);
    this.#hub.end();
  }

  async #release(): Promise<void> {
    if (this.state === 'held') this.#state = 'released';
    this.#hub.end();
    await this.releaseLock();
  }
}

/** A lease backed by a contender that has been granted. */
export class HeldLease extends BaseLease {
  revocation: Lease['revocation'];
  readonly #contender: Contender;
  readonly #leave: () => Promise<void>;
  readonly #unsubscribe: () => void;

  /** @param leave releases the lease. Defaults to deleting the contender's znode. */
  constructor(contender: Contender, leave: () => Promise<void> = () => contender.leave()) {
    super({ path: contender.path as string, fence: contender.fence });
    this.#contender = contender;
    this.#leave = leave;
    this.revocation = isRevocation(contender.written) ? 'asked' : 'none';
    this.#unsubscribe = contender.events.subscribe((event) => this.#changed(event));
    // The contender may have been lost since it was granted, and will not emit that event again.
    if (contender.loss !== undefined) this.report(contender.loss);
  }

  protected checkDeadline(): void {
    // Reading the contender's state checks the session deadline, which may mark it as lost.
    const { state, loss } = this.#contender;
    if (state === 'lost' && loss !== undefined) this.report(loss);
  }

  protected releaseLock(): Promise<void> {
    this.#unsubscribe();
    return this.#leave();
  }

  #changed(event: ContenderEvent): void {
    if (event.kind === 'lost') return this.report(event);
    if (event.kind !== 'written' || !isRevocation(event.data)) return;
    this.revocation = 'asked';
    this.report({ kind: 'revocation_asked' });
  }
}
