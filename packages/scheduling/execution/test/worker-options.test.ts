import { resolve } from 'node:path';
import { expect, test } from '@jest/globals';
import { completeOptions, type WorkerOptions } from '../src/worker/worker-options.ts';
import { withReleaseVariable } from '../src/worker/worker-release.ts';

const CONNECT = '127.0.0.1:2181';

test('completeOptions() fills in defaults and resolves module paths', () => {
  const settings = completeOptions({ connect: CONNECT, handlers: ['handlers.ts', '/srv/more.mjs'] });
  expect(settings).toMatchObject({
    slots: 4,
    queues: ['default'],
    commands: 'refused',
    handlers: [resolve('handlers.ts'), '/srv/more.mjs'],
  });
});

test('completeOptions() makes the release a label', () => {
  const { labels } = completeOptions({ connect: CONNECT, commands: 'allowed', release: 'v2', labels: { zone: 'a' } });
  expect(labels).toEqual({ zone: 'a', release: 'v2' });
});

test('withReleaseVariable() yields to the option and to the label', () => {
  const env = { REEVE_RELEASE: 'v1' };
  expect(withReleaseVariable({}, env)).toEqual({ release: 'v1' });
  expect(withReleaseVariable({}, { REEVE_RELEASE: '' })).toEqual({});
  expect(withReleaseVariable({ release: 'v2' }, env)).toEqual({ release: 'v2' });
  expect(withReleaseVariable({ labels: { release: 'v3' } }, env)).toEqual({ labels: { release: 'v3' } });
});

test.each<[keyof WorkerOptions, Partial<WorkerOptions>]>([
  ['slots', { slots: 0 }],
  ['slots', { slots: 1.5 }],
  ['graceMs', { graceMs: Number.NaN }],
  ['memoryMaxMb', { memoryMaxMb: -1 }],
  ['name', { name: 'a/b' }],
  ['name', { name: '' }],
  ['fleet', { fleet: 'north south' }],
  ['release', { release: '' }],
  ['release', { release: 'v1\n' }],
  ['release', { release: 'v1', labels: { release: 'v2' } }],
  ['queues', { queues: [] }],
  ['queues', { queues: ['default', 'no spaces'] }],
  ['handlers', { handlers: [] }],
])('completeOptions() rejects an invalid %s: %j', (option, options) => {
  const refused = expect.objectContaining({
    code: 'worker_options_invalid',
    facts: expect.objectContaining({ option }),
  });
  expect(() => completeOptions({ connect: CONNECT, handlers: ['h.mjs'], ...options })).toThrow(refused);
});

test('completeOptions() refuses a label with a stray blank, except in a fleet', () => {
  const options = { connect: CONNECT, commands: 'allowed', labels: { zone: 'a ' } } as const;
  expect(() => completeOptions(options)).toThrow('with a blank');
  expect(completeOptions({ ...options, fleet: 'images' }).labels).toEqual({ zone: 'a ' });
});
