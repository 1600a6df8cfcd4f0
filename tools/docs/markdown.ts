/** The first lines of every generated page. */
export function pageHeader(title: string, source: string): string {
  return `<!-- Generated from ${source} by "npm run docs". Do not edit. -->\n\n# ${title}`;
}

/** Joins blocks into a page, leaving out empty ones. */
export function page(...blocks: readonly string[]): string {
  return `${blocks.filter((block) => block !== '').join('\n\n')}\n`;
}

/** A Markdown table, or an empty string if there are no rows. */
export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return '';
  const line = (cells: readonly string[]) =>
    `| ${cells.map((cell) => cell.replaceAll('|', '\\|').replace(/\s*\n\s*/g, ' ')).join(' | ')} |`;
  return [line(head), `|${'---|'.repeat(head.length)}`, ...rows.map(line)].join('\n');
}

/** Formats names as a comma-separated list of code spans. */
export function codeList(names: readonly string[]): string {
  return names.map((name) => `\`${name}\``).join(', ');
}

/** Converts plain text from the source to Markdown: capitalised, and with markup escaped outside code spans. */
export function prose(text: string): string {
  const escaped = text.replace(/(`[^`]*`)|[<*$]/g, (match, code?: string) => code ?? `\\${match}`);
  return escaped.replace(/^[a-z](?=[a-z-]*(?:[ ,;]|$))/, (first) => first.toUpperCase());
}
