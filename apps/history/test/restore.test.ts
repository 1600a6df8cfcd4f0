import { test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { checkRestore } from './restore-contract.ts';

test('HistoryRestore fills SQLite so that an export returns the same runs', () =>
  checkRestore({ kind: 'sqlite', directory: temporaryDirectory(), freeBytesMin: 0 }));
