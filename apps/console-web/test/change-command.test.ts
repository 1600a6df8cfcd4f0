import { execFileSync } from 'node:child_process';
import { describe, expect, test } from '@jest/globals';
import { fixTimes, toCommand, toFilterFields } from '../src/data/change-command.ts';
import { shellWord } from '../src/data/shell-word.ts';

describe('toCommand()', () => {
  test.each([
    [toFilterFields({}), '--all'],
    [toFilterFields({ queue: ['a', 'b'], rootsOnly: 'true' }), '--queue a --queue b --roots-only'],
    [toFilterFields({ 'tag.customer': "o'neill" }), `--tag 'customer=o'\\''neill'`],
    [
      { text: '$HOME', includeOnce: true, force: false, reason: undefined, perSecond: 0 },
      `--text '$HOME' --include-once --per-second 0`,
    ],
  ])('turns %j into flags', (fields, flags) =>
    expect(toCommand(['tasks retry'], fields)).toBe(`reeve tasks retry ${flags}`),
  );

  test('keeps a name that starts with a hyphen from being read as an option', () => {
    expect(toCommand(['queues pause', '--all'], { reason: 'x' })).toBe('reeve queues pause --reason x -- --all');
  });
});

test('fixTimes() makes ages absolute, and reads other times as UTC', () => {
  const filter = { since: '2026-01-31', until: '30m ago', handler: '2h' };
  expect(fixTimes(filter, Date.parse('2026-02-01T12:00Z'))).toEqual({
    since: '2026-01-31T00:00:00.000Z',
    until: '2026-02-01T11:30:00.000Z',
    handler: '2h',
  });
});

describe('shellWord()', () => {
  const texts = [
    '',
    ' ',
    "it's",
    '$(id) `id` "!!" \\',
    '-x',
    'ü→',
    "a\n; id '",
    "\u0003id\r'; id; '",
    '\u001b[201~id\n',
    'a\u202Eb',
  ];

  test.each(texts)('quotes %j as one bash word without control characters', (text) => {
    const word = shellWord(text);
    expect(word).not.toMatch(/\p{C}/u);
    const env = { ...process.env, LC_ALL: 'C.UTF-8' };
    expect(execFileSync('bash', ['--norc', '-c', `printf '<%s>' ${word}`], { env, encoding: 'utf8' })).toBe(
      `<${text}>`,
    );
  });

  test.each(texts)('quotes %j as one POSIX shell word', (text) => {
    const said = execFileSync('sh', ['-c', `set -- ${shellWord(text)}; echo $#`], { encoding: 'utf8' });
    expect(said).toBe('1\n');
  });
});
