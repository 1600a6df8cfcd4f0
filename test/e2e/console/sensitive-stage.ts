import type { Right } from '@reeve/console/rights';
import { runWorker } from '@reeve/library/worker';
import { durableHandler, handler } from '@reeve/sdk';
import { atTestEnd } from '@reeve/testkit';
import { ROUTES } from '../../../apps/console/src/api/routes/index.ts';
import type { TestConsole } from '../console-stage.ts';

/** Every sensitive value of these tests contains it. It has no digits, which the causes of failures would remove. */
export const SECRET = 'xyzzyplugh';

export interface Order {
  readonly order: string;
  readonly card: { readonly number: string };
  readonly users: readonly { readonly email: string }[];
  readonly fails?: boolean;
  readonly filler?: string;
}

export function toOrder(order: string, more: Partial<Order> = {}): Order {
  return { card: { number: `card-${SECRET}` }, users: [{ email: `${SECRET}@mail` }], order, ...more };
}

export const charge = handler({
  name: 'charge',
  sensitive: ['card', 'users.email'],
  run: (order: Order, { log, progress }) => {
    log('charging', order);
    progress(0.5, order.card.number);
    if (order.fails) throw new Error(`declined ${order.card.number}`, { cause: new Error(order.users[0]?.email) });
    return order;
  },
});

const review = durableHandler({
  name: 'review',
  sensitive: ['card', 'iban'],
  run: async ({ card }: Pick<Order, 'card'>, { step, stream, publish, waitForSignal }) => {
    publish({ card, stage: 'open' });
    const flaky = async ({ attempt }: { readonly attempt: number }) => {
      if (attempt === 1) throw Object.assign(new Error(`no ${card.number}`), { body: { echo: card.number } });
      // No path reaches these, as with the answer and the tool calls of a model.
      await stream('notes').write(`Charging ${card.number}`);
      return { input: JSON.stringify({ card }) };
    };
    await step('quote', flaky, { retries: 1, backoff: 1 });
    const answer = await waitForSignal<{ readonly iban: string }>('pay');
    throw new Error(`bad ${answer?.payload.iban}`);
  },
});

const plain = handler({ name: 'plain', run: (payload: unknown) => payload });

export async function startWorker(connect: string, handlers: object = { charge, review, plain }) {
  const worker = await runWorker({ connect, handlers: handlers as never, signals: [], onError: () => {} });
  atTestEnd(() => worker.stop());
  return worker;
}

export async function createKey(web: TestConsole, name: string, may: readonly Right[]) {
  const { key } = await web.ask<{ readonly key: string }>('/tokens', { name, may });
  const call = async (path: string, body?: unknown) => {
    const headers = {
      authorization: `Bearer ${key}`,
      ...(body !== undefined && { 'content-type': 'application/json' }),
    };
    const sent = body === undefined ? { headers } : { method: 'POST', headers, body: JSON.stringify(body) };
    return web.send(`/api/v1${path}`, sent);
  };
  return { key, call, read: async (path: string, body?: unknown) => JSON.parse((await call(path, body)).body) };
}

/** The queries that make a route show more. */
const QUERIES: Readonly<Record<string, readonly string[]>> = {
  getTask: ['waitMs=1'],
  getTaskValue: ['of=payload', 'step=quote', 'step=pay'],
  getTaskLogs: ['from=-20', 'from=30'],
  listTasks: ['id={id}'],
  previewTasks: ['id={id}'],
  countTasks: ['by=cause'],
  listFailures: ['archived'],
  findTask: ['handler=charge&unique=found'],
};

/** Lists requests to every GET route, for every task. A route that is added later is included. */
export function listGetRequests(taskIds: readonly string[], name: string): readonly string[] {
  const paths = ROUTES.filter(({ method }) => method === 'GET').flatMap(({ path, operationId, query }) => {
    const queries = ['', ...(QUERIES[operationId] ?? [])];
    const all = 'masked' in query.shape ? queries.flatMap((one) => [one, `${one}&masked=true`]) : queries;
    return all.map((one) => `${path}?${one}`);
  });
  const requests = paths.flatMap((path) =>
    taskIds.map((id) => path.replaceAll('{id}', id).replaceAll(/\{\w+\}/g, name)),
  );
  return [...new Set(requests)];
}

/** Returns the requests whose responses contain the secret, with the text around it. */
export async function findLeaks(
  call: (path: string) => Promise<{ readonly body: string; readonly status: number }>,
  requests: readonly string[],
): Promise<readonly string[]> {
  const leaks: string[] = [];
  for (const path of requests) {
    const { body, status } = await call(path);
    const at = body.indexOf(SECRET);
    if (at >= 0 || status === 500) leaks.push(`${path}: ${status} ${body.slice(Math.max(0, at - 100), at + 20)}`);
  }
  return leaks;
}
