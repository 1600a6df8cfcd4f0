import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { atTestEnd } from './test-end.ts';

/** Creates an empty directory that is deleted after the test file. */
export function temporaryDirectory(): string {
  const path = mkdtempSync(join(tmpdir(), 'reeve-test-'));
  atTestEnd(() => rmSync(path, { recursive: true, force: true, maxRetries: 3 }));
  return path;
}
