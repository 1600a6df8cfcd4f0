import { once } from 'node:events';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { durableHandler, handler, type RunContext } from '@reeve/sdk';
import { describeExactly, storableValue } from '@reeve/testkit/values';
import * as fc from 'fast-check';
import { runHandler, startReeve } from '../../src/testing.ts';

/** A bare chunk of bytes is text, and a bare undefined payload is null. */
type Box = { readonly value: unknown };

const echo = handler({ name: 'echo', run: (box: Box) => box });

const resume = handler({
  name: 'resume',
  defaults: { retries: 1, backoff: 1 },
  run: async (box: Box, { saved, save, submit }) => {
    if (saved !== undefined) return (await submit(echo, saved as Box)).result();
    await save(box);
    throw new RangeError('again');
  },
});

/** The first attempt fails at its end, so the second gets everything from the records. */
const relay = durableHandler({
  name: 'relay',
  defaults: { retries: 1, backoff: 1 },
  run: async (box: Box, { step, waitForSignal, submit, all, stream, publish, attempt }) => {
    const stepped = await step('step', () =>
      stream('out')
        .write(box)
        .then(() => box),
    );
    const signal = await waitForSignal('go');
    const child = await submit(resume, box, { childKey: 'child' });
    const seen = [
      stepped,
      signal?.payload,
      await child.result(),
      (await child.finished()).result,
      ...(await all([child])),
    ];
    publish(box);
    if (attempt === 1) throw new RangeError('again');
    return seen;
  },
});

const SENT = { at: new Date(5), ids: new Set([1n]), byId: new Map([['a', Number.NaN]]), note: undefined };

describe('on a cluster', () => {
  let cluster: Awaited<ReturnType<typeof startReeve>>;
  beforeAll(async () => {
    cluster = await startReeve({ handlers: { echo, resume, relay } });
  });
  afterAll(() => cluster.stop());

  test('a value arrives equal as a payload, result, step, signal, checkpoint, chunk and state', async () => {
    await fc.assert(
      fc.asyncProperty(fc.array(storableValue, { minLength: 5 }), async (value) => {
        const task = await cluster.reeve.submit(relay, { value });
        await task.sendSignal('go', { value });
        const arrived: unknown[] = [...(await task.result()), await task.payload(), (await task.describe()).published];
        for await (const event of task.events()) if ('value' in event) arrived.push(event.value);
        for (const { value, signal } of (await task.steps()).entries)
          arrived.push(...[value ?? signal?.payload ?? []].flat());
        expect(arrived.map(describeExactly)).toEqual(Array(11).fill(describeExactly({ value })));
      }),
      { numRuns: 15 },
    );
  });

  test('a value passes through bulk submits, shards, schedules and reports', async () => {
    const { reeve } = cluster;
    const box = { value: SENT };
    const request = { handler: 'echo', payload: box };
    const tasks = [...(await reeve.submitAll([request])), ...(await reeve.submitAll([request].values()))];
    const shards = await reeve.submit(echo, box, { shards: 1 });
    const { task } = await reeve.schedules.put('yearly', { cron: '0 0 1 1 *', task: request });
    const arrived = [...(await Promise.all(tasks.map((one) => one.result()))), ...(await shards.result())];
    const [listed] = (await reeve.tasks.list({ handler: 'echo' })).tasks.filter(
      ({ taskId }) => taskId === tasks[0]?.taskId,
    );
    arrived.push(
      Reflect.get(task.work, 'payload'),
      Reflect.get(listed?.spec?.work ?? {}, 'payload'),
      listed?.status?.result,
    );
    expect(arrived.map(describeExactly)).toEqual(Array(6).fill(describeExactly(box)));
  });

  test('a workflow keeps the values of its input and definition, and references look into them', async () => {
    const task = await cluster.reeve.workflows.submit(
      'rich',
      {
        version: 3,
        steps: {
          items: { each: { $from: 'input.ids' }, task: { handler: 'echo' } },
          fixed: {
            when: { value: { $from: 'input.at' }, equals: new Date(5) },
            task: {
              handler: 'echo',
              payload: { big: 2n, nan: { $from: 'input.byId.a', default: undefined } },
              timeout: Temporal.Duration.from('PT1M'),
            },
          },
        },
        result: [{ $from: 'input' }, { $from: 'items' }, { $from: 'fixed' }],
      },
      SENT,
    );
    expect(describeExactly(await task.result())).toBe(describeExactly([SENT, [1n], { big: 2n, nan: Number.NaN }]));
  });

  test('a call with a value that cannot be stored is refused with its path', async () => {
    const { reeve } = cluster;
    const bad = { list: [new URL('http://a')] };
    const task = await reeve.submit('nobody');
    const calls = {
      payload: () => reeve.submit('echo', bad),
      'signal.payload': () => task.sendSignal('go', bad),
      'payload.input': () =>
        reeve.workflows.submit('a', { version: 3, steps: { a: { task: { handler: 'echo' } } } }, bad),
      'workflow.steps.a.task.payload': () =>
        reeve.workflows.submit('a', { version: 3, steps: { a: { task: { handler: 'echo', payload: bad } } } }),
    };
    for (const [root, call] of Object.entries(calls))
      await expect(call()).rejects.toThrow(`${root}.list[0] is an instance of URL`);
  });
});

