type Delivery = () => void;

/**
 * Makes the application observe responses and watch events in server order.
 *
 * A response settles a promise, whose continuation runs as a microtask, but an event calls its listener synchronously.
 * If one chunk holds a response followed by an event, the application would see the event first. Such an event, and
 * everything after it, is therefore held until the microtask queue has drained.
 */
export class DeliveryOrder {
  readonly #held: { readonly kind: 'reply' | 'event'; readonly deliver: Delivery }[] = [];
  /** Whether a response was delivered whose continuation may not have run yet. */
  #replyUnseen = false;

  /** Call at the start of every chunk. Microtasks have run since the previous one. */
  beginTurn(): void {
    if (this.#held.length === 0) this.#replyUnseen = false;
  }

  /** Whether a response can be delivered immediately. Call `replied` after doing so. */
  get open(): boolean {
    return this.#held.length === 0;
  }

  replied(): void {
    this.#replyUnseen = true;
  }

  /** Queues a response behind the held deliveries. */
  reply(deliver: Delivery): void {
    this.#held.push({ kind: 'reply', deliver });
  }

  /** Delivers an event immediately, unless it must wait for an earlier response to be observed. */
  event(deliver: Delivery): void {
    if (this.open && !this.#replyUnseen) return deliver();
    this.#held.push({ kind: 'event', deliver });
    if (this.#held.length === 1) this.#afterMicrotasks();
  }

  // A `nextTick` scheduled from a microtask runs after the microtask queue drains and before more I/O is read.
  #afterMicrotasks(): void {
    queueMicrotask(() => process.nextTick(() => this.#deliverHeld()));
  }

  #deliverHeld(): void {
    this.#replyUnseen = false;
    let delivered = 0;
    for (const { kind, deliver } of this.#held) {
      if (kind === 'event' && this.#replyUnseen) break;
      if (kind === 'reply') this.#replyUnseen = true;
      delivered += 1;
      deliver();
    }
    this.#held.splice(0, delivered);
    if (this.#held.length > 0) this.#afterMicrotasks();
  }
}
