import { anchorFor } from '../map-paths.ts';
import { table } from './markdown.ts';

type Row = readonly string[];

/** Below this many characters, reading the rows again is quicker than following a link. */
const MIN_LINKED_LENGTH = 120;

/** Renders the table of the section with the given heading. */
export type SectionTable = (heading: string, rows: readonly Row[]) => string;

/**
 * Creates a renderer for the tables of one page, to be called in page order. Rows that an earlier section printed are
 * replaced by their first cells and a link to that section.
 */
export function createSharedTables(head: Row): SectionTable {
  const printed = new Map<string, ReadonlySet<string>>();
  return (heading, rows) => {
    const links: string[] = [];
    let own = rows;
    for (;;) {
      const [best] = [...printed]
        .map(([earlier, keys]) => ({ earlier, shared: own.filter((row) => keys.has(rowKey(row))) }))
        .toSorted((a, b) => textLength(b.shared) - textLength(a.shared));
      if (best === undefined || textLength(best.shared) < MIN_LINKED_LENGTH) break;
      const names = best.shared.map(([name]) => name).join(', ');
      links.push(`As in [\`${best.earlier}\`](#${anchorFor(best.earlier)}): ${names}.`);
      own = own.filter((row) => !best.shared.includes(row));
    }
    printed.set(heading, new Set(own.map(rowKey)));
    return [table(head, own), ...links].filter((block) => block !== '').join('\n\n');
  };
}

function rowKey(row: Row): string {
  return row.join('\n');
}

function textLength(rows: readonly Row[]): number {
  return rows.flat().join('').length;
}
