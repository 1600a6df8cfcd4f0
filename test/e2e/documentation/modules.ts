import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const REPOSITORY = fileURLToPath(new URL('../../..', import.meta.url));
const TEST_MODULES = join(REPOSITORY, 'test/node_modules');

/** Makes a directory an ES module project with the built `reeve` package and the tests' dependencies installed. */
export function linkModules(directory: string): void {
  const modules = join(directory, 'node_modules');
  writeFileSync(join(directory, 'package.json'), '{"type":"module"}');
  mkdirSync(modules);
  for (const name of readdirSync(TEST_MODULES)) symlinkSync(join(TEST_MODULES, name), join(modules, name));
  symlinkSync(REPOSITORY, join(modules, 'reeve'));
}
