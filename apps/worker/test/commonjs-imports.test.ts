import { execFile } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { toModuleRules } from '../src/runner/typescript/module-rules.ts';
import { build } from './pool/pool-harness.ts';

const COMPILED = "Object.defineProperty(exports, '__esModule', { value: true });";

const PACKAGES = {
  'compiled/index.js': `${COMPILED} exports.default = class Greeter { static id = 1 }; exports.named = 2;`,
  'named/index.js': `${COMPILED} exports.count = 0; exports.add = () => ++exports.count;`,
  'function/index.js': "module.exports = () => 'called'; module.exports['hid' + 'den'] = 3;",
  'instance/index.js': "module.exports = new (class { query() { return 'inherited'; } then() {} })();",
  'dual/package.json': '{ "exports": { "import": "./a.mjs", "require": "./a.cjs" } }',
  'dual/a.mjs': "export const build = 'import';",
  'dual/a.cjs': "exports.build = 'require';",
  'single/package.json': '{ "type": "module", "exports": { "module-sync": "./a.js", "require": "./a.cjs" } }',
  'single/a.js': 'export const instance = {};',
  'single/a.cjs': 'exports.instance = {};',
};

const LOCAL = {
  'assigned.ts': "export = () => 'assigned';",
  'required.ts': "import f from 'function'; export { instance } from 'single'; export const result = f();",
  'compiled.cts': 'export default 4;',
  'list.json': '[5]',
};

const PROJECTS = {
  interop: { 'tsconfig.json': '{ "extends": "./base.json" }', 'base.json': options('commonjs', true) },
  plain: { 'tsconfig.json': options('commonjs', false) },
  node16: { 'tsconfig.json': options('node16') },
  esm: { 'tsconfig.json': options('nodenext'), 'package.json': '{ "type": "module" }' },
  none: {},
};

function options(module: string, esModuleInterop?: boolean): string {
  return JSON.stringify({ compilerOptions: { module, esModuleInterop } });
}

/** The code of a file, its value, and the projects in which the value is another one. */
const ROWS: readonly (readonly [string, string, unknown, Partial<Record<keyof typeof PROJECTS, unknown>>?])[] = [
  ["import G from 'compiled'", 'typeof G', 'function', { esm: 'object' }],
  ["import G from 'compiled'", 'G.id ?? [G.default.id, G.named]', 1, { esm: [1, 2] }],
  ["import * as f from 'function'; import g from 'function'", '[f(), g()]', ['called', 'called']],
  ["import * as assert from 'node:assert'", 'assert(true) ?? 1', 1],
  ["import { hidden } from 'function'", 'hidden', 3],
  ["import { query } from 'instance'", 'query()', 'inherited'],
  ["import { add, count } from 'named'", '[add(), count]', [1, 1]],
  ["import G = require('compiled')", '[G.default.id, G.named]', [1, 2]],
  ["import f from '../assigned.ts'; import * as list from '../list.json'", '[f(), list]', ['assigned', [5]]],
  ["import { build } from 'dual'", 'build', 'require', { esm: 'import', none: 'import' }],
  ['', "(await import('dual')).build", 'import', { interop: 'require', plain: 'require' }],
  ['', "typeof (await import('compiled')).default", 'function', { node16: 'object', esm: 'object' }],
  [
    "import { instance } from 'single'; import r = require('../required.ts')",
    '[r.result, r.instance === instance]',
    ['called', true],
  ],
  ['#!/usr/bin/env node\nenum E { a = 1 }', 'E.a', 1],
  ["import n from 'named'; import * as f from 'function'", '[typeof n.add, f.default()]', ['function', 'called']],
  ['const load = (name: string) => import(name)', "(await load('function')).default()", 'called'],
  [
    "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url)",
    "require('compiled').default.id",
    1,
  ],
  [
    "import n from '../compiled.cts'",
    '[n, typeof import.meta.url]',
    [4, 'string'],
    { esm: [{ default: 4 }, 'string'] },
  ],
];

test('TypeScript files import CommonJS modules by the rules of their project', async () => {
  const directory = temporaryDirectory();
  const write = (prefix: string, files: Readonly<Record<string, string>>) => {
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(directory, prefix, name)), { recursive: true });
      writeFileSync(join(directory, prefix, name), text);
    }
  };
  const sources = ROWS.map(([code, value], index) => [`rows/${index}.ts`, `${code};\nexport default ${value};`]);
  for (const [name, files] of Object.entries(PROJECTS)) {
    write(`${name}/node_modules`, PACKAGES);
    write(name, { 'package.json': '{}', ...files, ...LOCAL, ...Object.fromEntries(sources) });
  }
  const script = `const { importTypeScript } = await import('${new URL('typescript/import-typescript.js', build)}');
    const results = {};
    for (const name of ${JSON.stringify(Object.keys(PROJECTS))}) {
      results[name] = [];
      for (let row = 0; row < ${ROWS.length}; row++)
        results[name].push(await importTypeScript(\`\${process.cwd()}/\${name}/rows/\${row}.ts\`).then((m) => m.default, String));
    }
    console.log(JSON.stringify(results));`;
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', script], {
    cwd: directory,
  });
  const names = Object.keys(PROJECTS) as (keyof typeof PROJECTS)[];
  expect(JSON.parse(stdout)).toEqual(
    Object.fromEntries(names.map((name) => [name, ROWS.map(([, , value, others]) => others?.[name] ?? value)])),
  );
});

test.each([
  ['a.mts', 'commonjs', false, 'import exports'],
  ['a.cts', 'nodenext', true, 'require interop'],
  ['a.cts', 'esnext', true, 'require property'],
  ['a.ts', 'commonjs', true, 'require property'],
  ['a.ts', 'esnext', true, 'import exports'],
  ['a.ts', 'esnext', false, 'import interop'],
  ['a.ts', 'preserve', false, 'import interop'],
  ['/node_modules/a/a.js', 'commonjs', false, 'import exports'],
] as const)(
  'toModuleRules() for %s with module %s and "type": "module" %s',
  (file, module, isInEsPackage, expected) => {
    const tsconfig = { kind: 'found', directory: '/', compilerOptions: { module }, mapSpecifier: () => [] } as const;
    const rule = toModuleRules(file, { tsconfig, isInEsPackage }).static;
    expect(`${rule.condition} ${rule.default}`).toBe(expected);
  },
);
