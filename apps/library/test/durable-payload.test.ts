import { randomUUID } from 'node:crypto';
import { inspect } from 'node:util';
import { describe, expect, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { type DurableHandlerContext, durableHandler, type Schema } from '@reeve/sdk';
import { atTestEnd } from '@reeve/testkit';
import { z } from 'zod';
import { runWorker } from '../src/index.ts';
import { runHandler, startReeve } from '../src/testing.ts';

type Input = Record<string, unknown>;

/** A schema that refuses the payload where `parse` returns undefined. `nth` counts its calls from 1. */
function schemaOf(parse: (input: Input, nth: number) => unknown): Schema {
  let calls = 0;
  const validate = (input: unknown) => {
    calls += 1;
    const value = parse(input as Input, calls);
    return value === undefined ? { issues: [{ message: 'refused' }] } : { value };
  };
  return { '~standard': { version: 1, vendor: 'test', validate } };
}

/** Returns the payload of each of three passes. */
async function listPayloads(payload: Schema, input: unknown): Promise<unknown[]> {
  const seen: unknown[] = [];
  const run = async (given: unknown, { sleep }: DurableHandlerContext) => {
    seen.push(given);
    await sleep('first', '1d');
    await sleep('second', '1d');
  };
  expect((await runHandler(durableHandler({ payload, run }), input)).outcome).toBe('succeeded');
  expect(seen).toHaveLength(3);
  return seen;
}

class Money {
  readonly cents: number;
  readonly quote: string;

  constructor(cents: number, quote = 'fixed') {
    this.cents = cents;
    this.quote = quote;
  }
}

class Secret {
  readonly id = 7;
  readonly #text = 'hidden';

  reveal(): string {
    return this.#text;
  }
}

describe('every replay sees the first output of the schema', () => {
  const outputs: [string, (input: Input) => unknown][] = [
    ['a generated default', (input) => ({ id: randomUUID(), ...input })],
    ['a change in place', (input) => Object.assign(input, { id: randomUUID() })],
    ['fewer keys in another order', ({ list, at }) => ({ list, at })],
    ['dates and numbers', ({ at }) => [new Date(String(at)), new Date(), 2n ** 70n, Number.NaN, undefined, null]],
    ['collections', ({ list }) => ({ list: new Set(list as []), by: new Map([[new Date(0), { list }]]) })],
    ['other built-in types', () => [new URL('https://example.com/a'), /a/gi, Buffer.from('é'), new Uint8Array([1])]],
    ['a key named __proto__', () => JSON.parse('{"__proto__":{"id":1}}')],
    ['a long list', () => Array.from({ length: 2_000 }, () => ({ id: randomUUID() }))],
  ];
  const input = { at: '2030-01-01T00:00:00Z', extra: true, list: [1, { two: 2 }] };

  test.each(outputs)('with %s', async (_, parse) => {
    const schemas = [schemaOf(parse), schemaOf((given, nth) => (nth === 1 ? parse(given) : undefined))];
    for (const schema of schemas) {
      const [first, ...replays] = await listPayloads(schema, input);
      expect(replays).toEqual([first, first]);
      expect(inspect(replays[1], { depth: 9 })).toBe(inspect(first, { depth: 9 }));
    }
  });

  test('with an instance that has a generated default', async () => {
    const [first, ...replays] = await listPayloads(
      schemaOf(() => new Money(5, randomUUID())),
      input,
    );
    expect(replays).toStrictEqual([first, first]);
  });

  test('beside values that only the schema can build', async () => {
    const client = { send: () => 'sent' };
    const parse = () => ({ id: randomUUID(), send: client.send, secret: new Secret() });
    const [first, , last] = (await listPayloads(schemaOf(parse), {})) as ReturnType<typeof parse>[];
    expect([last?.id, last?.send(), last?.secret.reveal()]).toEqual([first?.id, 'sent', 'hidden']);
  });
});

test('a task whose journal has no payload continues, although the schema refuses it', async () => {
  const run = async (given: unknown, { step, sleep }: DurableHandlerContext) => {
    await step('reserve', () => 1);
    await sleep('pause', '1d');
    return given;
  };
  const { steps } = await runHandler(durableHandler({ run }), { id: 1 }, { stopAfter: '1h' });
  const strict = durableHandler({ payload: schemaOf(() => undefined), run });
  expect(await runHandler(strict, { id: 1 }, { steps: [...steps] })).toMatchObject({ result: { id: 1 } });
});

test('a deployment or a retry changes no payload, and a fresh retry validates it again', async () => {
  const { reeve, connect, stop } = await startReeve();
  atTestEnd(stop);
  const begun = [deferred(), deferred()];
  const seen: unknown[] = [];
  const run = async (given: unknown, { waitForSignal }: DurableHandlerContext) => {
    begun[(given as { at: number }).at]?.resolve();
    await waitForSignal('go');
    seen.push(given);
    throw new RangeError('again');
  };
  const serve = (typed: Schema, untyped: Schema | undefined) => {
    const handlers = {
      typed: durableHandler({ payload: typed, run }),
      untyped: durableHandler({ ...(untyped && { payload: untyped }), run }),
    };
    return runWorker({ connect, handlers, signals: [] });
  };
  const old = await serve(
    schemaOf((input, nth) => (input.at === 0 ? { ...input, nth } : undefined)),
    undefined,
  );
  const tasks = [await reeve.submit('typed', { at: 0 }), await reeve.submit('untyped', { at: 1 })];
  await Promise.all(begun.map(({ promise }) => promise));
  const invalid = await reeve.submit('typed', {});
  await invalid.finished();
  await old.drain();
  const next = await serve(
    schemaOf(() => undefined),
    schemaOf(() => ({ changed: true })),
  );
  for (const task of tasks) {
    await task.sendSignal('go');
    await task.finished();
    await task.retry();
    await task.finished();
  }
  expect(seen).toEqual([{ at: 0, nth: 1 }, { at: 0, nth: 1 }, { at: 1 }, { at: 1 }]);
  await Promise.all([tasks[0]?.retry({ fresh: true }), invalid.retry()]);
  for (const task of [tasks[0], invalid]) expect((await task?.finished())?.error?.code).toBe('payload_invalid');
  await next.drain();
});

test('a task without a recorded payload keeps its defaults and conversions if a check refuses it by now', async () => {
  const payload = z.object({
    at: z.coerce.date().refine((at) => at.getTime() > 5),
    ref: z.string().default('none'),
    cents: z.number().transform((amount) => amount * 100),
    added: z.string(),
  });
  const { steps } = await runHandler(durableHandler({ run: (_: null, { step }) => step('begin', () => 1) }), null);
  const run = ({ at, ...rest }: z.output<typeof payload>, { step }: DurableHandlerContext) =>
    step('begin', () => 1).then(() => ({ ...rest, at: at.getTime() }));
  const ended = await runHandler(durableHandler({ payload, run }), { at: 1, cents: 5 } as never, { steps: [...steps] });
  expect(ended.result).toEqual({ at: 1, ref: 'none', cents: 500 });
});
