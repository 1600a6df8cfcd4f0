import { execFileSync } from 'node:child_process';
import { describe, expect, test } from '@jest/globals';
import { changeCommand } from '../src/components/dialogs/change-command.ts';
import { shellWord } from '../src/components/dialogs/shell-word.ts';

describe('changeCommand()', () => {
  test.each([
    [{ do: 'retry', filter: { state: 'failed', cause: '4f2a' } }, '--state failed --cause 4f2a'],
    [{ do: 'cancel', filter: {} }, '--all'],
    [{ do: 'move', filter: { queue: ['a', 'b'] }, to: 'c' }, '--queue a --queue b --to c'],
    [
      { do: 'delete', filter: { finishedSince: '2h', 'tag.customer': "o'neill" } },
      `--finished-since 2h --tag 'customer=o'\\''neill'`,
    ],
    [
      // Times in URLs are UTC, whatever the terminal's time zone.
      { do: 'cancel', filter: { since: '2026-01-31', until: '30m ago' } },
      "--since 2026-01-31T00:00:00.000Z --until '30m ago'",
    ],
    [
      { do: 'retry', filter: { text: '$HOME' }, once: 'too', perSecond: 50 },
      `--text '$HOME' --include-once --per-second 50`,
    ],
  ] as const)('%j', (order, options) => expect(changeCommand(order)).toBe(`reeve tasks ${order.do} ${options}`));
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
