import { statSync } from 'node:fs';
import { expect, test } from '@jest/globals';

test('the runner of commands bundles nothing that runs handlers', () => {
  expect(statSync(new URL('../../../dist/runner/commands-main.js', import.meta.url)).size).toBeLessThan(48 * 1024);
});
