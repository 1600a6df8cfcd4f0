import { runInThisContext } from 'node:vm';
import { describe, expect, test } from '@jest/globals';
import { durableHandler } from '@reeve/sdk';
import { buildSettledCheck, findCleanUpSteps, RUN_END_ENTRY, toResumedJournal } from '@reeve/tasks/journal';
import { listAllEntries } from '../src/testing/run-durable.ts';
import { type DurableRun, runHandler } from '../src/testing.ts';

type Call = (name: string) => Promise<boolean>;
type Flow = (call: Call) => Promise<unknown>;

const PROVIDERS = ['card', 'invoice'];
const toFalse = () => false;

/** Runs the task once for each list of services that are down, with manual retries in between. */
async function runWithRetries(flow: Flow, outages: string[][], { undoable = '' } = {}) {
  const effects: string[] = [];
  let ended: DurableRun | undefined;
  for (const down of outages) {
    const act = (name: string) => () => {
      if (down.includes(name) || name === 'audit') throw new Error(`${name} is down`);
      effects.push(name);
      if (down.includes(`answer of ${name}`)) throw Object.assign(new Error('the link is down'), { code: 'timed_out' });
      return true;
    };
    const handler = durableHandler({
      run: (_: null, { step }) => flow((name) => step(name, act(name), name === undoable ? { undo: act('undo') } : {})),
    });
    ended = await runHandler(handler, null, ended && { steps: toResumedJournal(listAllEntries(ended.steps)) });
  }
  return { effects, outcome: ended?.outcome };
}

const payments: Record<string, Flow> = {
  'a catch callback': (call) => call('card').catch(() => call('invoice')),
  async 'a catch block that rethrows other errors'(call) {
    try {
      return await call('card');
    } catch (error) {
      if (String(error).includes('down')) return await call('invoice');
      throw error;
    }
  },
  async 'an if statement'(call) {
    if (!(await call('card').catch(toFalse))) await call('invoice');
  },
  'a logical expression': async (call) => (await call('card').catch(toFalse)) || (await call('invoice')),
  async 'the code behind a return'(call) {
    try {
      return await call('card');
    } catch {}
    return await call('invoice');
  },
  async 'a loop that returns'(call) {
    for (const name of PROVIDERS) if (await call(name).catch(toFalse)) return;
    throw new Error('no payment');
  },
  async 'a loop with a flag'(call) {
    let isPaid = false;
    for (const name of PROVIDERS) {
      if (isPaid) continue;
      isPaid = await call(name).catch(toFalse);
    }
    if (!isPaid) throw new Error('no payment');
  },
  async 'an if statement behind another step'(call) {
    const isPaid = await call('card').catch(toFalse);
    await call('audit').catch(toFalse);
    if (!isPaid) await call('invoice');
  },
  async 'a second call of a helper with a loop'(call) {
    const callEach = async (names: string[]) => {
      for (const name of names) await call(name);
      return true;
    };
    if (!(await callEach(['card']).catch(toFalse))) await callEach(['invoice']);
  },
  async 'a second loop'(call) {
    const due: string[] = [];
    await call('card').catch(() => due.push('invoice'));
    await Promise.all(due.map((name) => call(name)));
  },
};

