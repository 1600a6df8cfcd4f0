import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { expect, test } from '@jest/globals';
import ts from 'typescript-5';

const built = (name: string) => fileURLToPath(new URL(`../../../dist/${name}`, import.meta.url));

test('reeve/http has at most 23 KB gzipped, and uses nothing of Node', () => {
  const code = readFileSync(built('http.js'), 'utf8');
  expect(gzipSync(code).length).toBeLessThanOrEqual(23 * 1024);
  // The codec has a tag "Buffer", which it reads with that global only where it exists.
  expect(code.match(/\bimport\s*[({"*]|\brequire\(|(?<![."])\bBuffer\b|\bsetImmediate\b/)).toBeNull();
});

test('the types of reeve/http compile without those of Node', () => {
  const options = { strict: true, types: [], module: ts.ModuleKind.NodeNext, skipDefaultLibCheck: true };
  const lib = ['lib.es2022.d.ts', 'lib.dom.d.ts'];
  const program = ts.createProgram([built('http.d.ts'), built('cjs/http.d.cts')], { ...options, lib });
  const problems = ts.getPreEmitDiagnostics(program).map(({ messageText }) => messageText);
  expect(problems).toEqual([]);
  expect(program.getSourceFiles().filter(({ fileName }) => fileName.includes('@types'))).toEqual([]);
});
