import { expect, test } from '@jest/globals';
import { logLines } from '../log-lines.ts';
import { listPackages, listSources, read } from '../source-files.ts';
import { parse } from '../syntax.ts';

/** The events of all warnings and errors that the products can log. */
function loggedEvents(): Set<string> {
  const files = listPackages().flatMap(listSources);
  const lines = files.filter(({ text }) => text.includes('event:')).flatMap(({ text }) => [...logLines(parse(text))]);
  return new Set(lines.filter(({ level }) => level !== 'info').flatMap(({ events }) => events ?? []));
}

function documentedEvents(): string[] {
  const text = read('docs/reference/log-events.md') ?? '';
  return [...text.matchAll(/^\| `([a-z0-9_]+)` \|/gm)].map(([, event]) => event as string);
}

test('docs/reference/log-events.md has one row for each event of a warning or an error, and no other', () => {
  expect(documentedEvents().sort()).toEqual([...loggedEvents()].sort());
});
