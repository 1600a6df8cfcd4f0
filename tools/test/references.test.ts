import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import type { Command } from 'commander';
import { cliReference, loadProgram } from '../docs/cli-reference.ts';
import { httpReference } from '../docs/http-reference.ts';
import { llmsTxt } from '../docs/llms-txt.ts';
import { LOG_EVENT_ACTIONS } from '../docs/log-event-actions.ts';
import { findLogEvents, logEventsReference } from '../docs/log-events-reference.ts';
import { findMetrics, metricsReference } from '../docs/metrics-reference.ts';
import { serveJsonSchema, serveReference } from '../docs/serve-reference.ts';
import { createSharedTables } from '../docs/shared-rows.ts';
import { listPages, read, root } from '../source-files.ts';

const logEvents = findLogEvents();

test.each([
  ['docs/reference/cli.md', cliReference],
  ['docs/reference/http.md', httpReference],
  ['docs/reference/serve-file.md', serveReference],
  ['deploy/reeve.schema.json', serveJsonSchema],
  ['docs/reference/metrics.md', metricsReference],
  ['docs/reference/log-events.md', () => logEventsReference(logEvents)],
  ['llms.txt', () => llmsTxt(read('README.md') ?? '', read('docs/README.md') ?? '')],
])(
  '%s matches its source (if not, run "npm run docs")',
  async (path, render) => {
    const text = await render();
    // biome-ignore lint/suspicious/noUndeclaredEnvVars: Turborepo does not run this test.
    if (process.env.REEVE_WRITE_DOCS === '1') writeFileSync(join(root, path), text);
    expect(read(path)).toBe(text);
  },
  120_000,
);

test('tools/docs/log-event-actions.ts covers exactly the logged warnings and errors', () => {
  const logged = new Set(logEvents.filter(({ level }) => level !== 'info').map(({ event }) => event));
  expect(Object.keys(LOG_EVENT_ACTIONS).sort()).toEqual([...logged].sort());
});

test('findMetrics() reads options objects, helper calls and positional arguments', () => {
  const source = `
    const named = (name, help, ...more) => ({ name, help, labelNames: ['namespace', ...more] });
    new Counter({ name: 'a_total', help: 'One, ' + 'two', labelNames: ['queue'] });
    new Gauge(named('b', 'Three', 'state'));
    summary('c', values, 'Four');
    new Gauge({ name, help });`;
  expect(findMetrics(source)).toEqual([
    { name: 'a_total', type: 'counter', help: 'One, two', labels: ['queue'] },
    { name: 'b', type: 'gauge', help: 'Three', labels: ['namespace', 'state'] },
    { name: 'c', type: 'summary', help: 'Four', labels: [] },
  ]);
});

test('createSharedTables() links identical long rows to the section that printed them', () => {
  const render = createSharedTables(['Name', 'Text']);
  const long = ['a', 'x'.repeat(200)];
  const short = ['b', 'y'];
  expect(render('first', [long, short])).toContain(`| a | ${long[1]} |`);
  expect(render('second', [short, long])).toBe('As in [`first`](#first): b, a.');
  expect(render('third', [long])).toBe('As in [`first`](#first): a.');
  expect(render('fourth', [['a', 'z'], short])).toBe('| Name | Text |\n|---|---|\n| a | z |\n| b | y |');
});

test('every reeve command line in the manual uses existing commands and flags', async () => {
  const program = await loadProgram();
  expect(unknownWords(program, 'tasks lsit')).toEqual(['lsit']);
  expect(unknownWords(program, 'submit --wiat -- ls --all')).toEqual(['--wiat']);
  const problems = listPages().flatMap((path) =>
    [...(read(path) ?? '').matchAll(/(?:^|`|\$[ (]|npx )reeve ([a-z][^`#|;&)\n]*)/gm)].flatMap(([, line = '']) =>
      unknownWords(program, line).map((word) => `${path}: "${word}" in "reeve ${line}"`),
    ),
  );
  expect(problems).toEqual([]);
}, 120_000);

function unknownWords(command: Command, line: string): string[] {
  const [own = ''] = line.replace(/'[^']*'|"[^"]*"/g, 'VALUE').split(/(?:^| )-- |\$\(/);
  const [first = '', ...rest] = own.trim().split(/\s+/);
  if (command.commands.length > 0 && /^[a-z]/.test(first)) {
    const child = command.commands.find((one) => [one.name(), ...one.aliases()].includes(first));
    return child === undefined ? [first] : unknownWords(child, rest.join(' '));
  }
  const known = new Set(['--help', ...command.options.flatMap(({ short, long }) => [short, long])]);
  return [first, ...rest].filter((word) => /^--[a-z]/.test(word) && !known.has(word));
}
