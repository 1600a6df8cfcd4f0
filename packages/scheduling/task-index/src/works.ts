import type { IndexRows } from './index-rows.ts';
import { type RowTest, withValue } from './row-selection.ts';

/** Of each kind the number of its handler or program, the same for the same. */
export function worksOf({ kinds }: IndexRows): Uint16Array {
  const names = new Map<string, number>();
  return Uint16Array.from({ length: kinds.size }, (_, number) => {
    const { handler, command } = kinds.at(number) ?? {};
    const name = handler === undefined ? `$ ${command ?? ''}` : handler;
    const known = names.get(name) ?? names.size;
    names.set(name, known);
    return known;
  });
}

/** Passes the rows of tasks that run one of these. @param works as `worksOf` gives them */
export function ofWorks({ columns }: IndexRows, asked: ReadonlySet<number>, works: Uint16Array): RowTest {
  return withValue(
    columns.kind,
    Uint8Array.from(works, (work) => Number(asked.has(work))),
  );
}
