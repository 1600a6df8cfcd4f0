/** Quotes text as one shell word. The text may come from a URL, so control characters are escaped. */
export function shellWord(text: string): string {
  if (/^[\w.,:/@%+=-]+$/.test(text)) return text;
  if (!/\p{C}/u.test(text)) return `'${text.replaceAll("'", `'\\''`)}'`;
  // Escape quotes by code point: a shell without $'…' support would read \' as the closing quote.
  return `$'${text.replace(/[\p{C}'\\]/gu, escapeCodePoint)}'`;
}

function escapeCodePoint(character: string): string {
  const code = (character.codePointAt(0) ?? 0).toString(16);
  return code.length > 4 ? `\\U${code.padStart(8, '0')}` : `\\u${code.padStart(4, '0')}`;
}
