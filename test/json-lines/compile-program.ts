import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { temporaryDirectory } from '@reeve/testkit';
import { buildSync } from 'esbuild';

/** Bundles a test program written in TypeScript, and returns the path of a file that Node can run. */
export function compileProgram(source: URL): string {
  const outfile = join(temporaryDirectory(), 'program.mjs');
  buildSync({
    entryPoints: [fileURLToPath(source)],
    outfile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['source'],
    logLevel: 'error',
  });
  return outfile;
}
