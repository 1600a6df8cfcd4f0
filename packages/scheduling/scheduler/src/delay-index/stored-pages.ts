import { PAGE_ROWS_MAX } from './index-page.ts';

/** A row has 16 bits for the tag. Two pages with one tag only make a compaction copy a row twice. */
const TAGS = 2 ** 16;
const COMPACTED_PAGES_MAX = 64;

interface StoredPage {
  readonly tag: number;
  /** 0 for a page that is of no use. */
  readonly rows: number;
}

/** The pages on the coordinators that this master has read, oldest first. */
export class StoredPages {
  readonly #pages = new Map<string, StoredPage>();
  #rows = 0;
  #useless = 0;
  #nextTag = 0;

  names(): readonly string[] {
    return [...this.#pages.keys()];
  }

  findTag(name: string): number | undefined {
    return this.#pages.get(name)?.tag;
  }

  /** Returns the tag of the new page. */
  add(name: string, rows: number): number {
    this.delete(name);
    const tag = this.#nextTag;
    this.#nextTag = (tag + 1) % TAGS;
    this.#pages.set(name, { tag, rows });
    this.#rows += rows;
    if (rows === 0) this.#useless += 1;
    return tag;
  }

  delete(name: string): void {
    const page = this.#pages.get(name);
    if (page === undefined) return;
    this.#pages.delete(name);
    this.#rows -= page.rows;
    if (page.rows === 0) this.#useless -= 1;
  }

  /**
   * Returns the pages to replace by one, while more than half of the stored rows are outdated. It takes the oldest, so a
   * round through all pages drops every outdated row, and copies fewer rows than it drops.
   */
  selectForCompaction(currentRows: number): readonly string[] {
    const isWasteful = this.#rows > 2 * currentRows;
    if (!isWasteful && this.#useless === 0) return [];
    const names: string[] = [];
    let rows = 0;
    for (const [name, page] of this.#pages) {
      if (!isWasteful && page.rows > 0) continue;
      rows += page.rows;
      if (names.length === COMPACTED_PAGES_MAX || (rows > PAGE_ROWS_MAX && names.length > 0)) break;
      names.push(name);
    }
    return names;
  }
}
