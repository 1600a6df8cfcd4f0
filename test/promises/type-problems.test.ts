import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { typeProblems } from './type-problems.ts';

/** A title, the declarations before and after a change, and the expected report. */
type Change = readonly [title: string, released: string, today: string, said?: string];

const ADDITIONS: readonly Change[] = [
  ['a new export', '', 'declare function f(): void;'],
  ['a new result field', 'declare function f(): { a: 1 };', 'declare function f(): { a: 1; b: 2 };'],
  ['an option', 'declare function f(o: { a?: 1 }): void;', 'declare function f(o: { a?: 1; b?: 2 }): void;'],
  ['a new optional parameter', 'declare function f(a: 1): void;', 'declare function f(a: 1, b?: 2): void;'],
  ['a wider parameter type', 'declare function f(a: string): void;', 'declare function f(a: string | number): void;'],
  ['a narrower return type', 'declare function f(): string | undefined;', 'declare function f(): string;'],
  ['an overload', 'declare function f(a: 1): 1;', 'declare function f(a: 2): 2; export function f(a: 1): 1;'],
  [
    'a new method on an opaque handle',
    'declare class C { a(): void } export function f(c: C): void;',
    'declare class C { a(): void; b(): void; #c: 1 } export function f(c: C): void;',
  ],
  ['a new member of a string union', "declare function f(): 'a' | 'b';", "declare function f(): 'a' | 'b' | 'c';"],
  [
    'a new member of a discriminated union',
    "declare function f(): { kind: 'a' };",
    "declare function f(): { kind: 'a' } | { kind: 'b' };",
  ],
  [
    'a rename that keeps the old name',
    'interface A { a: 1 } export function f(a: A): A;',
    'interface B { a: 1 } /** @deprecated */ export type A = B; export function f(a: B): B;',
  ],
  [
    'a change to a constructor that applications cannot call',
    'declare class C { constructor(a: Inner); } interface Inner { a: 1 }',
    'declare class C { constructor(a: Other, b: 1); } interface Other { b: 1 }',
  ],
];

const BREAKS: readonly Change[] = [
  [
    'a changed record value type',
    'declare function f(): Record<string, string>;',
    'declare function f(): Record<string, number>;',
    'm f()[…] was string, is number',
  ],
  ['an export', 'declare function f(): void;', '', 'm f is gone'],
  ['a type', 'interface A { a: 1 }', '', 'm A is gone'],
  [
    'a removed result field',
    'interface A { a: 1; b: 1 } export function f(): A;',
    'interface A { a: 1 } export function f(): A;',
    'A.b is gone',
  ],
  [
    'a result field that became optional',
    'declare function f(): { a: 1 };',
    'declare function f(): { a?: 1 };',
    'm f().a may be missing today',
  ],
  [
    'a changed field type',
    'declare function f(): Promise<{ a: string }[]>;',
    'declare function f(): Promise<{ a: number }[]>;',
    'm f().a was string, is number',
  ],
  [
    'an option',
    'declare function f(o?: { a?: 1 }): void;',
    'declare function f(o?: { b?: 1 }): void;',
    'm f(o).a is gone',
  ],
  [
    'a new required option',
    'declare function f(o: { a?: 1 }): void;',
    'declare function f(o: { a?: 1; b: 1 }): void;',
    'm f(o).b must be given today',
  ],
  ['a parameter', 'declare function f(a: 1, b?: 2): void;', 'declare function f(a: 1): void;', 'm f(b) is gone'],
  [
    'a new required parameter',
    'declare function f(): void;',
    'declare function f(a: 1): void;',
    'm f(a) must be given today',
  ],
  [
    'a narrower parameter type',
    'declare function f(a: string | number): void;',
    'declare function f(a: string): void;',
    'm f(a) may not be number today',
  ],
  [
    'a wider return type',
    'declare function f(): string;',
    'declare function f(): string | undefined;',
    'm f() may be undefined today',
  ],
  [
    'a field removed from a callback argument',
    'declare function f(g: (a: { b: 1 }) => void): void;',
    'declare function f(g: (a: {}) => void): void;',
    'm f(g)(a).b is gone',
  ],
  ['a method', 'declare class C { a(): void; b(): void }', 'declare class C { a(): void }', 'C.b is gone'],
  [
    'a changed method parameter',
    'declare class C { a(o: { b?: 1 }): void }',
    'declare class C { a(o: { c?: 1 }): void }',
    'C.a(o).b is gone',
  ],
  [
    'a changed constructor parameter',
    'declare class C { constructor(a: string, b: AbortSignal); }',
    'declare class C { constructor(a: number, b: AbortSignal); }',
    'new C(a) was string, is number',
  ],
  ['a change to a type that no function uses', 'interface A { a: 1 }', 'interface A { b: 1 }', 'A.a is gone'],
  [
    'a removed member of a string union',
    "declare function f(): { code: 'a' | 'b' };",
    "declare function f(): { code: 'a' | 'c' };",
    'm f().code is never "b" today',
  ],
  [
    'a removed member of a discriminated union',
    "declare function f(): { kind: 'a' } | { kind: 'b' };",
    "declare function f(): { kind: 'a' };",
    'm f() is never { kind: "b"; } today',
  ],
  [
    'a field removed from one union member',
    "declare function f(): { kind: 'a'; b: 1 } | { kind: 'c' };",
    "declare function f(): { kind: 'a' } | { kind: 'c' };",
    'm f().b is gone',
  ],
];

/** Returns the report for each change. All changes are compiled together, each as its own module. */
function reportChanges(changes: readonly Change[]): readonly (readonly string[])[] {
  const [before, after] = [temporaryDirectory(), temporaryDirectory()];
  const written = (folder: string, at: number, declarations: string): string => {
    const file = join(folder, `${at}.d.ts`);
    writeFileSync(file, declarations === '' ? 'export {};' : `export ${declarations}\nexport {};`);
    return file;
  };
  const modules = changes.map(([, released, today], at) => ({
    name: 'm',
    released: written(before, at, released),
    today: written(after, at, today),
  }));
  return typeProblems(modules, before);
}

const said = reportChanges([...ADDITIONS, ...BREAKS]);

test.each(ADDITIONS.map(([title], at) => [title, said[at]]))('compatible: %s', (_title, found) => {
  expect(found).toEqual([]);
});

test.each(BREAKS.map(([title, , , expected], at) => [title, expected, said[ADDITIONS.length + at]]))(
  'breaking: %s',
  (_title, expected, found) => {
    expect(found).toEqual([expected]);
  },
);
