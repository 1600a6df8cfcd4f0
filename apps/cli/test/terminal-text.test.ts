import { PassThrough } from 'node:stream';
import { describe, expect, test } from '@jest/globals';
import { colorsFor } from '@reeve/command/output/colors';
import { Output } from '@reeve/command/output/output';
import { plainText, terminalJson } from '@reeve/command/output/terminal-text';
import * as fc from 'fast-check';
import { LogPrinter } from '../src/output/log-printer.ts';

const CONTROL = /(?![\n\t])\p{Cc}/u;
const colors = colorsFor({ isTTY: true, env: {} });

const readAll = (stream: PassThrough) => String(stream.read(stream.readableLength) ?? '');

/** An output with accessors for what it has written. */
function outputTo(reader: 'terminal' | 'program') {
  const isTTY = reader === 'terminal';
  const stdout = Object.assign(new PassThrough(), { isTTY });
  const stderr = Object.assign(new PassThrough(), { isTTY });
  const output = new Output({ stdout, stderr, format: 'text', colors, columns: undefined });
  return { output, readStdout: () => readAll(stdout), readStderr: () => readAll(stderr) };
}

describe('untrusted text', () => {
  test.each([
    ['\u001b[2J\u001b[H wiped', '\\u001b[2J\\u001b[H wiped'],
    ['\u009b2J', '\\u009b2J'],
    ['10 failed\r10 passed', '10 failed\\u000d10 passed'],
    ['of Windows\r\n', 'of Windows\n'],
    ['a\u202etxt.exe', 'a\\u202etxt.exe'],
    ['a\u2028b', 'a\\u2028b'],
    ['a\tb\nc äöü 漢字 👩‍💻', 'a\tb\nc äöü 漢字 👩‍💻'],
  ])('%j is escaped as %j', (text, shown) => {
    expect(plainText(text)).toBe(shown);
  });

  test("is escaped in lines and notices, while Reeve's own colors are kept", async () => {
    const { output, readStdout, readStderr } = outputTo('terminal');
    await output.line(`${colors.red('failed')} \u001b[32msucceeded`);
    output.note('\u001b]0;title\u0007');
    expect(readStdout()).toBe('\u001b[31mfailed\u001b[39m \\u001b[32msucceeded\n');
    expect(readStderr()).toBe('\\u001b]0;title\\u0007\n');
  });

  test('keeps its value in JSON', async () => {
    const binary = fc.string({ unit: 'binary' });
    await fc.assert(
      fc.property(fc.dictionary(binary, binary), (value) => {
        const json = terminalJson(JSON.stringify(value));
        expect(json).not.toMatch(CONTROL);
        expect(JSON.parse(json)).toEqual(JSON.parse(JSON.stringify(value)));
      }),
      { numRuns: 200 },
    );
  });
});

describe('raw data', () => {
  const data = Buffer.from('\u001b[2Jfour\r\n\u00004');

  test('is written to a pipe unchanged', async () => {
    const { output, readStdout, readStderr } = outputTo('program');
    await output.bytes(data);
    output.errorBytes(data);
    expect([readStdout(), readStderr()]).toEqual([data.toString(), data.toString()]);
  });

  test('is escaped and ends with a newline on a terminal', async () => {
    const { output, readStdout } = outputTo('terminal');
    await output.bytes(data);
    expect(readStdout()).toBe('\\u001b[2Jfour\n\\u00004\n');
  });
});

describe('a task log split at any byte', () => {
  const log = Buffer.from('äö\r\n\u001b[2J50 %\r100 %');
  test.each([
    ['program', log.toString()],
    ['terminal', 'äö\n\\u001b[2J50 %\\u000d100 %\n'],
  ] as const)('reaches a %s as %j', async (reader, shown) => {
    for (let cut = 0; cut <= log.length; cut += 1) {
      const { output, readStdout } = outputTo(reader);
      const printer = new LogPrinter(output, 'task');
      await printer.print(1, log.subarray(0, cut));
      await printer.print(1, log.subarray(cut));
      await printer.end(1);
      expect(readStdout()).toBe(shown);
    }
  });
});
