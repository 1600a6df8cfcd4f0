import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { describe, expect, test } from '@jest/globals';
import { handler, RetryAfter, type RunContext, type Schema } from '@reeve/sdk';
import { atTestEnd } from '@reeve/testkit';
import { z } from 'zod';
import { type RunHandlerOptions, runHandler, startReeve } from '../src/testing.ts';

type Failure = (context: RunContext) => unknown;

const fail = () => Promise.reject(new Error('try again'));

/** Uses the first schema once, and the second from then on. */
function changeSchema(first: Schema, later: Schema): Schema {
  const schemas = [first];
  const validate = (input: unknown) => (schemas.pop() ?? later)['~standard'].validate(input);
  return { '~standard': { version: 1, vendor: 'test', validate } };
}

/** Returns the payload of the attempt that fails, and of its retry. */
async function listPayloads(
  payload: Schema,
  input: unknown,
  { failure = fail, ...options }: RunHandlerOptions & { readonly failure?: Failure } = {},
): Promise<unknown[]> {
  const seen: unknown[] = [];
  const run = async (value: unknown, context: RunContext) => {
    if (seen.push(value) === 1) await failure(context);
  };
  const ended = await runHandler(handler({ payload, run }), input, { retries: 1, ...options });
  expect(ended).toMatchObject({ outcome: 'succeeded' });
  return seen;
}

describe('the retry of a plain handler', () => {
  test('gets the generated defaults of the first attempt', async () => {
    const item = z.object({ id: z.string().default(() => randomUUID()) });
    const [first, second] = await listPayloads(z.object({ items: z.array(item) }), { items: [{}, {}] });
    expect(first).toEqual({ items: Array(2).fill({ id: expect.any(String) }) });
    expect(second).toEqual(first);
  });

  test.each<[string, Failure]>([
    ['an error', fail],
    ['a deferral', () => Promise.reject(new RetryAfter(1))],
    ['a timeout', ({ signal }) => once(signal, 'abort')],
  ])('is not failed by its schema after %s', async (_, failure) => {
    const schema = changeSchema(z.object({ at: z.coerce.date() }), z.never());
    const at = new Date(5_000);
    expect(await listPayloads(schema, { at }, { failure, timeoutMs: 200 })).toEqual([{ at }, { at }]);
  });

  test('gets the fields that a deployment has added or converted', async () => {
    const id = z.string().default(() => randomUUID());
    const later = z.object({ id, count: z.coerce.number(), region: z.string().default('eu') });
    const [first, second] = await listPayloads(changeSchema(z.object({ id, count: z.string() }), later), {
      count: '3',
    });
    expect(second).toEqual({ ...(first as object), count: 3, region: 'eu' });
  });

  test('still refuses a payload that no attempt has validated', async () => {
    const subject = handler({ payload: z.number(), run: () => {} });
    const ended = await runHandler(subject, 'text' as never, {
      retries: 1,
      middleware: [({ attempt }, next) => (attempt === 1 ? fail() : next())],
    });
    expect(ended).toMatchObject({ attempts: 2, error: { code: 'payload_invalid' } });
  });

  test('gets its payload and its checkpoint from the coordinator', async () => {
    const seen: unknown[][] = [];
    const resume = handler({
      payload: z.object({ id: z.string().default(() => randomUUID()) }),
      run: async ({ id }, { attempt, saved, save }) => {
        seen.push([id, saved]);
        if (attempt === 2) await save('page 2');
        if (attempt < 3) await fail();
      },
    });
    const { reeve, stop } = await startReeve({ handlers: { resume } });
    atTestEnd(stop);
    await (await reeve.submit('resume', {}, { retries: 2, backoff: 1 })).result();
    expect(seen).toEqual([undefined, undefined, 'page 2'].map((saved) => [seen[0]?.[0], saved]));
  });
});

test('save() rejects after a timeout, and keeps the checkpoint from before', async () => {
  let refusal: unknown;
  const run = async (_: null, { signal, save }: RunContext) => {
    void save('whole');
    await once(signal, 'abort');
    refusal = await save('partial').catch((error: unknown) => error);
  };
  expect(await runHandler(run, null, { timeoutMs: 20 })).toMatchObject({ saved: 'whole' });
  expect(refusal).toMatchObject({ code: 'aborted' });
});
