/** Collapses runs of spaces, because column widths depend on the data. */
export function alike(text: string): string {
  return text.replace(/ {2,}/g, '  ');
}

/**
 * Replaces each printed line that matches its expected line, `…` wildcards included, with that line.
 * The result equals `expected` if the page is right; otherwise a diff shows only the wrong lines.
 */
export function inWordsOf(expected: string, printed: string): string {
  const expectedLines = expected.split('\n');
  const lines = printed.split('\n');
  const surplus = lines.length - expectedLines.length;
  const top = expectedLines.findIndex((line, at) => !matchesLine(line, lines[at]));
  if (top === -1) return surplus > 0 ? [...expectedLines, ...lines.slice(expectedLines.length)].join('\n') : expected;
  return lines
    .map((line, at) => {
      // Lines are aligned from the top until the first difference, then from the bottom.
      const counterpart = expectedLines[at < top ? at : at - surplus];
      return counterpart !== undefined && matchesLine(counterpart, line) ? counterpart : line;
    })
    .join('\n');
}

function matchesLine(expected: string, printed: string | undefined): boolean {
  if (printed === undefined || !expected.includes('…')) return expected === printed;
  const parts = expected.split('…').map((part) => part.replace(/[.*+?^${}()|[\]\\]/g, '\\$&'));
  return new RegExp(`^${parts.join('.*')}$`, 's').test(printed);
}
