import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { invariant } from '@reeve/base';
import { thisBuild } from '@reeve/testkit';

const CHUNKS = join(thisBuild.directory, 'dist/chunks');

const SOURCES = JSON.parse(readFileSync(join(thisBuild.directory, 'dist/sources.json'), 'utf8'));

/** Returns the source files in a bundled file. Any other file is its own source. */
export function sourcesIn(file: string): readonly string[] {
  const path = relative(thisBuild.directory, file);
  return SOURCES[path] ?? [path];
}

/** Returns the chunk that exports the CLI's `run()`. */
export function findProgramChunk(): string {
  const chunk = readdirSync(CHUNKS).find((name) => /^program-\w+\.js$/.test(name));
  invariant(chunk !== undefined, `${CHUNKS} contains the chunk of program.ts`);
  return join(CHUNKS, chunk);
}
