import { CodedError, codeOf, ignoreCodes } from '@reeve/base';
import { v7 } from '@reeve/base/uuid';
import type { Coordination, RequestOptions, TransactionPart } from '@reeve/client';
import {
  applyOffers,
  EVENTS_MAX,
  type EventRecord,
  encodeRecord,
  isSameOffer,
  type Layout,
  SUBSCRIBERS_MAX,
  type Subscriber,
  type SubscriptionOffer,
} from '@reeve/tasks';
import { writeOne } from '../multi-write.ts';
import { readAll, requireReadable, selectExisting } from '../reads/read-records.ts';

/** A conflict means that another write has succeeded, and the workers of one release make the same change. */
const TRIES_MAX = 2 * SUBSCRIBERS_MAX;

/** A subscription cannot be stored. Its worker must not start as if it were. */
class SubscriptionError extends CodedError<{ readonly code: 'subscription_refused' }> {}

/** The offers of a worker, by event. */
export type EventOffers = ReadonlyMap<string, readonly SubscriptionOffer[]>;

export interface StoredEvent extends EventRecord {
  readonly version: number;
}

type Change = (subscribers: readonly Subscriber[]) => readonly Subscriber[] | Promise<readonly Subscriber[]>;

/** The subscribers of each event. */
export class EventStore {
  readonly #client: Coordination;
  readonly #layout: Layout;

  constructor(client: Coordination, layout: Layout) {
    this.#client = client;
    this.#layout = layout;
  }

  /** Returns undefined for an event that has never had a subscriber. Sees every write that was acknowledged before the call. */
  async read(name: string, options?: RequestOptions): Promise<StoredEvent | undefined> {
    const [, [found]] = await Promise.all([this.#client.sync(this.#layout.root, options), this.#read([name], options)]);
    return found;
  }

  /** Returns all events, sorted by name. */
  async list(options?: RequestOptions): Promise<ReadonlyMap<string, StoredEvent>> {
    const listed = await this.#client.getChildren(this.#layout.events, options).catch(ignoreCodes('no_node'));
    const names = listed?.toSorted() ?? [];
    const found = await this.#read(names, options);
    return new Map(found.flatMap((event, at) => (event === undefined ? [] : [[names[at] as string, event] as const])));
  }

  /** The operation that refuses a transaction once the event has other subscribers. Unlike a version, no restore reuses a revision. */
  toCheck(name: string, { revision }: EventRecord): TransactionPart {
    return { op: 'check', path: this.#toRevisionPath(name, revision), version: 0 };
  }

  /** Stores a worker's subscriptions, or renews them. Idempotent. @throws SubscriptionError */
  async offer(offers: EventOffers, worker: { readonly workerId: string; readonly isNew: boolean }): Promise<void> {
    const offerOne = (name: string, own: readonly SubscriptionOffer[]) =>
      this.#change(name, async (stored) => {
        const others = stored.filter((one) =>
          own.some((offer) => offer.handler === one.handler && !isSameOffer(one, offer)),
        );
        const workerIds = new Set(others.map(({ workerId }) => workerId));
        const gone = workerIds.difference(
          await selectExisting(this.#client, { items: [...workerIds], toPath: this.#layout.worker }),
        );
        const next = applyOffers(stored, own, { ...worker, gone, now: Date.now() });
        if (next.length <= SUBSCRIBERS_MAX) return next;
        throw refuse(name, `it would have more than ${SUBSCRIBERS_MAX} subscribers. See "reeve events list".`);
      }).catch((error: unknown) => {
        throw codeOf(error) === 'no_auth' ? refuse(name, 'permission denied. Run "reeve access apply".') : error;
      });
    await Promise.all([...offers].map(([name, own]) => offerOne(name, own)));
  }

  /** Returns whether this call has removed the subscription. */
  remove(name: string, handler: string, options?: RequestOptions): Promise<boolean> {
    const isOther = (one: Subscriber) => one.handler !== handler;
    return this.#change(name, (stored) => (stored.every(isOther) ? stored : stored.filter(isOther)), options);
  }

  async #change(name: string, change: Change, options?: RequestOptions): Promise<boolean> {
    for (let tries = 0; tries < TRIES_MAX; tries += 1) {
      const stored = await this.read(name, options);
      const before = stored?.subscribers ?? [];
      const subscribers = await change(before);
      if (subscribers === before) return false;
      if (stored === undefined) await this.#requireRoom(name, options);
      if ((await writeOne(this.#client, this.#toParts(name, stored, subscribers), options)) === undefined) return true;
    }
    throw refuse(name, 'other processes keep changing its subscribers.');
  }

  #toParts(name: string, stored: StoredEvent | undefined, subscribers: readonly Subscriber[]): TransactionPart[] {
    const path = this.#layout.event(name);
    const isSame =
      stored?.subscribers.length === subscribers.length &&
      subscribers.every((one, at) => isSameOffer(one, stored.subscribers[at]));
    const revision = isSame ? stored.revision : v7();
    const data = encodeRecord('event', { revision, subscribers });
    const created = { op: 'create', path: this.#toRevisionPath(name, revision), data: null } as const;
    if (stored === undefined) return [{ op: 'create', path, data }, created];
    const written = { op: 'setData', path, data, version: stored.version } as const;
    return isSame ? [written] : [written, { op: 'delete', path: this.#toRevisionPath(name, stored.revision) }, created];
  }

  async #requireRoom(name: string, options?: RequestOptions): Promise<void> {
    const folder = await this.#client.exists(this.#layout.events, options);
    if (folder === undefined)
      await this.#client.create(this.#layout.events, null, options).catch(ignoreCodes('node_exists'));
    else if (folder.numChildren >= EVENTS_MAX)
      throw refuse(
        name,
        `the namespace has ${EVENTS_MAX} events. Put what varies into the payload, not into the name.`,
      );
  }

  async #read(names: readonly string[], options?: RequestOptions): Promise<readonly (StoredEvent | undefined)[]> {
    return (await readAll(this.#client, names.map(this.#layout.event), options)).map((result) => {
      const found = requireReadable('event', result);
      return found && { ...found.value, version: found.version };
    });
  }

  #toRevisionPath(name: string, revision: string): string {
    return `${this.#layout.event(name)}/${revision}`;
  }
}

function refuse(name: string, reason: string): SubscriptionError {
  return new SubscriptionError({ code: 'subscription_refused' }, `Cannot store a subscription to "${name}": ${reason}`);
}
