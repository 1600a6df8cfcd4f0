/* The subscriptions of events (ADR 114). */
import type { TaskId } from './task-id.ts';

/** An emit creates all its tasks in one transaction. */
export const SUBSCRIBERS_MAX = 50;
/** The events of a namespace are listed in one read. */
export const EVENTS_MAX = 1_000;
/** How often the workers that offer a subscription record that. */
const OFFER_RENEWAL_MS = 3_600_000;
/** A subscription that no worker has offered for this long is a problem. */
const ABANDONED_AFTER_MS = 24 * OFFER_RENEWAL_MS;

/** What a worker declares for a handler with the option `on`. */
export interface SubscriptionOffer {
  readonly handler: string;
  /** The defaults of the handler that decide when and where its tasks start, as task options. */
  readonly options: Readonly<Record<string, unknown>>;
  readonly sensitive: readonly string[];
}

export interface Subscriber extends SubscriptionOffer {
  /** The worker whose offer this is. */
  readonly workerId: string;
  /** When it was first offered. Both times are on the clock of a worker. */
  readonly since: number;
  readonly offeredAt: number;
}

/** Stored in the znode `events/<name>`, which stays after its last subscriber is removed. */
export interface EventRecord {
  /** The name of the znode's only child. It is replaced whenever an emit would create other tasks. */
  readonly revision: string;
  /** Sorted by handler. */
  readonly subscribers: readonly Subscriber[];
}

/** The task that an emit has created for one subscriber. */
export interface EmittedTask {
  readonly handler: string;
  readonly taskId: TaskId;
}

/** A stored subscription of a handler to an event. */
export interface EventSubscription {
  readonly event: string;
  readonly handler: string;
  /** The queue of its tasks. */
  readonly queue: string;
  /** When a worker first offered it, in epoch milliseconds. */
  readonly since: number;
  /** When a worker last offered it. It may lag by an hour. */
  readonly offeredAt: number;
  /** The number of connected workers that offer it. */
  readonly workers: number;
}

export interface SubscriptionProblem {
  readonly code: 'subscription_abandoned';
  readonly message: string;
  readonly advice: string;
}

interface OfferingWorker {
  readonly workerId: string;
  readonly now: number;
  /** Whether the worker has just loaded its handlers. Its options then replace those of other workers. */
  readonly isNew: boolean;
  /** The workers that are known to be gone. */
  readonly gone: ReadonlySet<string>;
}

/**
 * Returns the subscribers after a worker's offers, and the same array if nothing has to be written. The options of a worker that is
 * gone are replaced too, so that an old worker's restart during a deployment does not decide for good.
 */
export function applyOffers(
  stored: readonly Subscriber[],
  offers: readonly SubscriptionOffer[],
  { workerId, now, isNew, gone }: OfferingWorker,
): readonly Subscriber[] {
  const changed = offers.flatMap((offer) => {
    const known = stored.find(({ handler }) => handler === offer.handler);
    if (known === undefined || (!isSameOffer(known, offer) && (isNew || gone.has(known.workerId))))
      return { ...offer, workerId, since: known?.since ?? now, offeredAt: now };
    return now - known.offeredAt < OFFER_RENEWAL_MS ? [] : { ...known, offeredAt: now };
  });
  if (changed.length === 0) return stored;
  const others = stored.filter(({ handler }) => !changed.some((one) => one.handler === handler));
  return [...others, ...changed].sort((a, b) => (a.handler < b.handler ? -1 : 1));
}

export function isSameOffer(a: SubscriptionOffer, b: SubscriptionOffer | undefined): boolean {
  const toText = (offer: SubscriptionOffer) => JSON.stringify([offer.handler, offer.options, offer.sensitive]);
  return b !== undefined && toText(a) === toText(b);
}

export function isAbandonedSubscription({ workers, offeredAt }: EventSubscription, now: number): boolean {
  return workers === 0 && now - offeredAt > ABANDONED_AFTER_MS;
}

export function describeAbandoned({ event, handler, offeredAt }: EventSubscription): SubscriptionProblem {
  const since = new Date(offeredAt).toISOString().slice(0, 10);
  return {
    code: 'subscription_abandoned',
    message: `No worker has subscribed handler ${handler} to event ${event} since ${since}, but each emit creates a task for it`,
    advice: `Start its worker, or run "reeve events unsubscribe ${event} ${handler}".`,
  };
}
