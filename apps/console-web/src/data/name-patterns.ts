/** A name without the parts that change from one round of a loop to the next. */
export interface NamePattern {
  /** Such as `page * / item-*`. */
  readonly text: string;
  /** The name up to the end of each changing part, outermost first: `page 3`, `page 3 / item-7`. */
  readonly scopes: readonly string[];
}

/** A token is the text up to and including the next separators. */
const TOKEN = /[^\s:/._-]+[\s:/._-]*|[\s:/._-]+/g;
const WORD_END = /[\s:/][\s:/._-]*$/;
/** After a common start, this many different rare tokens are ids, such as those of `user:ada` and `user:grace`. */
const IDS_MIN = 8;
/** Names without a common start are usually written by hand. */
const LEADING_IDS_MIN = 50;
/** A few steps may share an id, such as a tool call and its approval. */
const USES_PER_ID_MAX = 3;

interface Cursor {
  readonly tokens: readonly string[];
  at: number;
  text: string;
  readonly scopes: string[];
}

/** Finds the pattern of each name. A part changes if it has a digit, or if similar names have many others in its place. */
export function findPatterns(names: readonly string[]): readonly NamePattern[] {
  const cursors = names.map((name): Cursor => ({ tokens: name.match(TOKEN) ?? [], at: 0, text: '', scopes: [] }));
  const pending = [cursors];
  for (let similar = pending.pop(); similar !== undefined; similar = pending.pop()) {
    const open = similar.filter(({ tokens, at }) => at < tokens.length);
    const rare = [...groupBy(open, readStem)].filter(
      ([stem, all]) => !/\d/.test(stem) && all.length <= USES_PER_ID_MAX,
    );
    const ids = new Set(
      rare.length >= (similar === cursors ? LEADING_IDS_MIN : IDS_MIN) ? rare.map(([stem]) => stem) : [],
    );
    for (const cursor of open) {
      const stem = readStem(cursor);
      if (ids.has(stem) || /\d/.test(stem)) skipWord(cursor);
      else cursor.text += cursor.tokens[cursor.at++];
    }
    pending.push(...groupBy(open, ({ text }) => text).values());
  }
  return cursors.map(({ text, scopes }) => ({ text, scopes }));
}

function readStem({ tokens, at }: Cursor): string {
  return (tokens[at] ?? '').replace(/[\s:/._-]+$/, '');
}

/** An id may contain `-`, `_` and `.`, so it extends to the end of its word. */
function skipWord(cursor: Cursor): void {
  let end: string | undefined;
  while (end === undefined && cursor.at < cursor.tokens.length)
    end = WORD_END.exec(cursor.tokens[cursor.at++] ?? '')?.[0];
  cursor.text += `*${end ?? ''}`;
  cursor.scopes.push(cursor.tokens.slice(0, cursor.at).join('').replace(WORD_END, ''));
}

/** Like `Map.groupBy`, which older browsers lack. */
export function groupBy<T, Key>(items: readonly T[], toKey: (item: T) => Key): Map<Key, T[]> {
  const groups = new Map<Key, T[]>();
  for (const item of items) {
    const key = toKey(item);
    const group = groups.get(key) ?? [];
    group.push(item);
    groups.set(key, group);
  }
  return groups;
}