describe.each(Object.entries(payments))('a fallback in %s', (_, pay) => {
  const order: Flow = async (call) => {
    await pay(call);
    await call('ship');
  };

  test('keeps its place if the handler always throws an error of its own', async () => {
    const flow: Flow = async (call) => {
      await order(call);
      throw new Error('no address');
    };
    expect((await runWithRetries(flow, [['card'], [], []])).effects).toEqual(['invoice', 'ship']);
  });

  test('keeps its place if the handler throws an earlier failure afterwards', async () => {
    const flow: Flow = async (call) => {
      const points = await call('points').catch((error: unknown) => error);
      await pay(call);
      if (points !== true) throw points;
    };
    const retried = await runWithRetries(flow, [['points', 'card'], []]);
    expect(retried).toEqual({ outcome: 'succeeded', effects: ['invoice', 'points'] });
  });

  test('keeps its place if it has timed out, although its next try has only failed', async () => {
    const { effects } = await runWithRetries(order, [['card', 'answer of invoice'], ['invoice'], []]);
    expect(effects).toEqual(['invoice', 'invoice', 'ship']);
  });

  test('keeps its place if its undo has failed', async () => {
    const { effects } = await runWithRetries(order, [['card', 'ship', 'undo'], []], { undoable: 'invoice' });
    expect(effects).toEqual(['invoice', 'ship']);
  });

  test('keeps its place if the step that it has replaced was undone', async () => {
    const { effects } = await runWithRetries(order, [['answer of card', 'ship'], ['ship'], []], { undoable: 'card' });
    expect(effects).toEqual(['card', 'invoice', 'undo', 'ship']);
  });

  test('gives way if it was undone', async () => {
    const { effects } = await runWithRetries(order, [['card', 'ship'], []], { undoable: 'invoice' });
    expect(effects).toEqual(['invoice', 'undo', 'card', 'ship']);
  });

  test('gives way if it has only failed', async () => {
    expect((await runWithRetries(order, [PROVIDERS, []])).effects).toEqual(['card', 'ship']);
  });
});

const ITEMS = ['a', 'b', 'c'];

test.each(
  Object.entries<Flow>({
    async 'a sequence'(call) {
      const results = [await call('a').catch(toFalse), await call('b').catch(toFalse)];
      if (results.includes(false)) throw new Error('incomplete');
    },
    async 'a loop with a step for each success'(call) {
      let failed = 0;
      for (const item of ITEMS) {
        if (await call(item).catch(toFalse)) await call(`log ${item}`);
        else failed += 1;
      }
      await call('report');
      if (failed > 0) throw new Error('incomplete');
    },
    async 'the first of two loops'(call) {
      const results = await Promise.allSettled(ITEMS.map((item) => call(item)));
      for (const item of ITEMS) await call(`close ${item}`);
      if (results.some(({ status }) => status === 'rejected')) throw new Error('incomplete');
    },
    async 'pages of items'(call) {
      let failed = 0;
      for (let page = 0; ; page += 1) {
        for (const item of ITEMS.slice(page, page + 1)) await call(item).catch(() => (failed += 1));
        if (page === ITEMS.length) break;
      }
      if (failed === 0) return;
      await call('alert');
      throw new Error('incomplete');
    },
    async 'a pool of workers'(call) {
      const [queue, failed] = [[...ITEMS], new Set()];
      const work = async () => {
        for (let item = queue.shift(); item !== undefined; item = queue.shift())
          await call(item).catch(() => failed.add(item));
      };
      await Promise.all([work(), work()]);
      if (failed.size > 0) {
        await call('alert');
        throw new Error('incomplete');
      }
    },
  }),
)('a retry repeats the failure that the handler has counted in %s', async (_, flow) => {
  const { outcome, effects } = await runWithRetries(flow, [['a'], []]);
  expect([outcome, effects]).toEqual(['succeeded', [...new Set([...effects, 'a'])]]);
});

test.each<[string, (send: (item: string) => Promise<unknown>) => Promise<unknown>]>([
  [
    'in turn',
    async (send) => {
      for (const item of ITEMS) await send(item);
    },
  ],
  ['in a chain', (send) => send('a').then(() => send('b'))],
])('the fallback for one item does not keep the failure of another, if they run %s', async (_, runAll) => {
  const flow: Flow = async (call) => {
    const failed: string[] = [];
    await runAll(async (item) => {
      await call(`card ${item}`).catch(() => call(`invoice ${item}`));
      await call(`ship ${item}`).catch(() => failed.push(item));
    });
    if (failed.length > 0) throw new Error('incomplete');
  };
  const { outcome, effects } = await runWithRetries(flow, [['ship a', 'card b'], []]);
  expect([outcome, effects.includes('card b')]).toEqual(['succeeded', false]);
});

