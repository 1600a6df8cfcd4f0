import { runInThisContext } from 'node:vm';
import { describe, expect, jest, test } from '@jest/globals';
import { CallHistory } from '../src/durable/call-history.ts';
import { PARSED_CHARACTERS_MAX } from '../src/durable/code-lookup/catch-blocks.ts';
import { type CallPlace, enterHandler } from '../src/durable/code-lookup/index.ts';
import { rememberScript } from '../src/durable/code-lookup/script-texts.ts';

type Case = readonly [body: string, expected: readonly CallPlace[]];
type Run = (step: () => Promise<unknown>, fail: () => Promise<unknown>) => Promise<unknown>;

/** Compiles handlers into one script that has no file. */
function compile(cases: readonly Case[], padding = ''): readonly { body: string; expected: Case[1]; run: Run }[] {
  const handlers = cases.map(([body]) => `{\n  async run(step, fail) {\r\n${body}\n  },\n}`);
  const compiled: { run: Run }[] = new Function(`${padding}return [${handlers.join(',\n')}];`)();
  return cases.map(([body, expected], at) => ({ body, expected, ...(compiled[at] as { run: Run }) }));
}

/** Returns the place of each call of `step()`. */
async function listPlaces(run: Run): Promise<readonly CallPlace[]> {
  const history = new CallHistory();
  const places: CallPlace[] = [];
  const step = () => {
    places.push(history.findPlace(history.begin({ step: 'any' })));
    return new Promise(setImmediate);
  };
  const fail = () => Promise.reject(new Error('no'));
  await enterHandler(() => run(step, fail)).catch(() => {});
  return places;
}

const TWO_STEPS = 'const both = async () => { await step(); await step(); };';
const QUEUE = 'const queue = (job) => new Promise((resolve) => setImmediate(() => resolve(job())));';

const IN_ANY_SCRIPT: readonly Case[] = [
  ['try { await step(); await fail(); } catch (error) { await step(); throw error; }', ['plain', 'clean-up']],
  ['try { await fail(); } catch (error) { if (!error) throw error; await step(); } await step();', ['catch', 'plain']],
  [`${TWO_STEPS} await both(); try {} finally { await both(); }`, ['plain', 'plain', 'clean-up', 'clean-up']],
  ['await fail().catch(async (error) => { await step(); return Promise.reject(error); });', ['clean-up']],
  ['return step().then(() => step(), () => 1).finally(() => step());', ['plain', 'plain', 'clean-up']],
  ['await fail().then(() => fail().then(() => 1),\n async function () { await 0; await step(); },\n);', ['catch']],
  [`${QUEUE} await queue(async () => { try {} finally { await step(); } });`, ['clean-up']],
  ['// } catch (error) {\nconst text = [`finally {`, /catch {/]; await 0; await step();', ['plain']],
];

const QUEUED = `${QUEUE} await queue(() => step()); try {} finally { await queue(() => step()); }`;

const IN_SMALL_SCRIPTS: readonly Case[] = [
  [QUEUED, ['plain', 'clean-up']],
  [
    'const close = async () => { await step(); await step(); }; return fail().finally(close);',
    ['clean-up', 'clean-up'],
  ],
  [`${TWO_STEPS} await both(); await fail().catch(() => both());`, ['plain', 'plain', 'catch', 'unknown']],
  ['const next = () => step(); try {} finally { next(); }', ['unknown']],
  ['try {} finally { await new Promise((resolve) => setImmediate(() => resolve(step()))); }', ['clean-up']],
];

const UNREAD = [1, 2].flatMap((n) => compile([['try {} finally { await step(); }', ['clean-up']]], `// ${n}\n`));

test('findPlace() opens the inspector once for all scripts, and not for one that a compiler has reported', async () => {
  const load = jest.spyOn(process, 'getBuiltinModule');
  const text = '(async (step) => { try {} finally { await step(); } })';
  rememberScript('compiled.ts', text);
  expect(await listPlaces(runInThisContext(text, { filename: 'compiled.ts' }))).toEqual(['clean-up']);
  expect(load).not.toHaveBeenCalled();
  for (const { run, expected } of UNREAD) expect(await listPlaces(run)).toEqual(expected);
  expect(load.mock.calls).toEqual([['node:inspector']]);
  load.mockRestore();
});

describe.each([
  ['a small script', compile([...IN_ANY_SCRIPT, ...IN_SMALL_SCRIPTS])],
  [
    'a bundle',
    compile([...IN_ANY_SCRIPT, [QUEUED, ['unknown', 'unknown']]], `/* ${'é'.repeat(PARSED_CHARACTERS_MAX)} */\n`),
  ],
])('findPlace() in %s', (_, cases) => {
  test.each(cases)('places the calls of: $body', async ({ run, expected }) => {
    expect(await listPlaces(run)).toEqual(expected);
  });
});
