import { expect, test } from '@jest/globals';
import {
  type AsStored,
  durableHandler,
  handler,
  type NamedHandler,
  type NotStorable,
  type Reeve,
} from '../src/index.ts';

type Same<A, B> = (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false;
type IsKept<Value> = Same<AsStored<Value>, Value>;

// Checked by the compiler: `true` is not assignable if the types differ.
test('AsStored keeps the type of a value that can be stored', () => {
  const plain: IsKept<{ a?: number; readonly b: 'x' | null; c: unknown; d: Record<string, string> }> = true;
  const rich: IsKept<{ at: Date; cents: bigint; file: Buffer; day: Temporal.PlainDate }> = true;
  const collections: IsKept<[Map<Date, Set<string>>, ReadonlySet<1>, readonly (1 | undefined)[]]> = true;
  const nothing: IsKept<void> = true;
  type Nested = Date | null | Nested[] | Map<string, Nested> | { readonly [key: string]: Nested };
  const recursive = (value: AsStored<Nested>): Nested => value;
  expect([plain, rich, collections, nothing, recursive]).not.toContain(false);
});

test('AsStored marks what is refused', () => {
  const nested: Same<
    AsStored<{ link: URL; all: Set<() => void> }>,
    { link: NotStorable; all: Set<NotStorable> }
  > = true;
  const file: Same<AsStored<{ data: string | Uint8Array | ArrayBuffer | URL }>, { data: string | Uint8Array }> = true;
  const fetches = durableHandler({
    // @ts-expect-error A step cannot return a Response.
    run: async (_: null, { step }) => (await step('fetch', () => new Response())).status,
  });
  expect([nested, file, fetches]).not.toContain(false);
});

test('a submitted handler has the result type of a direct call, also in generic code', () => {
  const dated = handler({ name: 'dated', run: async (_: { id: number }) => ({ at: new Date(0) }) });
  const submitted = async (reeve: Reeve): Promise<Date> => (await (await reeve.submit(dated, { id: 1 })).result()).at;
  const generic = async <I, P, R>(reeve: Reeve, one: NamedHandler<I, P, R>, payload: I): Promise<R> =>
    (await reeve.submit(one, payload)).result();
  const made = <R>(run: () => R): NamedHandler<null, null, R> => handler({ name: 'made', run });
  expect([submitted, generic, made]).toHaveLength(3);
});
