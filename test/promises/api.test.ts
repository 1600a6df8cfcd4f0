import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from '@jest/globals';
import { type ApiList, formatApi, missingFrom, parseApi, unionOf } from './api-list.ts';
import { commandFlags } from './command-flags.ts';
import { consoleRoutes } from './console-routes.ts';
import { httpRoutes } from './http-routes.ts';
import { jsonOutputs } from './json-outputs.ts';
import { moduleExports } from './module-exports.ts';

const repository = fileURLToPath(new URL('../..', import.meta.url));
const file = fileURLToPath(new URL('api.txt', import.meta.url));

const WHY = `Applications and scripts rely on the names in test/promises/api.txt, and these are missing.
Fix the code, not the list: a renamed item also keeps its old name (CONTRIBUTING.md, Promises).`;

test('every export, flag, JSON field and route in api.txt still exists', async () => {
  const parts = await Promise.all([commandFlags(), httpRoutes(), jsonOutputs(), consoleRoutes()]);
  const today = unionOf([...parts, moduleExports(repository)].map(asSets));
  const listed = parseApi(readFileSync(file, 'utf8'));
  if (process.env.REEVE_WRITE_API === '1') writeFileSync(file, formatApi(unionOf([listed, today])));
  const missing = missingFrom(today, listed);
  expect(missing.length === 0 ? [] : [WHY, ...missing]).toEqual([]);
}, 300_000);

function asSets(part: ReadonlyMap<string, readonly string[]>): ApiList {
  return new Map([...part].map(([name, items]) => [name, new Set(items)]));
}
