import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** Holds one directory per released commit. */
export const releasedDirectory = fileURLToPath(new URL('../released', import.meta.url));

export const releases = readdirSync(releasedDirectory, { withFileTypes: true })
  .filter((entry) => entry.isDirectory())
  .map(({ name }) => ({ release: name, directory: join(releasedDirectory, name) }));

/** The long test runs the examples of these releases. CI checks their API and types. */
export const EARLY_RELEASES: readonly string[] = ['2649407', '2065e32'];