describe('runHandler()', () => {
  test('passes values as a cluster does, also into an undo and a continued run', async () => {
    const undone: unknown[] = [];
    const subject = durableHandler({
      run: async (sent: unknown, { step, sleep, submit, waitForSignal }) => {
        await step('keep', () => sent, { undo: (result) => void undone.push(result) });
        const child = await submit('echo', sent, { childKey: 'a' });
        undone.push(await child.result(), (await waitForSignal('go'))?.payload);
        await sleep('pause', '1d');
        throw new RangeError('undo');
      },
    });
    const options = { children: { echo: (sent: unknown) => sent }, signals: [{ name: 'go', payload: SENT }] };
    const { steps } = await runHandler(subject, SENT, { ...options, stopAfter: '1h' });
    undone.splice(0, Number.POSITIVE_INFINITY, steps[0]?.value);
    await runHandler(subject, SENT, { children: options.children, steps });
    expect(undone.map(describeExactly)).toEqual(Array(8).fill(describeExactly(SENT)));
  });

  test.each([
    ['is in the blob store', { valueBlob: { id: 'a' } }],
    ['is not kept by history', { archived: true }],
    ['is encrypted', { value: { $reeve: 'encrypted', key: 'a', value: 'AAAA' } }],
  ])('refuses a step whose value %s', async (problem, fields) => {
    const step = { name: 'load', kind: 'step', state: 'succeeded', startedAt: 0, ...fields };
    const running = runHandler(durableHandler({ run: () => {} }), null, { steps: [step as never] });
    await expect(running).rejects.toThrow(`step "load" ${problem}`);
  });

  test('the types know that bare bytes arrive as text, and an omitted payload as null', async () => {
    const write = async (_: null, { stream }: RunContext) => {
      await stream<string>('text').write(Buffer.from('a'));
      // @ts-expect-error A reader would get a string.
      await stream<Uint8Array>('bytes').write(Buffer.from('b'));
    };
    expect((await runHandler(write, null)).streams).toEqual({ text: ['a'], bytes: ['b'] });
    const optional = handler({ name: 'optional', run: (limit?: number) => [limit] });
    const nullable = handler({ name: 'nullable', run: (limit: number | null) => [limit] });
    const parent = async (_: null, { submit }: RunContext) => {
      // @ts-expect-error The handler would get null.
      await submit(optional);
      await submit(nullable);
    };
    expect((await runHandler(parent, null)).children).toMatchObject([{ payload: null }, { payload: null }]);
  });

  test.each<[string, (bad: unknown, context: RunContext) => unknown]>([
    ['result', (bad) => bad],
    ['state', (bad, { save }) => save(bad)],
    ['state', (bad, { publish }) => publish(bad)],
    ['chunk', (bad, { stream }) => stream('out').write(bad)],
    ['payload', (bad, { submit }) => submit('child', bad)],
  ])('fails a handler whose %s cannot be stored', async (root, use) => {
    const { error } = await runHandler((_: null, context) => use({ error: new TypeError('a') }, context), null);
    expect(error?.message).toContain(`${root}.error is an instance of TypeError`);
  });

  test('keeps the checkpoint from before a timeout, after which save() rejects', async () => {
    let refusal: unknown;
    const run = async (_: null, { signal, save }: RunContext) => {
      void save(new Set(['whole']));
      await once(signal, 'abort');
      refusal = await save('partial').catch((error: unknown) => error);
    };
    expect(await runHandler(run, null, { timeoutMs: 20 })).toMatchObject({ saved: new Set(['whole']) });
    expect(refusal).toMatchObject({ code: 'aborted' });
  });
});
