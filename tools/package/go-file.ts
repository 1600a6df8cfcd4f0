import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const DOC = 'doc.go';
const HEAD = /^package \w+\n\n(?:import \(\n([^)]*)\)\n)?/;

/** Joins the sources of a Go package into one file, which users can copy into their own module. */
export function joinGoFiles(directory: string): string {
  const read = (name: string) => readFileSync(join(directory, name), 'utf8');
  const sources = readdirSync(directory)
    .filter((name) => name.endsWith('.go') && !name.endsWith('_test.go') && name !== DOC)
    .sort()
    .map(read);
  const imports = new Set(sources.flatMap((source) => HEAD.exec(source)?.[1]?.match(/.+\n/g) ?? []));
  const bodies = sources.map((source) => source.replace(HEAD, ''));
  return `${read(DOC)}\nimport (\n${[...imports].sort().join('')})\n${bodies.join('')}`;
}
