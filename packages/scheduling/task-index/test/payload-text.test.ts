import { expect, test } from '@jest/globals';
import { SPEC_DEFAULTS, type Work } from '@reeve/tasks';
import { PAYLOAD_TEXT_MAX, payloadSearchText } from '../src/search/payload-text.ts';

const handler = (payload: unknown): Work => ({ kind: 'handler', handler: 'resize', payload });
const textOf = (work: Work) => payloadSearchText({ ...SPEC_DEFAULTS, work });

test.each<[Work, string]>([
  [
    handler({ file: 'Büro/A.png', sizes: [1, 2.5], to: { Name: 'Ada', old: false } }),
    'file büro/a.png sizes 1 2.5 to name ada old false',
  ],
  [handler('plain "text"'), 'plain "text"'],
  [handler({ $reeve: 'Map', value: [['id', { $reeve: 'bigint', value: '12' }]] }), 'id 12'],
  [handler(null), ''],
  [handler([]), ''],
  [{ kind: 'command', argv: ['convert', 'A.png'], env: { TOKEN: 'secret' } }, 'convert a.png'],
  [{ kind: 'command', argv: ['/tmp'], shell: 'ls "$0" | wc' }, 'ls "$0" | wc /tmp'],
])('the search text of %j is "%s"', (work, text) => {
  expect(textOf(work)).toBe(text);
});

test('only the start of a payload is searchable', () => {
  const long = Array.from({ length: 10_000 }, () => 'word');
  for (const payload of [long, long.join(' '), { [long.join(' ')]: long }]) {
    const text = textOf(handler(payload));
    expect(text.length).toBeLessThanOrEqual(PAYLOAD_TEXT_MAX);
    expect(text.length).toBeGreaterThan(PAYLOAD_TEXT_MAX - 5);
  }
});
