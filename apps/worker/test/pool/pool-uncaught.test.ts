import { writeFileSync } from 'node:fs';
import { describe, expect, test } from '@jest/globals';
import { eventually } from '@reeve/testkit';
import { PoolHarness } from './pool-harness.ts';

const PARSE_ERROR = { code: 'handler_failed', message: expect.stringContaining('JSON') };

async function start(processes: 'own' | 'shared'): Promise<PoolHarness> {
  const harness = new PoolHarness({ modules: ['connection.mjs'], processes, slots: processes === 'own' ? 1 : 4 });
  await harness.pool.start();
  return harness;
}

describe('a throw in the callback of a connection that another task opened', () => {
  test.each([
    ['own', 'plain', 'repeatable'],
    ['own', 'async', 'once'],
    ['shared', 'plain', 'repeatable'],
  ] as const)(
    'fails the throwing task after the opener has finished (%s, %s, %s)',
    async (processes, style, repeat) => {
      const harness = await start(processes);
      expect(await harness.result(harness.handle('query', { text: '1' }))).toBe(1);
      expect(await harness.error(harness.handle('query', { text: '{', style }, { repeat }))).toMatchObject(PARSE_ERROR);
      expect(harness.events('attempt_restarted')).toEqual([]);
      expect(await harness.result(harness.handle('query', { text: '2' }))).toBe(2);
    },
  );

  test.each(['plain', 'async'])('fails the throwing task and spares the running opener (%s)', async (style) => {
    const harness = await start('shared');
    const [log, until] = [harness.file('log'), harness.file('until')];
    const opener = harness.handle('query', { text: '1', log, until });
    await eventually(() => harness.lines('log'), { what: 'the connection is open' });
    expect(await harness.error(harness.handle('query', { text: '{', style }))).toMatchObject(PARSE_ERROR);
    writeFileSync(until, '');
    expect(await harness.result(opener)).toBe(1);
    expect(harness.lines('log')).toEqual(['answered']);
  });

  test('restarts the task alone if its callback is still referenced, and fails it there', async () => {
    const run = async (processes: 'own' | 'shared') => {
      const harness = await start(processes);
      await harness.result(harness.handle('query', { text: '1' }));
      return harness.error(harness.handle('query', { text: '{', style: 'retained' }));
    };
    expect(await Promise.all([run('own'), run('shared')])).toMatchObject([PARSE_ERROR, PARSE_ERROR]);
  });
});
