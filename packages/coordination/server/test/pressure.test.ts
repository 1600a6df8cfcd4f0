import { describe, expect, test } from '@jest/globals';
import { silent } from '@reeve/base';
import type { ReplicaEvent } from '@reeve/replica';
import { eventually } from '@reeve/testkit';
import { toCapacityBytes, toDiskUsage, toLevel } from '../src/pressure/capacity.ts';
import { findSmallestLimit, type Machine, parseUlimit } from '../src/pressure/machine.ts';
import { PressureMonitor } from '../src/pressure/pressure-monitor.ts';

const MIB = 1024 * 1024;

describe('the memory limit', () => {
  const limits = (data: string, space: string) =>
    `Max data size             ${data}    unlimited   bytes\nMax address space         ${space}   unlimited   bytes\n`;
  const status = 'VmSize:\t 1024000 kB\nRssAnon:\t  102400 kB\nVmData:\t  614400 kB\n';

  test.each([
    ['no limit', limits('unlimited', 'unlimited'), Number.POSITIVE_INFINITY],
    ['ulimit -d, less the reserved data', limits(String(1000 * MIB), 'unlimited'), 500 * MIB],
    ['ulimit -v, less the reserved address space', limits('unlimited', String(2000 * MIB)), 1100 * MIB],
    ['a system without /proc', '', Number.POSITIVE_INFINITY],
  ])('parseUlimit() reads %s', (_, text, bytes) => {
    expect(parseUlimit(text, status)).toBe(bytes);
  });

  test('findSmallestLimit() ignores a limit that is not set', () => {
    const ulimit = { source: 'ulimit', bytes: 4 } as const;
    expect(findSmallestLimit([{ source: 'machine', bytes: 8 }, { source: 'container', bytes: 0 }, ulimit])).toBe(
      ulimit,
    );
  });

  test.each([
    [128, 8],
    [512, 176],
    [8192, 4016],
    [65_536, 9216],
  ])('a limit of %i MiB gives a capacity of %i MiB', (limit, capacity) => {
    expect(toCapacityBytes(limit * MIB)).toBe(capacity * MIB);
  });
});

test('toDiskUsage() warns at twice the reserve and refuses at the reserve', () => {
  expect([200, 100, 50, 0].map((free) => toDiskUsage(free, 100))).toEqual([0.75, 1, 1.25, 1.5]);
  expect(toDiskUsage(0, 0)).toBe(0);
});

test('toLevel() keeps a level just below its threshold', () => {
  expect([toLevel(0.98, 'warning'), toLevel(0.98, 'critical')]).toEqual(['warning', 'critical']);
  expect([toLevel(0.73, 'ok'), toLevel(0.73, 'warning'), toLevel(0.6, 'critical')]).toEqual(['ok', 'warning', 'ok']);
});

test('PressureMonitor reports the fuller disk and the heap, and logs each change of level once', async () => {
  const free = { data: 9000 * MIB, log: 9000 * MIB };
  const heap = { usedBytes: 10, limitBytes: 100 };
  const machine: Machine = {
    memoryLimit: () => ({ source: 'machine', bytes: 8192 * MIB }),
    heap: () => heap,
    diskSpace: async (name) => ({ totalBytes: 10_000 * MIB, freeBytes: free[name as keyof typeof free] }),
  };
  const logged: string[] = [];
  const log = (facts: object) => void logged.push(Object.values(facts).slice(0, 2).join(' '));
  let last: ReplicaEvent | undefined;
  const monitor = new PressureMonitor({
    config: { dataDirectory: 'data', logDirectory: 'log', memoryLimitBytes: 512 * MIB, diskReserveBytes: undefined },
    machine,
    replica: { memory: { memoryBytes: 44 * MIB, footprintBytes: 60 * MIB, capacityBytes: 176 * MIB } },
    logger: { ...silent, info: log, warn: log, error: log },
    step: (event) => {
      last = event;
    },
  });
  const expectLogged = async (line: string) => {
    const hasLogged = () => {
      monitor.measure();
      return logged.length > 0;
    };
    await eventually(hasLogged, { what: line });
    expect(logged).toEqual([line]);
    logged.length = 0;
  };
  free.data = 550 * MIB;
  await expectLogged('coordinator_nearly_full disk');
  free.log = 128 * MIB;
  await expectLogged('coordinator_full disk');
  expect(last).toEqual({ kind: 'measured', resources: { capacityBytes: 176 * MIB, usage: 1.25 } });
  Object.assign(free, { data: 9000 * MIB, log: 9000 * MIB });
  await expectLogged('coordinator_has_room disk');
  heap.usedBytes = 90;
  await expectLogged('coordinator_full memory');
  expect(last).toMatchObject({ resources: { usage: expect.closeTo(1.2) } });
});
