import { describe, expect, test } from '@jest/globals';
import { parseTerminalText } from '../src/components/text/terminal-text.ts';
import { decodeLog, type LogWindow, withEarlier, withLater } from '../src/run/model/log-window.ts';

const LOG = Buffer.from('one\ntwo ☃\nthree\n');

function windowOf(from: number, to = LOG.length, of = LOG): LogWindow {
  return { attempt: 1, from, to, bytes: new Uint8Array(of.subarray(from, to)), total: of.length, state: 'running' };
}

describe('LogWindow', () => {
  test('joins ranges split at any byte, including inside a character', () => {
    for (let at = 0; at <= LOG.length; at += 1) {
      expect(decodeLog(withLater(windowOf(0, at), windowOf(at)))).toBe(LOG.toString());
      expect(decodeLog(withEarlier(windowOf(at), windowOf(0, at)))).toBe(LOG.toString());
    }
  });

  test('drops a partial first line', () => {
    expect(decodeLog(windowOf(2))).toBe('two ☃\nthree\n');
  });

  test('keeps its content on an empty read, and restarts after a gap', () => {
    expect(withLater(windowOf(4), windowOf(LOG.length))).toMatchObject({ from: 4 });
    expect(withLater(windowOf(0, 4), windowOf(8)).from).toBe(8);
  });

  test('holds at most 1 MiB', () => {
    const long = Buffer.alloc(3 * 2 ** 20, 'x\n');
    const { from, bytes } = withLater(windowOf(0, 100, long), windowOf(100, long.length, long));
    expect([from + bytes.length, bytes.length]).toEqual([long.length, 2 ** 20]);
  });

  test('converts colours to classes and escapes other control characters', () => {
    const bytes = Buffer.from('\u001b[1;31mred\u001b[22m\u202e\u001b[0m\r\n\u001b[38;5;1mplain\ttext\u001b[2K\n');
    expect(parseTerminalText(decodeLog({ from: 0, bytes }))).toEqual([
      { text: 'red', look: 'red bold' },
      { text: '\\u202e', look: 'red' },
      { text: '\n', look: '' },
      { text: 'plain\ttext\\u001b[2K\n', look: '' },
    ]);
  });
});
