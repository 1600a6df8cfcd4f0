import { expect, test } from '@jest/globals';
import { CommandOutput } from '../src/runner/command-output.ts';

const LIMIT = 64 * 1024;
const TAIL = 8 * 1024;

function capture(stdout: string, stderr = ''): CommandOutput {
  const output = new CommandOutput(LIMIT);
  output.push('stdout', Buffer.from(stdout));
  output.push('stderr', Buffer.from(stderr));
  return output;
}

test('CommandOutput keeps stdout whole exactly up to the result limit', () => {
  const room = LIMIT - JSON.stringify({ exitCode: 0, stdout: '', stderr: '' }).length;
  expect(capture('x'.repeat(room)).toResult()).toEqual({
    exitCode: 0,
    stdout: 'x'.repeat(room),
    stderr: '',
  });
  expect(capture('x'.repeat(room + 1)).toResult()).toEqual({
    exitCode: 0,
    stdout: 'x'.repeat(TAIL),
    stderr: '',
    stdoutTruncated: true,
  });
});

test('CommandOutput counts JSON escapes against the limit', () => {
  expect(capture('\n'.repeat(LIMIT / 2)).toResult().stdoutTruncated).toBe(true);
});

test('CommandOutput cuts only standard error if that is enough', () => {
  const result = capture('o'.repeat(50_000), 'e'.repeat(20_000)).toResult();
  expect(result).toEqual({ exitCode: 0, stdout: 'o'.repeat(50_000), stderr: 'e'.repeat(TAIL), stderrTruncated: true });
});

test('CommandOutput keeps only the tails of a failed command', () => {
  expect(capture('x'.repeat(TAIL + 1)).tails()).toMatchObject({ stdoutTruncated: true });
});

test('CommandOutput treats a leading ellipsis as text', () => {
  expect(capture('…and more').toResult()).toEqual({ exitCode: 0, stdout: '…and more', stderr: '' });
});
