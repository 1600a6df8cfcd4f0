import { expect, test } from '@jest/globals';
import { listPages, read } from '../source-files.ts';

/** A guide that outgrows this limit has exact rules to move to the reference, or covers more than one goal. */
const WORDS_MAX = 900;

/** Counts the words that a reader sees, including those of headings and tables, but not those of code blocks. */
function countProseWords(markdown: string): number {
  const prose = markdown.replace(/^ *```.*\n[\s\S]*?^ *```$/gm, '').replace(/\]\([^)]*\)/g, ']');
  return prose.split(/[\s|]+/).filter((word) => /[\p{L}\p{N}]/u.test(word)).length;
}

test('countProseWords() counts headings, tables and link texts, and skips code blocks', () => {
  const page =
    '# One\n\n```ts\nconst a = 1;\n```\n\n- [Two three](a.md)\n\n|Four|`five`|\n|---|---|\n\n```sh\nls\n```\n';
  expect(countProseWords(page)).toBe(5);
});

test(`no guide has more than ${WORDS_MAX} words of prose`, () => {
  const guides = listPages()
    .filter((path) => path.startsWith('docs/guides/'))
    .map((path) => ({ path, words: countProseWords(read(path) ?? '') }));
  expect(guides).not.toEqual([]);
  expect(guides.filter(({ words }) => words > WORDS_MAX)).toEqual([]);
});
