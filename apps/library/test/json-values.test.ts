import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { durableHandler, handler, type Schema } from '@reeve/sdk';
import { describeEmptied } from '@reeve/sdk/in-handler';
import { atTestEnd } from '@reeve/testkit';
import { runHandler, startReeve } from '../src/testing.ts';

afterEach(() => void jest.restoreAllMocks());

function recordWarnings(): readonly string[] {
  const warnings: string[] = [];
  jest.spyOn(process, 'emitWarning').mockImplementation((message) => void warnings.push(String(message)));
  return warnings;
}

function schema<T>(isValid: (value: T) => boolean, path?: readonly string[]): Schema<T> {
  const validate = (value: unknown) =>
    isValid(value as T) ? { value: value as T } : { issues: [{ message: 'wrong', path }] };
  return { '~standard': { version: 1, vendor: 'test', validate } };
}

class Answer {
  readonly parts = ['hello'];
  get text(): string {
    return this.parts.join();
  }
}

class Counter {
  #count = 0;
  next(): number {
    return ++this.#count;
  }
}

describe('describeEmptied()', () => {
  test.each<[string, unknown]>([
    ['Map', new (class extends Map {})()],
    ['Set', new Set([1])],
    ['Error', Object.assign(new TypeError('lost'), { code: 'kept' })],
    ['File', new File(['a'], 'a.txt')],
    ['Headers', new Headers()],
    ['Uint8Array', new Uint8Array(1)],
    ['Promise', Promise.resolve()],
    ['Answer', new Answer()],
    ['Reply', new (class Reply extends Answer {})()],
    ['Counter', new Counter()],
    ['Generator', (function* () {})()],
  ])('names the path of a %s', (type, value) => {
    const described = describeEmptied({ ok: {}, list: [1, { 'a b': value }] }, 'payload');
    expect(described).toContain(`payload.list[1]["a b"] is an instance of ${type},`);
  });

  test('accepts what JSON keeps, and ends in a value that contains itself', () => {
    const kept = [
      new Date(),
      new URL('http://a'),
      Buffer.from('a'),
      new (class Money {
        cents = 1;
        format() {}
      })(),
      new (class Empty {})(),
      Object.assign(new Answer(), { toJSON: () => 'hello' }),
      Object.create(null),
    ];
    const cycle: Record<string, unknown> = { kept };
    Object.assign(cycle, { left: cycle, right: cycle });
    expect(describeEmptied(cycle, 'payload')).toBeUndefined();
  });
});

test('each kind of value causes one warning per handler, and the task still runs', async () => {
  const warnings = recordWarnings();
  const lossy = handler({
    name: 'lossy',
    run: async (_: unknown, { save, submit }) => {
      await save({ seen: new Set() });
      await submit('child', [new Error('a')]);
      return { byId: new Map() };
    },
  });
  const { reeve, stop } = await startReeve({ handlers: { lossy, child: () => {} } });
  atTestEnd(stop);
  for (const key of ['tags', 'other'])
    expect(await (await reeve.submit(lossy, { [key]: new Set() })).result()).toEqual({ byId: {} });
  await (await reeve.submit('nobody')).sendSignal('approve', { votes: new Map() });
  await reeve.submit('nobody', new Map(), { shards: 2 });
  await reeve.workflows.submit('flow', { steps: { a: { task: { handler: 'child' } } } }, { ids: new Set() });
  expect(warnings.map((warning) => /of (.*) is an instance/.exec(warning)?.[1])).toEqual([
    'handler "lossy": payload.tags',
    'handler "lossy": state.seen',
    'handler "child": payload[0]',
    'handler "lossy": result.byId',
    'signal "approve": payload.votes',
    'handler "nobody": payload',
    'handler "workflow:flow": payload.input.ids',
  ]);
});

test('the getters that a step result loses cause one warning per handler, and the task still runs', async () => {
  const warnings = recordWarnings();
  const agent = durableHandler({
    name: 'agent',
    async run(_: null, { step }) {
      await step('plain', () => ({ list: [{ at: new Date() }] }));
      await step('first', () => ({ answer: new Answer() }));
      return step('second', () => new Answer());
    },
  });
  const { result, log } = await runHandler(agent, null);
  expect(result).toEqual({ parts: ['hello'] });
  expect(warnings).toEqual([expect.stringMatching(/step\("first"\)\.answer .* Answer, .*"text".*plain object/)]);
  expect(JSON.stringify(log)).toContain('Data is lost in the step result');
});

describe('a payload schema', () => {
  test('that refuses the JSON form of a Date gets an explanation, and no other does', async () => {
    const explain = async (isValid: (value: { at: unknown }) => boolean) => {
      const remind = handler({ payload: schema(isValid, ['at']), run: () => {} });
      return (await runHandler(remind, { at: new Date(0) })).error?.message;
    };
    expect(await explain(({ at }) => at instanceof Date)).toContain('z.coerce.date()');
    expect(await explain(() => false)).toBe('Invalid payload: at: wrong');
  });

  test('that is optional accepts an omitted payload', async () => {
    const payload = schema<{ days: number } | undefined>((value) => value !== null);
    const report = handler({ name: 'report', payload, run: (given) => given?.days ?? typeof given });
    const { reeve, stop } = await startReeve({ handlers: { report } });
    atTestEnd(stop);
    const tasks = [await reeve.submit(report), await reeve.submit('report')];
    expect(await Promise.all(tasks.map((task) => task.result()))).toEqual(['undefined', 'undefined']);
    expect((await runHandler(report)).result).toBe('undefined');
    const required = handler({ name: 'required', payload: schema<object>(Boolean), run: () => {} });
    // @ts-expect-error The payload is required.
    await expect(reeve.submit(required)).rejects.toMatchObject({ code: 'invalid_task' });
  });
});
