import { describe, expect, test } from '@jest/globals';
import { CodedError } from '@reeve/base';
import { ReeveError } from '@reeve/sdk';
import { interrupted, usageError } from '../src/cli-error.ts';
import { colorsFor } from '../src/output/colors.ts';
import { formatReport, toReport } from '../src/report-error.ts';

const colors = colorsFor({ isTTY: false, env: {} });

describe('error reports', () => {
  test.each([
    [usageError('nothing to submit', 'Name a handler.'), 2, 'usage'],
    [interrupted(), 130, 'interrupted'],
    [new ReeveError({ code: 'task_unknown' }, 'there is no task x'), 3, 'task_unknown'],
    [new ReeveError({ code: 'unreachable' }, 'no coordinator'), 4, 'unreachable'],
    [new ReeveError({ code: 'task_finished' }, 'finished'), 5, 'task_finished'],
    [new ReeveError({ code: 'task_failed' }, 'failed'), 1, 'task_failed'],
    [new ReeveError({ code: 'deadline_exceeded' }, 'late'), 124, 'deadline_exceeded'],
    [new ReeveError({ code: 'aborted' }, 'aborted'), 130, 'aborted'],
    [new CodedError({ code: 'port_in_use' }, 'in use'), 5, 'port_in_use'],
    [new CodedError({ code: 'config_invalid' }, 'wrong'), 2, 'config_invalid'],
    [new TypeError('x is undefined'), 1, 'internal_error'],
  ])('%s has exit code %d and code %s', (error, exitCode, code) => {
    expect(toReport(error)).toMatchObject({ exitCode, code, message: error.message });
  });

  test('print the message and the advice without a stack trace', () => {
    expect(formatReport(toReport(usageError('wrong')), colors)).toBe('reeve: wrong');
    expect(formatReport(toReport(usageError('wrong', 'Do it right.')), colors)).toBe('reeve: wrong\nDo it right.');
  });

  test('ask the user to report an unexpected error', () => {
    expect(formatReport(toReport(new TypeError('x')), colors)).toContain('Please report it');
  });
});

test('toReport() does not call a port that is in use a bug', () => {
  const error = Object.assign(new Error('listen EADDRINUSE 127.0.0.1:7339'), { code: 'EADDRINUSE', syscall: 'listen' });
  expect(toReport(error)).toMatchObject({ exitCode: 1, code: 'EADDRINUSE', advice: expect.stringContaining('port') });
  expect(toReport(error).advice).not.toContain('bug');
});
