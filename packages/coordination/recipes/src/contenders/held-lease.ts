import { recipeError } from '../recipe/recipe-error.ts';
import { EventHub, type RecipeEvents } from '../recipe/recipe-events.ts';
import type { Contender, ContenderEvent, ContenderLoss } from './contender.ts';
import type { Lease, LeaseEvent, LeaseState } from './lease.ts';
import { isRevocation } from './revocation.ts';

/** A lease backed by a contender that has been granted. */
export class HeldLease implements Lease {
  readonly path: string;
  readonly fence: number;
  readonly signal: AbortSignal;
  readonly events: RecipeEvents<LeaseEvent>;
  readonly #contender: Contender;
  readonly #hub: EventHub<LeaseEvent>;
  readonly #lost = new AbortController();
  readonly #releaseLock: () => Promise<void>;
  readonly #unsubscribe: () => void;
  #state: LeaseState = 'held';
  #revocation: Lease['revocation'];
  #released: Promise<void> | undefined;

  /** @param releaseLock releases the lease. Defaults to deleting the contender's znode. */
  constructor(contender: Contender, releaseLock: () => Promise<void> = () => contender.leave()) {
    this.#contender = contender;
    this.path = contender.path as string;
    this.fence = contender.fence;
    this.#releaseLock = releaseLock;
    this.#hub = new EventHub(this.path);
    this.events = this.#hub;
    this.signal = this.#lost.signal;
    this.#revocation = isRevocation(contender.written) ? 'asked' : 'none';
    this.#unsubscribe = contender.events.subscribe((event) => this.#changed(event));
    // The contender may have been lost since it was granted, and will not emit that event again.
    if (contender.loss !== undefined) this.#lose(contender.loss);
  }

  get state(): LeaseState {
    // Reading the contender's state checks the session deadline, which may mark it as lost.
    const { state, loss } = this.#contender;
    if (state === 'lost' && loss !== undefined) this.#lose(loss);
    return this.#state;
  }

  get revocation(): Lease['revocation'] {
    return this.#revocation;
  }

  release(): Promise<void> {
    this.#released ??= this.#release();
    return this.#released;
  }

  async #release(): Promise<void> {
    if (this.state === 'held') this.#state = 'released';
    this.#unsubscribe();
    this.#hub.end();
    await this.#releaseLock();
  }

  #changed(event: ContenderEvent): void {
    if (this.#state !== 'held') return;
    if (event.kind === 'lost') return this.#lose(event);
    if (event.kind !== 'written' || !isRevocation(event.data)) return;
    this.#revocation = 'asked';
    this.#hub.emit({ kind: 'revocation_asked' });
  }

  #lose(event: ContenderLoss): void {
    if (this.#state !== 'held') return;
    this.#state = 'lost';
    this.#lost.abort(recipeError('lost', this.path));
    this.#hub.emit(event);
    this.#hub.end();
  }
}
