import { expect, test } from '@jest/globals';
import { previewWork } from '../src/api/tasks/payload-preview.ts';

test.each([
  ['mail', { to: 'ada', cc: ['bob'] }, 'to: "ada", cc: ["bob"]'],
  ['mail', [1, 2], '[1,2]'],
  ['mail', 0, '0'],
  ['mail', null, ''],
  ['workflow:nightly', { workflow: { steps: {} }, input: { day: 3 } }, 'day: 3'],
  ['workflow:nightly', { workflow: { steps: {} } }, ''],
  ['workflow:plain', { day: 3 }, 'day: 3'],
  ['mail', '😀'.repeat(500), `"${'😀'.repeat(79)}…`],
  ['mail', `x${'😀'.repeat(500)}`, `"x${'😀'.repeat(78)}…`],
])('previewWork() summarizes payload %# of %s', (handler, payload, preview) => {
  expect(previewWork({ work: { kind: 'handler', handler, payload } })).toBe(preview);
});

test('previewWork() shows a command line without its environment', () => {
  expect(previewWork({ work: { kind: 'command', argv: ['echo', 'hi'], env: { TOKEN: 'secret' } } })).toBe('echo hi');
  expect(previewWork({ work: { kind: 'command', argv: ['sh'], shell: 'ls | wc' } })).toBe('ls | wc');
});
