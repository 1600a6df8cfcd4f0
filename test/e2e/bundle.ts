import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { invariant } from '@reeve/base';
import { thisBuild } from '@reeve/testkit';

const CHUNKS = join(thisBuild.directory, 'dist/chunks');

/** Returns the source files in a bundled file. The bundler starts each one with a comment that holds its path. */
export function sourcesIn(file: string): readonly string[] {
  const comments = readFileSync(file, 'utf8').matchAll(/^\/\/ ((?:apps|packages|node_modules)\/\S+)$/gm);
  return [...comments].map(([, source = '']) => source);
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
