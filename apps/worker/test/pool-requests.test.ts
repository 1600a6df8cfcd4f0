import { describe, expect, test } from '@jest/globals';
import type { AttemptRequests, AttemptSpec, OutputPiece, SaveAnswer } from '@reeve/execution';
import { eventually } from '@reeve/testkit';
import { AMPLE_GRACE_MS, PoolHarness } from './pool-harness.ts';

/** What was asked for by each execution, and the answer to whoever saves. */
class Requests implements AttemptRequests {
  answer: SaveAnswer = 'saved';
  readonly states: [AttemptSpec, unknown][] = [];
  readonly told: [AttemptSpec, { readonly fraction: number; readonly note: string }][] = [];

  async save(execution: AttemptSpec, state: unknown): Promise<SaveAnswer> {
    this.states.push([execution, state]);
    return this.answer;
  }

  async child(): Promise<never> {
    throw new Error('nobody has a child here');
  }

  readonly pieces: [AttemptSpec, readonly OutputPiece[]][] = [];

  output(execution: AttemptSpec, pieces: readonly OutputPiece[]): void {
    this.pieces.push([execution, pieces]);
  }

  /** All that it has written, with the streams where these change. */
  writtenBy(execution: AttemptSpec): string {
    const own = this.pieces.filter(([owner]) => owner === execution).flatMap(([, pieces]) => pieces);
    return own.map(({ stream, text }, i) => (own[i - 1]?.stream === stream ? text : `<${stream}>${text}`)).join('');
  }

  progress(execution: AttemptSpec, { fraction, note }: { readonly fraction: number; readonly note: string }): void {
    this.told.push([execution, { fraction, note }]);
  }

  statesOf(execution: AttemptSpec): readonly unknown[] {
    return this.states.filter(([owner]) => owner === execution).map(([, state]) => state);
  }

  toldBy(execution: AttemptSpec) {
    return this.told.filter(([owner]) => owner === execution).map(([, progress]) => progress);
  }
}

describe.each(['own', 'shared'] as const)('a handler in a process of kind "%s"', (processes) => {
  const requests = new Requests();
  const options = { slots: 2, modules: ['saving.mjs'], graceMs: AMPLE_GRACE_MS, processes, requests };
  const harness = new PoolHarness(options);

  test('starts', async () => {
    expect(await harness.pool.start()).toContain('work');
  });

  test('saves states in their order, and finds what was saved before', async () => {
    const execution = harness.handle('work', { states: [1, { page: 2 }] }, { checkpoint: { state: { page: 9 } } });
    expect(await harness.result(execution)).toEqual({ saved: { page: 9 } });
    expect(requests.statesOf(execution)).toEqual([1, { page: 2 }]);
  });

  test('of many states saved at once, the last is written, and everybody learns it', async () => {
    const execution = harness.handle('hurry', { count: 1_000 });
    expect(await harness.result(execution)).toBeUndefined();
    expect(requests.statesOf(execution)).toEqual([0, 999]);
  });

  test('need not wait for it', async () => {
    expect(await harness.result(harness.handle('forget'))).toBe('done');
  });

  test('is told what cannot be saved, and why', async () => {
    const message = 'the state has 65538 bytes of JSON; 65536 are allowed';
    expect(await harness.error(harness.handle('large'))).toMatchObject({ message });
  });

  test('is told when the task is no longer its own', async () => {
    requests.answer = 'taken';
    const error = await harness.error(harness.handle('work', { states: [1] }));
    requests.answer = 'saved';
    expect(error).toMatchObject({ message: expect.stringMatching(/no longer with this attempt/) });
  });

  test('can save what it has done when its worker leaves', async () => {
    const execution = harness.handle('leave');
    await eventually(() => requests.toldBy(execution).length > 0, { what: 'it has begun' });
    harness.pool.abort(execution, 'draining');
    await harness.end(execution);
    expect(requests.statesOf(execution)).toEqual(['what was done']);
  });

  test('says how far it is as often as it likes: the worker hears the first and the last', async () => {
    const execution = harness.handle('advance', { count: 10_000 });
    await harness.end(execution);
    const told = requests.toldBy(execution);
    expect(told.at(-1)).toEqual({ fraction: 1, note: 'page 10000 of 10000' });
    expect(told.length).toBeLessThan(10);
  });

  test('is heard, by whichever way it writes, and apart from its neighbours', async () => {
    const executions = ['ada', 'bob'].map((name) => harness.handle('speak', { name }));
    for (const execution of executions) await harness.end(execution);
    const written = executions.map((execution) => requests.writtenBy(execution));
    expect(written).toEqual(
      ['ada', 'bob'].map((name) => `<stdout>${name} 1\n<stderr>${name} 2\n<log>${name} { n: 3 }\n<stdout>${name} 4`),
    );
  });

  test('that writes without end costs a bounded part of it', async () => {
    const execution = harness.handle('babble', { mebibytes: 30 });
    await harness.end(execution);
    const written = requests.writtenBy(execution);
    expect(written.length).toBeLessThan(16 * 1024 * 1024);
    expect(written.endsWith('the end\n')).toBe(true);
  });

  test('does not fail for a number that is no fraction', async () => {
    const execution = harness.handle('odd');
    expect(await harness.end(execution)).toMatchObject({ kind: 'succeeded' });
    expect(requests.toldBy(execution)[0]).toEqual({ fraction: 0, note: '' });
  });
});
