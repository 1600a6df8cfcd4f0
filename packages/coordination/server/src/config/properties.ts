import { parseLines } from 'dot-properties';
import type { ConfigLine } from '../peers/server-lines.ts';
import { redactKey, redactValue, SECRET_WORD } from './secret-keys.ts';

/** A line of a properties file. `fault` is set if Java would reject it. */
export interface PropertyLine extends ConfigLine {
  readonly fault?: string;
}

/** A pair as parsed by `dot-properties`. `range` has the start and end offsets of the key and the value. */
interface Pair {
  readonly key: string;
  readonly value: string;
  readonly range: readonly [number, number, number, number];
}

/** Parses a file like `java.util.Properties`, and trims keys and values as ZooKeeper does. Keeps duplicate keys. */
export function propertyLines(file: string): PropertyLine[] {
  const text = unixLines(file);
  let line = 1;
  let counted = 0;
  return pairsIn(text).map(({ key, value, range: [start, , , end] }) => {
    line += text.slice(counted, start).split('\n').length - 1;
    counted = start;
    const found = { key: key.trim().replace(/^zookeeper\./, ''), value: value.trim(), line };
    return MALFORMED_ESCAPE.test(text.slice(start, end)) ? { ...found, fault: MALFORMED_ALLOWED } : found;
  });
}

/** Warns about trailing comments and quotes, which a properties file treats as part of the value. */
export function findValueMistake({ key, value }: ConfigLine): string | undefined {
  if (redactValue(key, value) !== value) return undefined;
  if (/\s[#!]/.test(value)) return 'the trailing comment is part of the value; move it to its own line';
  return /^(["']).*\1$/.test(value) ? 'the quotes are part of the value; remove them' : undefined;
}

/** Returns the file's text with secrets redacted. */
export function withoutSecrets(file: string): string {
  const text = unixLines(file);
  let shown = '';
  let copied = 0;
  for (const { key, value, range } of pairsIn(text)) {
    const [keyStart, , valueStart, valueEnd] = range;
    const start = redactKey(key.trim()) === key.trim() ? valueStart : keyStart;
    const isShown = start === valueStart && redactValue(key, value) === value;
    shown += text.slice(copied, start) + (isShown ? text.slice(start, valueEnd) : '***');
    copied = valueEnd;
  }
  return `${shown}${text.slice(copied)}`.replace(SECRET_IN_COMMENT, '$1***');
}

/** `\u` without four hexadecimal digits, as in `C:\users`. Java rejects such a file. */
const MALFORMED_ESCAPE = /(?<!\\)(?:\\\\)*\\u(?![0-9a-f]{4})/i;
const MALFORMED_ALLOWED = 'a backslash starts an escape sequence; write / or \\\\ instead';
/** A secret in a comment: a commented-out setting, or text such as `password: …`. */
const SECRET_IN_COMMENT = new RegExp(
  `^([ \\t\\f]*[#!].*?(?:(?:${SECRET_WORD})[^\\s=:]*\\s*[=:]|\\.[^\\s=:]*(?:${SECRET_WORD})[^\\s=:]*\\s)\\s*).+$`,
  'gim',
);

function pairsIn(text: string): readonly Pair[] {
  return parseLines(text, true).filter(({ type }) => type === 'PAIR') as unknown as readonly Pair[];
}

/** Normalizes line endings, because `dot-properties` handles line continuations only with LF. */
function unixLines(text: string): string {
  return text.replace(/\r\n?/g, '\n');
}
