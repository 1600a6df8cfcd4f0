import { sleep } from '@reeve/base/timers';
import { newTaskId } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/changing';
import { durableHandler, event, handler } from '@reeve/sdk-core/handlers';
import { eventRow } from '@reeve/sdk-core/outbox';
import { EventStore } from '@reeve/task-store';
import { actionsOn } from '../action.ts';
import type { Client } from '../workloads/client.ts';

const story = actionsOn<Client, Promise<unknown>>();

/** No other event has this mark. */
interface Marked {
  readonly mark: string;
}

const happened = event<Marked>({ name: 'happened' });

/** The subscribers that come and go. The first one stays, so that every emit shows in the commits. */
const CHANGING = ['heard-second', 'heard-third'];

export const EVENT_HANDLERS = {
  ...Object.fromEntries(['heard-first', ...CHANGING].map((name) => [name, handler({ on: happened, run: () => name })])),
  announce: handler({
    defaults: { retries: 9, backoff: 20 },
    run: async (marked: Marked, { emit, attempt }) => {
      await emit(happened, marked);
      if (attempt === 1) throw new RangeError('The first attempt fails after its emit.');
    },
  }),
  'announce-durably': durableHandler({
    defaults: { retries: 9, backoff: 20 },
    run: async (marked: Marked, context) => {
      await context.emit(happened, marked);
      await context.sleep('pause', 50);
    },
  }),
};

/** Each resolves to whether the event must have been emitted. */
const WAYS: readonly ((client: Client, mark: string) => Promise<unknown>)[] = [
  ({ reeve }, mark) => reeve.emit(happened, { mark }),
  async ({ reeve }, mark) => {
    const emit = () => reeve.emit(happened, { mark }, { id: mark });
    await Promise.all([emit(), emit()]);
    await sleep(300);
    return emit();
  },
  ...['announce', 'announce-durably'].map((name) => async ({ reeve }: Client, mark: string) => {
    const { outcome } = await (await reeve.submit(name, { mark })).finished();
    return outcome === 'succeeded';
  }),
  async ({ recorder }, mark) => {
    const draft = await eventRow(happened, { mark });
    const row = recorder.outbox.insert({ ...draft, kind: 'emit', serialKey: undefined, transaction: {} });
    recorder.outbox.commit([row]);
    while (!row.isDeleted && row.state !== 'invalid') await sleep(200);
    return true;
  },
];

async function awaitSubscribers({ reeve }: Client): Promise<void> {
  while ((await reeve.subscriptions.list()).length === 0) await sleep(200);
}

export const emitStory = story({ way: [...WAYS.keys()], count: [1, 1, 3] }, async (client, { way, count }) => {
  await awaitSubscribers(client);
  const emit = async (mark: string) => (await WAYS[way]?.(client, mark)) && client.recorder.emitted.push(mark);
  await Promise.all(Array.from({ length: count }, () => emit(newTaskId())));
});

/** Removes a subscription for a while, as a deployment and its rollback would. */
export const resubscribeStory = story({ which: [0, 1], awayMs: [5, 100, 600] }, async (client, { which, awayMs }) => {
  const { connection, layout } = getSession(client.reeve);
  const offer = { handler: CHANGING[which] as string, options: {}, sensitive: [] };
  await awaitSubscribers(client);
  await connection.run((session) => new EventStore(session, layout).remove(happened.name, offer.handler));
  await sleep(awayMs);
  const offers = new Map([[happened.name, [offer]]]);
  await connection.run((session) => new EventStore(session, layout).offer(offers, { workerId: 'gone', isNew: true }));
});
