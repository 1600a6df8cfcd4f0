import { expect, test } from '@jest/globals';
import { checkFile, type SourceFile } from '../style-rules.ts';

function rules(text: string, file: Partial<SourceFile> = {}): string[] {
  const path = 'packages/coordination/tree/src/sample.ts';
  return checkFile({ path, kind: 'core', ...file, text }).map(({ rule }) => rule);
}

test('checkFile() reports the right line after multi-byte characters', () => {
  const violations = checkFile({ path: 'a.ts', kind: 'core', text: '// ü é 漢字\n\nexport const a = Date.now();\n' });
  expect(violations.map(({ line }) => line)).toEqual([3]);
});

test.each([
  ['an annotation', 'function f(a: boolean) {}'],
  ['an optional parameter', 'function f(a?: boolean) {}'],
  ['a union', 'function f(a: boolean | string) {}'],
  ['a literal', 'function f(a?: true) {}'],
  ['a default', 'function f(a = false) {}'],
  ['an arrow', 'const f = (a: boolean) => a;'],
  ['a constructor', 'class A { constructor(a: boolean) {} }'],
  ['a method', 'class A { m(a: boolean) {} }'],
  ['an interface', 'interface A { m(a: boolean): void }'],
  ['a function type', 'type A = (a: boolean) => void;'],
])('a boolean parameter is found in %s', (_, text) => {
  expect(rules(text)).toEqual(['boolean-parameter']);
});

test('boolean-parameter allows boolean fields, variables and return values', () => {
  const text = 'function f(a: { b: boolean }): boolean { const c: boolean = a.b; return c; }';
  expect(rules(text)).toEqual([]);
});

test('boolean-parameter allows a sole parameter named value', () => {
  expect(rules('class Writer { bool(value: boolean) {} }')).toEqual([]);
  expect(rules('function f(value: boolean, n: number) {}')).toEqual(['boolean-parameter']);
});

test('bare-error reports a thrown or rejected plain Error', () => {
  expect(rules("throw new Error('x');")).toEqual(['bare-error']);
  expect(rules("throw Error('x');")).toEqual(['bare-error']);
  expect(rules("Promise.reject(new Error('x'));")).toEqual(['bare-error']);
  expect(rules("throw new ClientError({ code: 'x' });")).toEqual([]);
  expect(rules("throw new Error('x');", { path: 'packages/foundation/base/src/assert.ts' })).toEqual([]);
});

test.each([
  "import { readFile } from 'node:fs';",
  "import type { Socket } from 'net';",
  "export { join } from 'node:path';",
  "export * from 'node:path';",
  "const a = import('./a.ts');",
  'const a = Date.now();',
  'const a = Date.now;',
  'const a = new Date();',
  'const a = new Date;',
  'const a = Date();',
  'const a = Math.random();',
  'const a = performance.now();',
  'const a = crypto.randomUUID();',
  'const a = process.env;',
  'console.log(a);',
  'globalThis.setTimeout;',
  'setImmediate(f);',
  'queueMicrotask(f);',
  "fetch('x');",
  'async function f() {}',
  'const f = async () => {};',
  'class A { async m() {} }',
])('impure-core reports %s in core code only', (text) => {
  expect(rules(text)).toEqual(['impure-core']);
  expect(rules(text, { kind: 'shell' })).toEqual([]);
});

test.each([
  'setTimeout(f, 1);',
  'setInterval(f, 1);',
  'globalThis.setTimeout(f, 1);',
  'promisify(setTimeout);',
  'AbortSignal.timeout(1);',
  "import { setTimeout as sleep } from 'node:timers/promises';",
  "import { setInterval } from 'timers';",
])('raw-timer reports %s', (text) => {
  expect(rules(text, { kind: 'shell' })).toEqual(['raw-timer']);
});

test('@reeve/base/timers is allowed in shell code only', () => {
  const text = "import { setTimeout } from '@reeve/base/timers'; setTimeout(f, 1); socket.setTimeout(1);";
  expect(rules(text, { kind: 'shell' })).toEqual([]);
  expect(rules(text)).toContain('impure-core');
  expect(rules("import { setImmediate } from 'node:timers/promises';", { kind: 'shell' })).toEqual([]);
});

test('impure-core allows type imports from shell packages', () => {
  expect(rules("import type { Client } from '@reeve/client'; import { invariant } from '@reeve/base';")).toEqual([]);
  expect(rules("import { connect } from '@reeve/client';")).toEqual(['impure-core']);
});

test('impure-core allows a given time and fields named like globals', () => {
  expect(rules('const a = new Date(now); const b = task.process.console; f({ process: 1 });')).toEqual([]);
});

test('log-event reports a log call without an event', () => {
  expect(rules("logger.warn({ file }, 'x');")).toEqual(['log-event']);
  expect(rules("logger.warn({ event: 'file_lost', file }, 'x');")).toEqual([]);
});

test('type-import reports a value of the scheduler in the store', () => {
  const file = { path: 'packages/scheduling/task-store/src/a.ts', kind: 'shell' } as const;
  expect(rules("import { plan } from '@reeve/scheduler';", file)).toEqual(['type-import']);
  expect(rules("import type { Plan } from '@reeve/scheduler';", file)).toEqual([]);
});
