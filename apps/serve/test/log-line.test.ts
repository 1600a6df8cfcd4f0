import { expect, test } from '@jest/globals';
import { colorsFor } from '@reeve/command/output/colors';
import { formatLogLine } from '@reeve/command/output/log-line';
import { toRecord } from '../src/service-log.ts';

const format = (record: Record<string, unknown>) =>
  formatLogLine({ time: 0, level: 40, name: 'master', pid: 1, ...record }, colorsFor({ isTTY: false, env: {} })).slice(
    9,
  );

test('formatLogLine() prints the component, the message and the fields', () => {
  const record = { component: 'history', msg: 'slow', event: 'e', tookMs: 1.23456, reason: 'a b' };
  expect(format(record)).toBe('WARN  history     slow  event=e tookMs=1.235 reason="a b"\n');
});

test('formatLogLine() escapes control characters, and indents continuation lines', () => {
  expect(format({ msg: 'a\u001b[2J\nb', err: { stack: 'E\nat f' } })).toBe(
    'WARN  master      a\\u001b[2J\n    b\n    err.stack: E\n    at f\n',
  );
});

test.each(['FATAL ERROR: heap', 'null', '{}'])(
  'toRecord() turns the output %j into a warning of its component',
  (line) => {
    expect(toRecord(line, 'console')).toMatchObject({ level: 40, component: 'console', msg: line });
  },
);
