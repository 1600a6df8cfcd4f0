import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { typeProblems } from './type-problems.ts';

/** A title, the declarations before and after a change, and the expected report. */
type Change = readonly [title: string, released: string, today: string, said?: string];

const ADDITIONS: readonly Change[] = [
  ['a new export', '', 'declare function f(): void;'],
  ['a field that is read', 'declare function f(): { a: 1 };', 'declare function f(): { a: 1; b: 2 };'],
  ['an option', 'declare function f(o: { a?: 1 }): void;', 'declare function f(o: { a?: 1; b?: 2 }): void;'],
  ['a parameter that may be left out', 'declare function f(a: 1): void;', 'declare function f(a: 1, b?: 2): void;'],
  ['more that is taken', 'declare function f(a: string): void;', 'declare function f(a: string | number): void;'],
  ['less that is given', 'declare function f(): string | undefined;', 'declare function f(): string;'],
  ['an overload', 'declare function f(a: 1): 1;', 'declare function f(a: 2): 2; export function f(a: 1): 1;'],
  [
    'a method of what programs only hand back',
    'declare class C { a(): void } export function f(c: C): void;',
    'declare class C { a(): void; b(): void; #c: 1 } export function f(c: C): void;',
  ],
  ['a further word of a set', "declare function f(): 'a' | 'b';", "declare function f(): 'a' | 'b' | 'c';"],
  [
    'a further kind of record',
    "declare function f(): { kind: 'a' };",
    "declare function f(): { kind: 'a' } | { kind: 'b' };",
  ],
  [
    'a new name beside the old one',
    'interface A { a: 1 } export function f(a: A): A;',
    'interface B { a: 1 } /** @deprecated */ export type A = B; export function f(a: B): B;',
  ],
  [
    'a constructor that nobody can call',
    'declare class C { constructor(a: Inner); } interface Inner { a: 1 }',
    'declare class C { constructor(a: Other, b: 1); } interface Other { b: 1 }',
  ],
];

const BREAKS: readonly Change[] = [
  [
    'what a record holds',
    'declare function f(): Record<string, string>;',
    'declare function f(): Record<string, number>;',
    'm f()[…] was string, is number',
  ],
  ['an export', 'declare function f(): void;', '', 'm f is gone'],
  ['a type', 'interface A { a: 1 }', '', 'm A is gone'],
  [
    'a field that is read',
    'interface A { a: 1; b: 1 } export function f(): A;',
    'interface A { a: 1 } export function f(): A;',
    'A.b is gone',
  ],
  [
    'a field that is there at times',
    'declare function f(): { a: 1 };',
    'declare function f(): { a?: 1 };',
    'm f().a may be missing today',
  ],
  [
    'the type of a field',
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
    'an option that must be given',
    'declare function f(o: { a?: 1 }): void;',
    'declare function f(o: { a?: 1; b: 1 }): void;',
    'm f(o).b must be given today',
  ],
  ['a parameter', 'declare function f(a: 1, b?: 2): void;', 'declare function f(a: 1): void;', 'm f(b) is gone'],
  [
    'a parameter that must be given',
    'declare function f(): void;',
    'declare function f(a: 1): void;',
    'm f(a) must be given today',
  ],
  [
    'what is taken',
    'declare function f(a: string | number): void;',
    'declare function f(a: string): void;',
    'm f(a) may not be number today',
  ],
  [
    'what is given',
    'declare function f(): string;',
    'declare function f(): string | undefined;',
    'm f() may be undefined today',
  ],
  [
    'what a callback is handed',
    'declare function f(g: (a: { b: 1 }) => void): void;',
    'declare function f(g: (a: {}) => void): void;',
    'm f(g)(a).b is gone',
  ],
  ['a method', 'declare class C { a(): void; b(): void }', 'declare class C { a(): void }', 'C.b is gone'],
  [
    'the parameter of a method',
    'declare class C { a(o: { b?: 1 }): void }',
    'declare class C { a(o: { c?: 1 }): void }',
    'C.a(o).b is gone',
  ],
  [
    'what a constructor takes',
    'declare class C { constructor(a: string, b: AbortSignal); }',
    'declare class C { constructor(a: number, b: AbortSignal); }',
    'new C(a) was string, is number',
  ],
  ['a type that no function has', 'interface A { a: 1 }', 'interface A { b: 1 }', 'A.a is gone'],
  [
    'a word of a set',
    "declare function f(): { code: 'a' | 'b' };",
    "declare function f(): { code: 'a' | 'c' };",
    'm f().code is never "b" today',
  ],
  [
    'a kind of record',
    "declare function f(): { kind: 'a' } | { kind: 'b' };",
    "declare function f(): { kind: 'a' };",
    'm f() is never { kind: "b"; } today',
  ],
  [
    'a member of a record of one kind',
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
