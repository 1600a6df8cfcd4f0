/** A code block of a page, with its documented output. */
export interface Example {
  /** The page and heading, numbered if the heading has several examples. */
  readonly title: string;
  readonly language: RunLanguage;
  readonly source: string;
  /** The `text` block that follows, if any. `…` matches any text within a line. */
  readonly output: string | undefined;
  /** The files that the page has defined so far, with fences such as `yaml schedules.yaml`. */
  readonly files: Readonly<Record<string, string>>;
}

/** A TypeScript module, or a bash script. */
type RunLanguage = 'ts' | 'sh';

interface Fence {
  readonly heading: string;
  readonly language: string;
  readonly file: string | undefined;
  readonly content: string;
}

/** Extracts each `ts` and `sh` block that does not define a file. */
export function examplesIn(page: string, markdown: string): readonly Example[] {
  const fences = fencesIn(markdown);
  const examples: Example[] = [];
  const files: Record<string, string> = {};
  for (const [at, { heading, language, file, content: source }] of fences.entries()) {
    if (file !== undefined) files[file] = source;
    if (file !== undefined || (language !== 'ts' && language !== 'sh')) continue;
    const next = fences[at + 1];
    const output = next?.language === 'text' ? next.content : undefined;
    examples.push({
      title: uniqueTitle(examples, `${page}: ${heading}`),
      language,
      source,
      output,
      files: { ...files },
    });
  }
  return examples;
}

function uniqueTitle(earlier: readonly Example[], wanted: string): string {
  const same = earlier.filter(({ title }) => title === wanted || title.startsWith(`${wanted} (`)).length;
  return same === 0 ? wanted : `${wanted} (${same + 1})`;
}

/** Parses the subset of CommonMark fences that the manual uses: backticks, optionally indented. */
function fencesIn(markdown: string): readonly Fence[] {
  const fences: Fence[] = [];
  let heading = 'the beginning';
  let open: { readonly indent: number; readonly ticks: string; readonly info: string; lines: string[] } | undefined;
  for (const line of markdown.split('\n')) {
    const [, indent = '', ticks, info = ''] = /^( *)(`{3,})([^`]*)$/.exec(line) ?? [];
    if (open === undefined) {
      heading = /^#{1,6} +(.+?) *#*$/.exec(line)?.[1] ?? heading;
      if (ticks !== undefined) open = { indent: indent.length, ticks, info: info.trim(), lines: [] };
    } else if (ticks !== undefined && info.trim() === '' && ticks.length >= open.ticks.length) {
      const [language = '', file] = open.info.split(' ');
      fences.push({ heading, language, file, content: open.lines.map((text) => `${text}\n`).join('') });
      open = undefined;
    } else open.lines.push(line.slice(Math.min(open.indent, line.search(/\S|$/))));
  }
  return fences;
}