test('a branch that only the payload decides is no alternative', async () => {
  const sent: string[] = [];
  const handler = durableHandler({
    async run(order: { readonly wantsMail: boolean }, { step }) {
      const isSent = await step('ship', () => sent.push('ship') > 1 || Promise.reject(new Error('down'))).catch(
        toFalse,
      );
      if (order.wantsMail) await step('mail', () => sent.push('mail'));
      if (!isSent) throw new Error('incomplete');
    },
  });
  const { steps } = await runHandler(handler, { wantsMail: true });
  await runHandler(handler, { wantsMail: true }, { steps: toResumedJournal(listAllEntries(steps)) });
  expect(sent).toEqual(['ship', 'mail', 'ship']);
});

test('a fallback keeps its place if a queue hides its catch block', async () => {
  const source = '(job) => Promise.resolve().then(() => job())';
  const limit = runInThisContext(source, { filename: 'node_modules/limit.js' });
  const handler = durableHandler({
    async run(_: null, { step }) {
      const pay = (name: string) =>
        new Promise((resolve) =>
          limit(() => resolve(step(name, () => tried.push(name) > 1 || Promise.reject(new Error('down'))))),
        );
      await pay('card').catch(() => pay('invoice'));
      throw new Error('no address');
    },
  });
  const tried: string[] = [];
  const { steps } = await runHandler(handler, null);
  await runHandler(handler, null, { steps: toResumedJournal(listAllEntries(steps)) });
  expect(tried).toEqual(['card', 'invoice']);
});

test('a fallback keeps its place if it shares a catch callback with the failed step', async () => {
  const flow: Flow = async (call) => {
    await PROVIDERS.reduce<Promise<boolean>>((last, name) => last.catch(() => call(name)), Promise.reject());
    throw new Error('no address');
  };
  expect((await runWithRetries(flow, [['card'], []])).effects).toEqual(['invoice']);
});

test('a retry keeps the failed children of an all() that are too many to list', async () => {
  const pay = (item: number) => (item % 1_000 === 0 ? Promise.reject(new Error('declined')) : item);
  const handler = durableHandler({
    async run(_: null, { all, step, submit }) {
      const children = Array.from({ length: 2_001 }, (_, item) => submit('pay', item, { childKey: `card ${item}` }));
      await all(children).catch(() => step('invoice', () => 'sent'));
      await (await submit('pay', 0, { childKey: 'ship' })).result();
    },
  });
  const { steps, children } = await runHandler(handler, null, { children: { pay } });
  const entries = listAllEntries(steps);
  const status = { outcome: 'failed', attempts: 1, finishedAt: 1 } as const;
  const isSettled = buildSettledCheck(entries);
  expect(children.slice(-2).map(({ taskId }) => isSettled(taskId, status))).toEqual([true, false]);
  const isSettledAfterCrash = buildSettledCheck(entries.filter(({ name }) => name !== RUN_END_ENTRY));
  expect(children.slice(0, 1).map(({ taskId }) => isSettledAfterCrash(taskId, status))).toEqual([true]);
}, 60_000);

test('the fallbacks and late submits of a batch that throws an earlier error are no clean-up', async () => {
  const fail = () => Promise.reject(new Error('down'));
  const handler = durableHandler({
    async run(_: null, { step, submit }) {
      const errors: unknown[] = [];
      for (let item = 0; item <= 2_001; item += 1) {
        if (item === 0) await step('ship', fail).catch((error: unknown) => errors.push(error));
        if (item === 1) await step('card', fail).catch(() => step('invoice', () => 'sent'));
        await submit('mail', item, { childKey: `mail ${item}` });
      }
      if (errors.length > 0) throw new AggregateError(errors);
    },
  });
  const { steps, children } = await runHandler(handler, null, { children: { mail: () => {} } });
  expect([children.length, findCleanUpSteps(listAllEntries(steps))]).toEqual([2_002, []]);
}, 60_000);
