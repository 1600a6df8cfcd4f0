import { sleep } from '@reeve/base/timers';
import type { Moment } from '../history.ts';
import { SimulationError } from '../simulation-error.ts';
import { type Cover, type Effect, REPLIES } from './order.ts';

/** Longer than the timeout of any call. */
const HANG_MS = 5_000;

/** A payment or a shipment. */
export interface Booking {
  readonly kind: 'charge' | 'ship';
  /** Its idempotency key. */
  readonly id: string;
  /** The bill of a payment, or the name of a shipment. */
  readonly item: string;
  /** The bills that must be paid before it. */
  readonly needs: readonly string[];
  readonly cover: Cover;
}

/** What an operator has asked for beyond a plain retry or cancellation. */
export type Override = 'keep' | 'repeat' | 'anything' | 'skip-undos';

/** The provider's entries, and the notes of the shop. */
export type Fact =
  | Booking
  /** A refund, or the recall of a shipment. */
  | { readonly kind: 'reverse'; readonly id: string; readonly isHandWritten: boolean }
  | { readonly kind: 'commit'; readonly items: readonly string[]; readonly isDone: boolean }
  | { readonly kind: 'override'; readonly override: Override }
  | { readonly kind: 'success'; readonly items: readonly string[] }
  | { readonly kind: 'failure'; readonly isUndoFailed: boolean };

export type LedgerEntry = Fact & { readonly order: string; readonly at: Moment };

export interface ProviderCall {
  readonly order: string;
  /** The place in the program that makes the call. */
  readonly place: string;
  readonly key: string;
  readonly script: number | undefined;
  readonly ms: number | undefined;
  readonly signal: AbortSignal;
}

interface Clock {
  now(): Moment;
  trace(source: string, text: string): void;
}

/** A payment and shipping service. It honours idempotency keys, refuses nothing else, and keeps a ledger. */
export class Provider {
  readonly ledger: LedgerEntry[] = [];
  /** How often each notable thing has happened, such as a refused retry. */
  readonly tally: Record<string, number> = {};
  readonly #clock: Clock;
  readonly #keys = new Set<string>();
  readonly #counts = new Map<string, number>();
  /** By the id of a booking: the ids under which it can be looked up, and the first place that has reversed it. */
  readonly #bookings = new Map<string, Booking & { order: string; references: readonly string[]; reverser?: string }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  note(order: string, fact: Fact, at = this.#clock.now()): void {
    this.#clock.trace('$$', `order ${order}: ${JSON.stringify(fact)}`);
    this.ledger.push({ ...fact, order, at });
    this.count(fact.kind);
  }

  count(name: string): void {
    this.tally[name] = (this.tally[name] ?? 0) + 1;
  }

  /** Returns how often a place has been reached, including this time. */
  reach(order: string, place: string): number {
    const count = (this.#counts.get(`${order} ${place}`) ?? 0) + 1;
    this.#counts.set(`${order} ${place}`, count);
    return count;
  }

  /** @param tasks the ids of the calling task and its ancestors */
  perform({ op, name, bills, cover }: Effect, call: ProviderCall, tasks: readonly string[]): Promise<string> {
    const { order, key } = call;
    return this.#serve(call, () => {
      if (op === 'mail') return;
      const own = [...this.#bookings.values()].filter((booking) => booking.order === order);
      if (op === 'refund') {
        const ids = bills.flatMap((bill) => own.findLast(({ item }) => item === bill)?.id ?? []);
        return this.#reverse(ids, { ...call, isHandWritten: true });
      }
      const [item = name, needs = []] = op === 'charge' ? [bills[0]] : [name, bills];
      const booking = { kind: op, id: key, item, needs, cover };
      this.#bookings.set(key, { ...booking, order, references: [key, ...tasks] });
      this.note(order, booking);
    });
  }

  /** Reverses what was booked with this idempotency key, or by this task and its descendants. */
  undo(reference: string, call: ProviderCall): Promise<string> {
    return this.#serve(call, () => {
      const ids = [...this.#bookings.values()].flatMap(({ id, references }) =>
        references.includes(reference) ? id : [],
      );
      this.#reverse(ids, { ...call, isHandWritten: false });
    });
  }

  /** A program that can reverse a booking in two places looks first whether the other has. One place relies on its key. */
  #reverse(ids: readonly string[], call: ProviderCall & { readonly isHandWritten: boolean }): void {
    for (const booking of ids.flatMap((id) => this.#bookings.get(id) ?? [])) {
      booking.reverser ??= call.place;
      if (booking.reverser === call.place)
        this.note(call.order, { kind: 'reverse', id: booking.id, isHandWritten: call.isHandWritten });
    }
  }

  /** The effect comes first, so every interruption leaves it in doubt. */
  async #serve({ order, place, key, script = 1, ms = 0, signal }: ProviderCall, apply: () => void): Promise<string> {
    const digit = Number(String(script)[this.reach(order, place) - 1] ?? 1);
    const scripted = REPLIES[digit as keyof typeof REPLIES] ?? 'ok';
    const isKnown = this.#keys.has(key);
    const reply = isKnown && scripted === 'declined' ? 'ok' : scripted;
    this.#clock.trace(
      '$$',
      `order ${order}: ${place} calls with the ${isKnown ? 'known' : 'new'} key ${key}: ${reply}`,
    );
    if (reply !== 'declined' && !isKnown) {
      this.#keys.add(key);
      apply();
    }
    if (reply === 'timeout' || ms > 0) await sleep(reply === 'timeout' ? HANG_MS : ms, { signal });
    if (reply !== 'ok') throw new SimulationError('handler_failed', `${place}: ${reply}`);
    return key;
  }
}
