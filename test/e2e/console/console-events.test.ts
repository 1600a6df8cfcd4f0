import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { connect } from '@reeve/client';
import { runWorker } from '@reeve/library';
import { startReeve, type TestReeve } from '@reeve/library/testing';
import { newTaskId } from '@reeve/sdk';
import { atTestEnd, eventually } from '@reeve/testkit';
import { browserPath, startBrowser } from '../browser.ts';
import { startConsole, type TestConsole } from '../console-stage.ts';

jest.setTimeout(60_000);

const handlers = { add: ({ a, b }: { readonly a: number; readonly b: number }) => a + b };

let reeve: TestReeve;
let it: TestConsole;

beforeAll(async () => {
  reeve = await startReeve({ handlers });
  atTestEnd(reeve.stop);
  it = await startConsole(reeve.connect);
}, 90_000);

interface Told {
  readonly event: string;
  readonly data: Readonly<Record<string, unknown>>;
}

interface Listening {
  readonly status: number;
  readonly told: readonly Told[];
  readonly end: () => void;
}

/** Subscribes until the test ends. The returned list grows as events arrive. */
async function listen(query: string, key = it.key): Promise<Listening> {
  const gone = new AbortController();
  atTestEnd(() => gone.abort());
  const headers = { authorization: `Bearer ${key}` };
  const url = `http://127.0.0.1:${it.port}/api/v1/events${query}`;
  const { status, body } = await fetch(url, { headers, signal: gone.signal });
  const told: Told[] = [];
  const read = async () => {
    let text = '';
    for await (const part of body ?? []) {
      text += Buffer.from(part).toString();
      const events = text.split('\n\n');
      text = events.pop() ?? '';
      for (const event of events) {
        const [, name = '', data = '{}'] = /^event: (.*)\ndata: (.*)$/.exec(event) ?? [];
        told.push({ event: name, data: JSON.parse(data) });
      }
    }
  };
  read().catch(() => {});
  return { status, told, end: () => gone.abort() };
}

test('the event stream reports the state changes of a task', async () => {
  const id = newTaskId();
  const { told } = await listen(`?task=${id}`);
  await it.ask(`/tasks/${id}`, { handler: 'add', payload: { a: 2, b: 2 } }, 'PUT');
  const kinds = () => told.filter(({ event }) => event === 'task').map(({ data }) => data.kind);
  await eventually(() => kinds().includes('finished') && told.some(({ event }) => event === 'overview'), {
    what: 'the finish and overview events arrive',
  });
  expect(told[0]?.event).toBe('armed');
  expect(kinds()).toEqual(['waiting', 'assigned', 'finished']);
});

describe('worker events', () => {
  let told: readonly Told[];
  const count = (name: string) => told.filter(({ event }) => event === name).length;
  const kinds = () => told.filter(({ event }) => event === 'worker').map(({ data }) => data.kind);

  beforeAll(async () => {
    ({ told } = await listen('?about=workers'));
    await eventually(() => count('armed') === 2, { what: 'the workers are followed' });
  });

  test('report joining and leaving workers, only to their subscribers', async () => {
    const others = await listen('');
    const worker = await runWorker({ connect: reeve.connect, handlers, queues: ['rare'], signals: [], drainMs: 1 });
    atTestEnd(() => worker.stop());
    await eventually(() => kinds().includes('joined'), { what: "the worker's join event arrives" });
    const record = { queues: ['rare'], handlers: ['add'] };
    expect(told.find(({ event }) => event === 'worker')?.data).toMatchObject({ kind: 'joined', record });
    await worker.stop();
    await eventually(() => kinds().includes('left'), { what: "the worker's leave event arrives" });
    await eventually(() => others.told.some(({ event }) => event === 'overview'), {
      what: 'the other subscribers receive the overview',
    });
    expect(new Set(told.map(({ event }) => event))).toEqual(new Set(['armed', 'worker']));
    expect(others.told.filter(({ event }) => event === 'worker')).toEqual([]);
  });

  test('are replaced by an "armed" event above the rate limit', async () => {
    const client = await connect({ servers: reeve.connect });
    atTestEnd(() => client.close());
    const before = { armed: count('armed'), worker: count('worker') };
    const paths = Array.from({ length: 500 }, (_, at) => `/reeve/workers/no-worker-${at}`);
    await client.multi(paths.map((path) => ({ op: 'create', path, data: Buffer.from('?') })));
    await eventually(() => count('armed') > before.armed, { what: 'the stream requests a full reload' });
    const more = count('worker') - before.worker;
    expect([more >= 90, more < 500]).toEqual([true, true]);
    const last = told.findLast(({ event }) => event === 'worker');
    expect(last?.data).toMatchObject({ kind: 'joined', problem: expect.any(String) });
    await client.multi(paths.map((path) => ({ op: 'delete', path })));
  });
});

test('the event stream rejects an unknown topic', async () => {
  expect(await it.ask('/events?about=tasks')).toMatchObject({
    status: 400,
    detail: expect.stringContaining('overview, workers'),
  });
});

describe('when an API key has reached its limit of event streams', () => {
  const ends: (() => void)[] = [];

  beforeAll(async () => {
    for (let at = 0; at < 20; at += 1) ends.push((await listen('')).end);
  });

  test('it gets 429, and other keys still connect', async () => {
    const headers = { authorization: `Bearer ${it.key}` };
    const refused = await it.send('/api/v1/events', { headers });
    expect([refused.status, refused.headers['retry-after']]).toEqual([429, '1']);
    expect(JSON.parse(refused.body)).toMatchObject({ code: 'too_many_requests' });
    const { told, end } = await listen('', it.readOnlyKey);
    await eventually(() => told.length > 0, { what: 'a stream with another API key receives an event' });
    end();
  });

  const tested = browserPath === undefined ? test.skip : test;

  tested('its pages go on without one', async () => {
    const page = await (await startBrowser()).newPage();
    await page.goto(it.link);
    await page.locator('.live-status.live').waitFor();
    await it.ask('/tasks', { handler: 'nobody', queue: 'crowded' });
    await page.getByText('crowded').first().waitFor();
  });

  test('closing a stream frees a slot', async () => {
    ends[0]?.();
    await eventually(async () => (await listen('')).status === 200, { what: 'the stream is accepted' });
  });
});
