import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { WorkerDevices } from '../src/worker-devices.ts';

const directory = mkdtempSync(join(tmpdir(), 'reeve-devices-'));
afterAll(() => rmSync(directory, { recursive: true }));

test('WorkerDevices keeps the devices of an adopted worker from other workers until it stops', () => {
  for (const worker of ['a', 'b', 'c']) mkdirSync(join(directory, worker));
  const devices = { gpu: ['0', '1', '2'] };
  expect(new WorkerDevices(directory, devices).acquire('a', { cpu: 4, gpu: 2 })).toEqual({ gpu: ['0', '1'] });
  const successor = new WorkerDevices(directory, devices);
  successor.adopt('a');
  expect(successor.acquire('b', { gpu: 1 })).toEqual({ gpu: ['2'] });
  expect(() => successor.acquire('c', { gpu: 1 })).toThrow(expect.objectContaining({ code: 'devices_busy' }));
  successor.release('a');
  expect(successor.acquire('c', { gpu: 1 })).toEqual({ gpu: ['0'] });
});
