import os from 'node:os';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { lowerProcessPriority } from '../src/processes/process-priority.ts';

let priority: number;

beforeEach(() => {
  priority = 0;
  jest.spyOn(os, 'getPriority').mockImplementation(() => priority);
  jest.spyOn(os, 'setPriority').mockImplementation((niceness: number) => {
    priority = niceness;
  });
});

afterEach(() => {
  jest.restoreAllMocks();
});

test.each([
  ['127.0.0.1:2181', undefined, 0, 5],
  ['localhost:2181,[::1]:2182/chroot', undefined, 0, 5],
  ['127.0.0.1:2181,b.example:2181', undefined, 0, 0],
  ['127.0.0.1.example:2181', undefined, 0, 0],
  ['127.0.0.1:2181', undefined, 7, 7],
  ['127.0.0.1:2181', 0, 0, 0],
  ['b.example:2181', 12, 0, 12],
  // Somebody has given it more than others have.
  ['b.example:2181', undefined, -5, -5],
  ['127.0.0.1:2181', 0, -5, -5],
])('a worker of %s that is told %s goes from %i to %i', (connect, told, before, after) => {
  priority = before;
  lowerProcessPriority(connect, told);
  expect(priority).toBe(after);
});

test('where it is forbidden, only a worker that was told to step back fails', () => {
  jest.spyOn(os, 'setPriority').mockImplementation(() => {
    throw new RangeError('EPERM');
  });
  lowerProcessPriority('127.0.0.1:2181');
  expect(() => lowerProcessPriority('127.0.0.1:2181', 3)).toThrow('--nice 3: this process may not change its priority');
});
