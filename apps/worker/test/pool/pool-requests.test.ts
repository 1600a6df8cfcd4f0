import { describe, expect, test } from '@jest/globals';
import type { AttemptRequests, AttemptSpec, OutputPiece, SaveAnswer } from '@reeve/execution';
import { eventually } from '@reeve/testkit';
import { AMPLE_GRACE_MS, PoolHarness } from './pool-harness.ts';

/** Records the requests of each attempt. */
class Requests implements AttemptRequests {
  readonly stream = () => {};
  readonly flush = async () => undefined;
  readonly journal = async () => ({ kind: 'taken' }) as const;
  answer: SaveAnswer = 'saved';
  readonly states: [AttemptSpec, unknown][] = [];
  readonly updates: [AttemptSpec, { readonly fraction: number; readonly note: string }][] = [];

  async save(spec: AttemptSpec, state: unknown): Promise<SaveAnswer> {
    this.states.push([spec, state]);
    return this.answer;
  }

  async child(): Promise<never> {
    throw new Error('nobody has a child here');
  }

  readonly pieces: [AttemptSpec, readonly OutputPiece[]][] = [];

  output(spec: AttemptSpec, pieces: readonly OutputPiece[]): void {
    this.pieces.push([spec, pieces]);
  }

  /** The attempt's output, with a marker wherever the stream changes. */
  writtenBy(spec: AttemptSpec): string {
    const own = this.pieces.filter(([owner]) => owner === spec).flatMap(([, pieces]) => pieces);
    return own.map(({ stream, text }, i) => (own[i - 1]?.stream === stream ? text : `<${stream}>${text}`)).join('');
  }

  progress(spec: AttemptSpec, { fraction, note }: { readonly fraction: number; readonly note: string }): void {
    this.updates.push([spec, { fraction, note }]);
  }

  statesOf(spec: AttemptSpec): readonly unknown[] {
    return this.states.filter(([owner]) => owner === spec).map(([, state]) => state);
  }

  progressOf(spec: AttemptSpec) {
    return this.updates.filter(([owner]) => owner === spec).map(([, progress]) => progress);
  }
}

describe.each(['own', 'shared'] as const)('the context of a handler in %s processes', (processes) => {
  const requests = new Requests();
  const options = { slots: 2, modules: ['saving.mjs'], graceMs: AMPLE_GRACE_MS, processes, requests };
  const harness = new PoolHarness(options);

  test('starts', async () => {
    expect(await harness.pool.start()).toContain('work');
  });

  test('save() writes states in order, and saved holds the earlier checkpoint', async () => {
    const spec = harness.handle('work', { states: [1, { page: 2 }] }, { checkpoint: { state: { page: 9 } } });
    expect(await harness.result(spec)).toEqual({ saved: { page: 9 } });
    expect(requests.statesOf(spec)).toEqual([1, { page: 2 }]);
  });

  test('save() coalesces concurrent calls into the last state, and resolves all', async () => {
    const spec = harness.handle('hurry', { count: 1_000 });
    expect(await harness.result(spec)).toBeUndefined();
    expect(requests.statesOf(spec)).toEqual([0, 999]);
  });

  test('save() does not have to be awaited', async () => {
    expect(await harness.result(harness.handle('forget'))).toBe('done');
  });

  test('save() rejects a state that is too large', async () => {
    const message = 'The state is 33554434 bytes as JSON; the limit is 33554432';
    expect(await harness.error(harness.handle('large'))).toMatchObject({ message });
  });

  test('save() rejects when the attempt no longer owns the task', async () => {
    requests.answer = 'taken';
    const error = await harness.error(harness.handle('work', { states: [1] }));
    requests.answer = 'saved';
    expect(error).toMatchObject({ message: expect.stringMatching(/no longer owns the task/) });
  });

  test('save() stores nothing once a drain has aborted the attempt', async () => {
    const spec = harness.handle('leave');
    await eventually(() => requests.progressOf(spec).length > 0, { what: 'the attempt starts' });
    harness.pool.abort(spec, 'draining');
    await harness.end(spec);
    expect(requests.statesOf(spec)).toEqual([]);
  });

  test('progress() is throttled, and the last update arrives', async () => {
    const spec = harness.handle('advance', { count: 10_000 });
    await harness.end(spec);
    const updates = requests.progressOf(spec);
    expect(updates.at(-1)).toEqual({ fraction: 1, note: 'page 10000 of 10000' });
    expect(updates.length).toBeLessThan(10);
  });

  test('output of all streams is attributed to its own attempt', async () => {
    const specs = ['ada', 'bob'].map((name) => harness.handle('speak', { name }));
    for (const spec of specs) await harness.end(spec);
    const written = specs.map((spec) => requests.writtenBy(spec));
    expect(written).toEqual(
      ['ada', 'bob'].map((name) => `<stdout>${name} 1\n<stderr>${name} 2\n<log>${name} { n: 3 }\n<stdout>${name} 4`),
    );
  });

  test('unbounded output is limited, and its end is kept', async () => {
    const spec = harness.handle('babble', { mebibytes: 30 });
    await harness.end(spec);
    const written = requests.writtenBy(spec);
    expect(written.length).toBeLessThan(16 * 1024 * 1024);
    expect(written.endsWith('the end\n')).toBe(true);
  });

  test('progress() tolerates invalid values', async () => {
    const spec = harness.handle('odd');
    expect(await harness.end(spec)).toMatchObject({ kind: 'succeeded' });
    expect(requests.progressOf(spec)[0]).toEqual({ fraction: 0, note: '' });
  });
});
