import os from 'node:os';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { lowerProcessPriority } from '../../src/processes/process-priority.ts';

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
  // The process was started with a raised priority.
  ['b.example:2181', undefined, -5, -5],
  ['127.0.0.1:2181', 0, -5, -5],
])('connected to %s with --nice %s, the nice value changes from %i to %i', (connect, nice, before, after) => {
  priority = before;
  lowerProcessPriority(connect, nice);
  expect(priority).toBe(after);
});

test('a forbidden priority change is an error only with --nice', () => {
  jest.spyOn(os, 'setPriority').mockImplementation(() => {
    throw new RangeError('EPERM');
  });
  lowerProcessPriority('127.0.0.1:2181');
  expect(() => lowerProcessPriority('127.0.0.1:2181', 3)).toThrow('Cannot apply --nice 3');
});
