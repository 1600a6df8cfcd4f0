import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from '@jest/globals';
import { formatApi } from './api-list.ts';
import { commandFlags } from './command-flags.ts';
import { consoleRoutes } from './console-routes.ts';
import { httpRoutes } from './http-routes.ts';
import { jsonOutputs } from './json-outputs.ts';
import { moduleExports } from './module-exports.ts';

const repository = fileURLToPath(new URL('../..', import.meta.url));
const file = fileURLToPath(new URL('api.txt', import.meta.url));

// After an intended change, run `npm run api:write`. A name that leaves the list needs an upgrade step in the changelog.
test('api.txt lists every export, flag, JSON field and route', async () => {
  const parts = await Promise.all([commandFlags(), httpRoutes(), jsonOutputs(), consoleRoutes()]);
  const today = formatApi([...parts, moduleExports(repository)]);
  if (process.env.REEVE_WRITE_API === '1') writeFileSync(file, today);
  expect(today).toBe(readFileSync(file, 'utf8'));
}, 300_000);
