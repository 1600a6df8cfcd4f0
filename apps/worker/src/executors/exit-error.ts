import type { TaskError } from '@reeve/tasks';
import type { RunnerExit } from './runner-process.ts';

const ERROR_LINE = /^(?:[A-Z]\w*)?Error(?: \[\w+\])?: /;

/** The error of an attempt whose runner process exited. */
export function exitError(exit: RunnerExit, memoryMaxMb: number | undefined): TaskError {
  if (exit.leaseExpired) {
    return {
      code: 'worker_lost',
      message: 'The attempt was killed because the worker could not renew its lease in time',
    };
  }
  return {
    code: 'handler_exited',
    message: describeExit(exit, memoryMaxMb),
    ...(exit.code !== null && { exitCode: exit.code }),
    ...(exit.signal !== null && { signal: exit.signal }),
  };
}

/** Whether the process reached its heap limit. */
export function isOutOfMemory({ stderr }: RunnerExit): boolean {
  return /JavaScript heap out of memory|Reached heap limit/.test(stderr);
}

function describeExit(exit: RunnerExit, memoryMaxMb: number | undefined): string {
  if (isOutOfMemory(exit)) {
    return `The handler ran out of memory${memoryMaxMb === undefined ? '' : ` (limit ${memoryMaxMb} MB)`}`;
  }
  if (exit.signal === 'SIGKILL')
    return "The handler's process was killed (SIGKILL), possibly by the out-of-memory killer";
  if (exit.signal !== null) return `The handler's process crashed (${exit.signal})`;
  return `The handler's process exited with code ${exit.code}${stderrTail(exit.stderr)}`;
}

/** `: ` and the last error line of a process, or else its last line. Empty if it printed nothing. */
export function stderrTail(stderr: string): string {
  const lines = stderr.trim().split('\n');
  const line = lines.findLast((one) => ERROR_LINE.test(one)) ?? lines.at(-1) ?? '';
  return line === '' ? '' : `: ${line.slice(0, 200)}`;
}
