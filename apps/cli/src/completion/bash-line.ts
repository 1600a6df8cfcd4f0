/** A bash command line up to the cursor. */
export interface BashLine {
  /** The complete words, unquoted. The first is the command. */
  readonly words: readonly string[];
  /** The word at the cursor, unquoted. */
  readonly current: string;
  /**
   * Length of the prefix of `current` that bash keeps. It replaces the text after an open quote or the last word break.
   */
  readonly kept: number;
  /** The quote that is open at the cursor. */
  readonly quote: '"' | "'" | undefined;
}

/** Matches one token: an escape, a quoted string, whitespace, or any other character. */
const PIECE = /\\(?<escaped>.?)|"(?<double>(?:\\.|[^"\\])*)(?<end2>"?)|'(?<single>[^']*)(?<end1>'?)|(?<blank>\s+)|./gsu;
/** Characters that never need escaping. */
const PLAIN = /[\p{L}\p{N}_@%+=:,./-]/u;
/** Characters that are special inside quotes. `!` triggers history expansion, which a backslash cannot prevent. */
const SPECIAL_IN = { '"': /["$`\\!]/, "'": /'/ } as const;

/** Parses a bash command line up to the cursor. `wordBreaks` is `COMP_WORDBREAKS`. */
export function readBashLine(line: string, wordBreaks: string): BashLine {
  const words: string[] = [];
  let current: string | undefined;
  let kept = 0;
  for (const { 0: piece, groups = {} } of line.matchAll(PIECE)) {
    const { escaped, double, single, blank } = groups;
    if (blank !== undefined) {
      if (current !== undefined) words.push(current);
      current = undefined;
      kept = 0;
      continue;
    }
    const before: string = current ?? '';
    current = before + (escaped ?? single ?? double?.replace(/\\([$`"\\])/g, '$1') ?? piece);
    if (double !== undefined && groups.end2 === '') return { words, current, kept: before.length, quote: '"' };
    if (single !== undefined && groups.end1 === '') return { words, current, kept: before.length, quote: "'" };
    if (piece.length === 1 && wordBreaks.includes(piece)) kept = current.length;
  }
  return { words, current: current ?? '', kept, quote: undefined };
}

/**
 * Returns the escaped completions for the current word. Inside an open quote, omits names that cannot be written there.
 */
export function bashReplies({ current, kept, quote }: BashLine, names: readonly string[]): readonly string[] {
  const rests = names.filter((name) => name.startsWith(current)).map((name) => name.slice(kept));
  if (quote !== undefined) return rests.filter((rest) => !SPECIAL_IN[quote].test(rest));
  return rests.map((rest) => [...rest].map((one) => (PLAIN.test(one) ? one : `\\${one}`)).join(''));
}
