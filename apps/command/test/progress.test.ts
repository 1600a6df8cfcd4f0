import { PassThrough } from 'node:stream';
import { afterEach, expect, jest, test } from '@jest/globals';
import { barStream, showProgress, showProgressLines, showTaskProgress } from '../src/output/progress.ts';

/** Standard error as a terminal of 80 columns, or as a pipe. */
function errorStream(isTTY: boolean) {
  const move = () => true;
  const terminal = { isTTY, columns: 80, cursorTo: move, clearLine: move, moveCursor: move };
  return Object.assign(new PassThrough(), terminal) as unknown as NodeJS.WriteStream & { fd: 2 };
}

afterEach(() => {
  jest.useRealTimers();
});

test.each([
  ['a terminal', { isTTY: true, TERM: 'xterm', format: 'text', isShown: true }],
  ['a pipe', { isTTY: false, TERM: 'xterm', format: 'text', isShown: false }],
  ['a dumb terminal', { isTTY: true, TERM: 'dumb', format: 'text', isShown: false }],
  ['a terminal with --json', { isTTY: true, TERM: 'xterm', format: 'json', isShown: false }],
] as const)('progress bars on %s', (_, { isTTY, TERM, format, isShown }) => {
  const stderr = errorStream(isTTY);
  const stream = barStream({ format }, { stderr, env: { TERM } });
  const all = showProgress({ label: 'submitted', total: 10, stream });
  all.advance(5);
  all.stop();
  const one = showTaskProgress(stream);
  one.show({ fraction: 0.4, note: 'page 12\u001b[2J of 30', at: 0 });
  one.stop();
  const written = stderr as unknown as PassThrough;
  const drawn = String(written.read(written.readableLength) ?? '');
  if (!isShown) expect(drawn).toBe('');
  else {
    expect(drawn).toMatch(/50% {2}5 of 10 submitted/);
    expect(drawn).toContain('40%  page 12\\u001b[2J of 30');
  }
});

test('showProgressLines() reports the count at each interval, also without progress, until it is stopped', () => {
  jest.useFakeTimers();
  const lines: string[] = [];
  const progress = showProgressLines('tasks checked', { note: (line) => lines.push(line) });
  jest.advanceTimersToNextTimer();
  progress.advance(8);
  jest.advanceTimersToNextTimer();
  progress.stop();
  jest.advanceTimersToNextTimer();
  expect(lines).toEqual(['Still running: 0 tasks checked', 'Still running: 8 tasks checked']);
});
