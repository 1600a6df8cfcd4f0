import { describe, expect, test } from '@jest/globals';
import { CallHistory } from '../src/durable/call-history.ts';
import { type CallPlace, enterHandler } from '../src/durable/call-place.ts';
import { PARSED_CHARACTERS_MAX } from '../src/durable/catch-blocks.ts';

/** Runs `body` as a handler in a script that has no file. Returns the place of each call of `step()`. */
async function listPlaces(body: string, padding = ''): Promise<readonly CallPlace[]> {
  const history = new CallHistory();
  const places: CallPlace[] = [];
  const step = () => {
    places.push(history.findPlace(history.begin({ step: 'any' })));
    return new Promise(setImmediate);
  };
  const fail = () => Promise.reject(new Error('no'));
  const { run } = new Function(`${padding}return {\n  async run(step, fail) {\r\n${body}\n  },\n};`)();
  await enterHandler(() => run(step, fail)).catch(() => {});
  return places;
}

const TWO_STEPS = 'const both = async () => { await step(); await step(); };';
const QUEUE = 'const queue = (job) => new Promise((resolve) => setImmediate(() => resolve(job())));';

describe.each([
  ['a small script', ''],
  ['a bundle', `/* ${'é'.repeat(PARSED_CHARACTERS_MAX)} */\n`],
])('findPlace() in %s', (_, padding) => {
  test.each<[string, CallPlace[]]>([
    ['try { await step(); await fail(); } catch (error) { await step(); throw error; }', ['plain', 'clean-up']],
    [
      'try { await fail(); } catch (error) { if (!error) throw error; await step(); } await step();',
      ['catch', 'plain'],
    ],
    [`${TWO_STEPS} await both(); try {} finally { await both(); }`, ['plain', 'plain', 'clean-up', 'clean-up']],
    ['await fail().catch(async (error) => { await step(); return Promise.reject(error); });', ['clean-up']],
    ['return step().then(() => step(), () => 1).finally(() => step());', ['plain', 'plain', 'clean-up']],
    ['await fail().then(() => fail().then(() => 1),\n async function () { await 0; await step(); },\n);', ['catch']],
    [`${QUEUE} await queue(() => step());`, ['plain']],
    [`${QUEUE} try { await fail(); } catch (error) { await queue(() => step()); throw error; }`, ['clean-up']],
    ['// } catch (error) {\nconst text = [`finally {`, /catch {/]; await 0; await step();', ['plain']],
  ])('places the calls of: %s', async (body, expected) => {
    expect(await listPlaces(body, padding)).toEqual(expected);
  });
});

test.each<[string, CallPlace[]]>([
  [`${TWO_STEPS} return fail().finally(both);`, ['clean-up', 'clean-up']],
  [`${TWO_STEPS} await both(); await fail().catch(() => both());`, ['plain', 'plain', 'catch', 'unknown']],
  ['const next = () => step(); try {} finally { next(); }', ['unknown']],
  ['try {} finally { await new Promise((resolve) => setImmediate(() => resolve(step()))); }', ['clean-up']],
])('findPlace() places the calls of: %s', async (body, expected) => {
  expect(await listPlaces(body)).toEqual(expected);
});
