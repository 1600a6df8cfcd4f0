import type { Coordination, RequestOptions } from '@reeve/client';
import type { CallOptions } from '@reeve/sdk-core/connection/call';
import { runIn, type Session, type SessionWork } from '@reeve/sdk-core/connection/session-access';
import { toQueue } from '@reeve/sdk-core/events/emitter';
import { type EventDefinition, requireEventName } from '@reeve/sdk-core/events/event';
import { takeOptions } from '@reeve/sdk-core/options/known-options';
import { ReeveError } from '@reeve/sdk-core/reeve-error';
import { invalidArgument, quoteValue } from '@reeve/sdk-core/submit/argument-checks';
import { MembershipReader, type WorkerSummary } from '@reeve/sdk-core/waiting/membership-reader';
import { EventStore } from '@reeve/task-store';
import type { EventSubscription, Layout } from '@reeve/tasks';
import { changeSetting, type SettingOptions } from './limits/change-setting.ts';

/** Lists and removes the stored subscriptions of handlers to events. Workers add them. */
export class Subscriptions {
  readonly #session: Session;

  constructor(session: Session) {
    this.#session = session;
  }

  /** Lists the subscriptions, sorted by event and handler. */
  async list(given?: CallOptions): Promise<readonly EventSubscription[]> {
    const read: SessionWork<readonly EventSubscription[]> = async (client, layout, request) => {
      const workers = await new MembershipReader(client, layout, request).workers();
      return readSubscriptions(client, { layout, workers }, request);
    };
    return runIn(this.#session, read, takeOptions(given, 'subscriptions.list()'));
  }

  /**
   * Removes a subscription, and returns whether it existed. Its tasks stay. Rejects with `subscription_offered` while a
   * connected worker offers it, because that worker would store it again.
   */
  async remove(
    event: string | EventDefinition<unknown, unknown>,
    handler: string,
    given?: SettingOptions,
  ): Promise<boolean> {
    const options = takeOptions(given, 'subscriptions.remove()', ['by']);
    const name = requireEventName(event);
    if (typeof handler !== 'string')
      throw invalidArgument(`Expected the name of a handler; got ${quoteValue(handler)}.`);
    const remove = async (client: Coordination, layout: Layout, request: RequestOptions) => {
      const workers = await new MembershipReader(client, layout, request).workers();
      const offering = workers.find(({ record }) => record?.subscribed?.[handler] === name);
      if (offering === undefined)
        return removeStored(new EventStore(client, layout), { event: name, handler }, request);
      const advice = 'Deploy code in which the handler does not subscribe to the event, or stop its workers.';
      const message = `Worker ${offering.workerId} still subscribes handler ${quoteValue(handler)} to event "${name}".`;
      throw new ReeveError({ code: 'subscription_offered', advice }, message);
    };
    const facts = { object: `handler:${handler}`, about: { event: name }, isChange: Boolean, options };
    return changeSetting(
      this.#session,
      { action: 'subscription.remove', call: 'subscriptions.remove()', ...facts },
      remove,
    );
  }
}

/** @throws ReeveError `invalid_argument` if only the subscription with the two names swapped exists */
async function removeStored(
  store: EventStore,
  { event, handler }: Pick<EventSubscription, 'event' | 'handler'>,
  request: RequestOptions,
): Promise<boolean> {
  if (await store.remove(event, handler, request)) return true;
  const swapped = (await store.list(request)).get(handler)?.subscribers.some((one) => one.handler === event);
  if (swapped !== true) return false;
  throw invalidArgument(`${quoteValue(event)} is a handler, and ${quoteValue(handler)} is its event.`, {
    advice: 'Pass the event first, and then the handler.',
  });
}

export async function readSubscriptions(
  client: Coordination,
  { layout, workers }: { readonly layout: Layout; readonly workers: readonly Pick<WorkerSummary, 'record'>[] },
  request?: RequestOptions,
): Promise<readonly EventSubscription[]> {
  const events = await new EventStore(client, layout).list(request);
  return [...events].flatMap(([event, { subscribers }]) =>
    subscribers.map((subscriber) => {
      const { handler, since, offeredAt } = subscriber;
      const offering = workers.filter(({ record }) => record?.subscribed?.[handler] === event);
      return { event, handler, queue: toQueue(subscriber), since, offeredAt, workers: offering.length };
    }),
  );
}
