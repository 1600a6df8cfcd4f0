import { randomUUID } from 'node:crypto';
import { describe, expect, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { type DurableHandlerContext, durableHandler, handler, type Schema } from '@reeve/sdk';
import { atTestEnd } from '@reeve/testkit';
import { z } from 'zod';
import { runWorker } from '../src/index.ts';
import { listAllEntries } from '../src/testing/run-durable.ts';
import { runHandler, startReeve } from '../src/testing.ts';

type Input = Record<string, unknown>;

/** A schema that refuses the payload where `parse` returns undefined. */
function schemaOf(parse: (input: Input) => unknown): Schema {
  const validate = (input: unknown) => {
    const value = parse(input as Input);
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

describe('a payload schema', () => {
  test('gives each replay its conversions and defaults, and none of them is recorded', async () => {
    const parse = ({ box }: Input) => ({ ssn: Buffer.from(String(box), 'hex').toString(), link: new URL('http://a') });
    const seen = await listPayloads(schemaOf(parse), { box: '736563726574' });
    expect(seen).toEqual(Array(3).fill({ ssn: 'secret', link: new URL('http://a') }));
    const subject = durableHandler({ payload: schemaOf(parse), run: () => {} });
    const { steps } = await runHandler(subject, { box: '736563726574' });
    expect(JSON.stringify(listAllEntries(steps))).not.toContain('secret');
  });

  test.each<[string, Schema]>([
    ['a random id', z.object({ made: z.string().default(() => randomUUID()) })],
    ['the time', z.object({ made: z.coerce.date().default(() => new Date()) })],
    ['an id in place', schemaOf((input) => Object.assign(input, { made: input.made ?? randomUUID() }))],
  ])('that generates %s is refused, unless the task has no retries', async (_, payload) => {
    const plain = handler({ payload, run: () => {} });
    const durable = durableHandler({ payload, run: () => {} });
    expect(await runHandler(durable, { made: '2030-01-01' })).toMatchObject({ outcome: 'succeeded' });
    const error = { code: 'payload_invalid', message: expect.stringContaining('another payload.made each time') };
    expect(await runHandler(durable, {})).toMatchObject({ error });
    expect(await runHandler(plain, {}, { retries: 1 })).toMatchObject({ error, attempts: 1 });
    expect(await runHandler(plain, {})).toMatchObject({ outcome: 'succeeded' });
  });

  test('that is optional accepts an omitted payload', async () => {
    const report = handler({ name: 'report', payload: z.number().optional(), run: (given) => typeof given });
    const { reeve, stop } = await startReeve({ handlers: { report } });
    atTestEnd(stop);
    const tasks = [await reeve.submit(report), await reeve.submit('report')];
    expect(await Promise.all(tasks.map((task) => task.result()))).toEqual(['undefined', 'undefined']);
    const required = handler({ name: 'required', payload: z.object({}), run: () => {} });
    // @ts-expect-error The payload is required.
    await expect(reeve.submit(required)).rejects.toMatchObject({ code: 'invalid_task' });
  });
});

test('the schema of a result or of a workflow input may remove fields, but not add or change one', async () => {
  const run = () => ({ at: new Date(0), ids: new Set([1n]), hash: 'abc' });
  const strips = z.object({ at: z.coerce.date(), ids: z.set(z.bigint()) });
  const decodes = z.object({ hash: z.string().toUpperCase() });
  expect((await runHandler(handler({ result: strips, run }), null)).result).toEqual({
    at: new Date(0),
    ids: new Set([1n]),
  });
  const { error } = await runHandler(handler({ result: decodes, run }), null);
  expect(error).toMatchObject({ code: 'result_invalid', message: expect.stringContaining('changes result.hash') });
  const { reeve, stop } = await startReeve({ handlers: { echo: (payload: unknown) => payload } });
  atTestEnd(stop);
  const flow = { version: 3, steps: { echo: { task: { handler: 'echo', payload: { $from: 'input' } } } } } as const;
  const task = await reeve.workflows.submit('flow', { ...flow, input: strips, result: { $from: 'echo' } }, run());
  expect(await task.result()).toEqual({ at: new Date(0), ids: new Set([1n]) });
  await expect(reeve.workflows.submit('flow', { ...flow, input: decodes }, run())).rejects.toThrow(
    'changes input.hash',
  );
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

test('a schema that a deployment has tightened or added fails no task that has begun, and a fresh retry validates it again', async () => {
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
    schemaOf((input) => (input.at === 0 ? input : undefined)),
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
  expect(seen).toEqual([{ at: 0 }, { at: 0 }, { at: 1 }, { at: 1 }]);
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
