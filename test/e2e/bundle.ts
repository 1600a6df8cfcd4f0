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

/** Returns the paths of all chunks of the bundle. */
export function listChunks(): readonly string[] {
  return readdirSync(CHUNKS).map((name) => join(CHUNKS, name));
}

/** Returns the chunk that exports the CLI's `run()`. */
export function findProgramChunk(): string {
  const chunk = listChunks().find((path) => /\/program-\w+\.js$/.test(path));
  invariant(chunk !== undefined, `${CHUNKS} contains the chunk of program.ts`);
  return chunk;
}
