import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { bashReplies, readBashLine } from '../src/completion/bash-line.ts';
import { completionReply } from '../src/completion/complete.ts';

/** The default `COMP_WORDBREAKS`. */
const BREAKS = ' \t\n"\'><=;|&(:';

describe('completionReply()', () => {
  test.each([
    ['reeve ta', 'words', ['tasks']],
    ['reeve console ', 'words', ['link', 'sign-out']],
    [
      'reeve tasks ',
      'words',
      [
        'list',
        'count',
        'find',
        'get',
        'logs',
        'stream',
        'watch',
        'cancel',
        'start',
        'signal',
        'retry',
        'replay',
        'move',
        'repin',
        'delete',
        'help',
      ],
    ],
    ['reeve queues ', 'words', ['list', 'pause', 'resume', 'set', 'help']],
    ['reeve handlers ', 'words', ['list', 'pause', 'resume', 'set', 'sensitive', 'unmask', 'help']],
    ['reeve help ma', 'words', ['master', 'masters']],
    ['reeve --json config sc', 'words', ['schema']],
    ['reeve config schema l', 'words', ['list']],
    ['reeve -c box:1 tasks list --st', 'words', ['--state']],
    ['reeve tasks list --state su', 'words', ['succeeded']],
    ['reeve tasks list -s fa', 'words', ['failed']],
    ['reeve tasks list --state=ex', 'words', ['expired']],
    ['reeve tasks retry --state failed --state lo', 'words', ['lost']],
    ['reeve tasks delete --dr', 'words', ['--dry-run']],
    ['reeve worker --queues a b --ha', 'words', ['--handlers']],
    ['reeve worker --handlers a.ts b', 'files', []],
    ['reeve submit --from ', 'files', []],
    ['reeve submit --cwd=/t', 'files', []],
    ['reeve submit -- convert a', 'files', []],
    ['reeve znode import ', 'files', []],
    ['reeve completion ', 'words', ['bash', 'zsh', 'fish']],
    ['reeve --ver', 'words', ['--version']],
    ['reeve submit --priority ', 'words', []],
    ['reeve submit --nothing=', 'words', []],
    ['reeve nothing ', 'words', []],
    ['reeve status ', 'words', []],
  ])('%s', async (line, mode, replies) => {
    expect(await completionReply(['bash', line, BREAKS], new AbortController().signal)).toEqual([mode, ...replies]);
  });

  test('includes descriptions for shells that show them', async () => {
    const answer = await completionReply(['fish', 'tasks', ''], new AbortController().signal);
    expect(answer).toContain('list\tList tasks, newest first, including archived ones.');
  });
});

describe('bashReplies()', () => {
  const name = `it's $HOME: "a" \`b\`!`;
  test.each([
    ['reeve x it', [`it\\'s\\ \\$HOME:\\ \\"a\\"\\ \\\`b\\\`\\!`]],
    ["reeve x it\\'s\\ \\$HOME:\\ ", ['\\ \\"a\\"\\ \\`b\\`\\!']],
    // The name cannot be escaped inside these quotes.
    ["reeve x 'it", []],
    ['reeve x "it', []],
  ])('escapes the completion of %s', (line, replies) => {
    expect(bashReplies(readBashLine(line, BREAKS), [name, 'other'])).toEqual(replies);
  });

  test.each([
    ['reeve x "my q', ['my queue']],
    ["reeve x a'b c", ['b c: d']],
    ['reeve x --queue=ma', ['mail']],
    ['reeve x a:b', ['b:c']],
    ['reeve x "a:"b', ['a:b:c']],
  ])('returns only the part that bash replaces in %s', (line, replies) => {
    const names = ['my queue', 'ab c: d', '--queue=mail', 'a:b:c'];
    expect(bashReplies(readBashLine(line, BREAKS), names)).toEqual(replies);
  });

  test('round-trips any name from any cursor position', async () => {
    const names = fc.string({ unit: 'grapheme', minLength: 1 }).filter((text) => !/\p{Cc}/u.test(text));
    await fc.assert(
      fc.property(names, fc.nat(), (text, at) => {
        const typed = text.slice(0, at % text.length);
        const [start = ''] = bashReplies(readBashLine('reeve ', BREAKS), [typed]);
        const line = readBashLine(`reeve ${start}`, BREAKS);
        const [reply = ''] = bashReplies(line, [text]);
        const [stays = ''] = bashReplies(readBashLine('reeve ', BREAKS), [typed.slice(0, line.kept)]);
        expect(readBashLine(`reeve ${stays}${reply}`, BREAKS)).toMatchObject({ current: text, words: ['reeve'] });
      }),
      { numRuns: 500 },
    );
  });
});
