import { describe, expect, test } from '@jest/globals';
import { durableHandler } from '@reeve/sdk';
import { toResumedJournal } from '@reeve/tasks/journal';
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
      if (down.includes(name)) throw new Error(`${name} is down`);
      effects.push(name);
      if (down.includes(`answer of ${name}`)) throw Object.assign(new Error('no answer'), { code: 'timed_out' });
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
