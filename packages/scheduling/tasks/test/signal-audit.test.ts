import { describe, expect, test } from '@jest/globals';
import {
  decodeSignalAuditLog,
  encodeSignalAuditLog,
  SIGNAL_AUDIT_ENTRIES_MAX,
  type SignalAuditEntry,
  trimSignalAuditLog,
} from '@reeve/tasks';
import { idOf } from './fixtures.ts';

const entry: SignalAuditEntry = { source: 'sdk', taskId: idOf(1), name: 'approve', at: 0, isVerified: false };
const flood = (different: Partial<SignalAuditEntry>) =>
  Array.from({ length: 300 }, (_, age) => ({ ...entry, ...different, at: 1_000 - age }));

describe('trimSignalAuditLog()', () => {
  test('lets a flood evict only the oldest entries of its own source', () => {
    const newer = flood({});
    const others: SignalAuditEntry[] = [
      { ...entry, source: 'cli' },
      { ...entry, isVerified: true },
    ];
    expect(trimSignalAuditLog([...newer, ...others])).toEqual([...newer.slice(0, SIGNAL_AUDIT_ENTRIES_MAX), ...others]);
  });

  test('keeps 64 KiB of large entries', () => {
    const kept = trimSignalAuditLog(flood({ by: 'x'.repeat(1_000) }));
    expect(kept).toHaveLength(Math.floor(65_536 / JSON.stringify(kept[1]).length));
  });
});

test('decodeSignalAuditLog() returns the entries, or none for an unreadable log', () => {
  expect(decodeSignalAuditLog(encodeSignalAuditLog([entry]))).toEqual([entry]);
  expect([null, Buffer.from('{'), Buffer.from('{"v":1}')].flatMap(decodeSignalAuditLog)).toEqual([]);
});
