import { expect, test } from '@jest/globals';
import { type BackupRecord, decodeBackupRecord, encodeBackupRecord, listBackupProblems } from '../src/index.ts';

const NOW = 10_000;
const schedule = { everyMs: 1_000, since: 0 };
const success = (ageMs: number, tookMs = 0) => ({ id: 'a', destination: '/b', host: 'h', at: NOW - ageMs, tookMs });
const failure = (ageMs: number) => ({ host: 'h', at: NOW - ageMs, message: 'disk full' });

test.each<[string, BackupRecord, string[]]>([
  ['no schedule', { lastSuccess: success(9_000), lastFailure: failure(0) }, []],
  ['a new schedule', { schedule: { ...schedule, since: NOW - 2_000 } }, []],
  ['a schedule that never worked', { schedule }, ['backup_stale']],
  ['a late backup', { schedule, lastSuccess: success(2_000) }, []],
  ['a missed period', { schedule, lastSuccess: success(2_001) }, ['backup_stale']],
  ['backups that take longer than their period', { schedule, lastSuccess: success(6_000, 3_000) }, []],
  ['one failing host', { schedule, lastSuccess: success(0), failing: [failure(500)] }, ['backup_failing']],
  ['the failure of a host that has left', { schedule, lastSuccess: success(0), failing: [failure(2_001)] }, []],
  ['a failed manual backup', { schedule, lastSuccess: success(500), lastFailure: failure(0) }, []],
])('listBackupProblems() for %s', (_, record, codes) => {
  expect(listBackupProblems(decodeBackupRecord(encodeBackupRecord(record)), NOW).map(({ code }) => code)).toEqual(
    codes,
  );
});
