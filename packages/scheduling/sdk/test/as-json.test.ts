import { expect, test } from '@jest/globals';
import { type AsJson, handler, type NamedHandler, type Reeve, type TaskHandle } from '../src/index.ts';

type Same<A, B> = (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false;

interface Tree {
  readonly name: string;
  readonly branches: readonly Tree[];
}

// Checked by the compiler: `true` is not assignable if the types differ.
test('AsJson models a JSON round trip', () => {
  const dates: Same<AsJson<{ at: Date; all: Date[] }>, { at: string; all: string[] }> = true;
  const methods: Same<AsJson<{ a: 1; run(): void }>, { a: 1 }> = true;
  const gaps: Same<AsJson<(number | undefined)[]>, (number | null)[]> = true;
  const nothing: Same<AsJson<void>, void> = true;
  const anything: Same<AsJson<unknown>, unknown> = true;
  expect([dates, methods, gaps, nothing, anything]).not.toContain(false);
});

test('AsJson keeps JSON values unchanged', () => {
  const plain: Same<AsJson<{ a?: number; readonly b: 'x' | null }>, { a?: number; readonly b: 'x' | null }> = true;
  const pair: Same<AsJson<[number, string]>, [number, string]> = true;
  const recursive = (tree: AsJson<Tree>): Tree => tree;
  expect([plain, pair, typeof recursive]).not.toContain(false);
});

test('AsJson ends for a type that contains arrays of itself', () => {
  type Nested = Date | null | Nested[] | { readonly [key: string]: Nested };
  type Written = string | null | Written[] | { readonly [key: string]: Written };
  const nested = (value: AsJson<Nested>): Written => value;
  const fixed: Same<AsJson<readonly Date[]>, readonly string[]> = true;
  const open: Same<AsJson<[Date, ...undefined[]]>, [string, ...null[]]> = true;
  const optional: Same<AsJson<[1?]>['length'], 0 | 1> = true;
  expect([typeof nested, fixed, open, optional]).not.toContain(false);
});

test('AsJson keeps only the text of a field that takes text or any bytes', () => {
  const file: Same<AsJson<{ data: string | Uint8Array | ArrayBuffer | Buffer | URL }>, { data: string }> = true;
  const buffer: Same<AsJson<{ data: string | Buffer }>, { data: string | { type: 'Buffer'; data: number[] } }> = true;
  const open: Same<AsJson<{ data: unknown }>, { data: unknown }> = true;
  expect([file, buffer, open]).not.toContain(false);
});

test('a submitted handler has the JSON result type, and a direct call has the original one', () => {
  const dated = handler({ name: 'dated', run: async (_: { id: number }) => ({ at: new Date(0) }) });
  const submitted = async (reeve: Reeve): Promise<string> => {
    const task: TaskHandle<{ at: string }> = await reeve.submit(dated, { id: 1 });
    return (await task.result()).at;
  };
  const called = async (): Promise<Date> => (await dated.run({ id: 1 }, {} as never)).at;
  // Applications written before AsJson must still compile.
  const declared: NamedHandler<{ id: number }, { id: number }, { at: Date }> = dated;
  const generic = async <I, P, R>(reeve: Reeve, one: NamedHandler<I, P, R>, payload: I): Promise<R> =>
    (await reeve.submit(one, payload)).result();
  const made = <R>(run: () => R): NamedHandler<null, null, R> => handler({ name: 'made', run });
  expect([submitted, called, declared, generic, made]).toHaveLength(5);
});
