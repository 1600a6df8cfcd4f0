// Builds llms.txt (https://llmstxt.org), the entry point of the manual for coding assistants. It reads only the README's
// introduction and the manual's index, so editing any other page does not make it stale.
import { posix } from 'node:path';
import { page } from './markdown.ts';

const LINK = /\[([^\]]+)\]\(([^)\s]+)\)/g;

/** The package does not have the pages of this section. */
const UNSHIPPED = 'Internals';

/** Renders llms.txt from the texts of README.md and docs/README.md. Its links are relative to the package's root. */
export function llmsTxt(readme: string, index: string): string {
  const [introduction = ''] = readme.split(/^(?:<picture>|## )/m);
  const [title = '', summary = '', ...quickStart] = introduction.trim().split('\n\n');
  const [preface = '', ...sections] = index.replace(LINK, toRootLink).split(/^## /m);
  return page(
    title,
    `> ${summary.replaceAll('\n', ' ')}`,
    ...quickStart,
    preface.replace(/^# .*/, '').trim(),
    'Links are relative to this file, which is in `node_modules/reeve`. The type declarations in `dist` document every option.',
    ...sections.filter((section) => !section.startsWith(UNSHIPPED)).map(renderSection),
  );
}

function toRootLink(link: string, text: string, target: string): string {
  return /^[a-z]+:/.test(target) ? link : `[${text}](${posix.join('docs', target)})`;
}

function renderSection(section: string): string {
  const [heading = '', ...lines] = section.split('\n');
  return `## ${heading}\n\n${lines.flatMap(listLinks).join('\n')}`;
}

/** One list item for each link of a line. In a table row, the cells without a link describe the others. */
function listLinks(line: string): string[] {
  const cells = line.startsWith('|') ? line.split('|').map((cell) => cell.trim()) : [];
  const notes = cells.filter((cell) => cell !== '' && cell.search(LINK) === -1).join('. ');
  return [...line.matchAll(LINK)].map(([link]) => (notes === '' ? `- ${link}` : `- ${link}: ${notes}`));
}
