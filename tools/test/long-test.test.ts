import { readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { formatSummary, runStages } from '../long-test/run-stages.ts';
import { listStages } from '../long-test/stages.ts';

async function runWithFailing(failing: string) {
  const ran: string[] = [];
  const stages = [
    { name: 'first', description: '', commands: [['a'], ['b']] },
    { name: 'second', description: '', commands: [['c']] },
  ];
  const run = async ([program = '']: readonly string[]) => ran.push(program) > 0 && program !== failing;
  return { ran, results: await runStages(stages, { run, print: () => {}, now: () => ran.length * 1_000 }) };
}

test('runStages() runs every command after a failure, and fails only its stage', async () => {
  const { ran, results } = await runWithFailing('a');
  expect(ran).toEqual(['a', 'b', 'c']);
  expect(results).toEqual([
    { name: 'first', hasPassed: false, durationMs: 2_000 },
    { name: 'second', hasPassed: true, durationMs: 1_000 },
  ]);
});

test('formatSummary() lists the stages, their durations, the seed and how to repeat a failure', async () => {
  expect(formatSummary((await runWithFailing('c')).results, 42).split('\n')).toEqual([
    'first   passed     2 s',
    'second  FAILED     1 s',
    'total   FAILED     3 s',
    'Seed: 42',
    'To repeat: REEVE_SEED=42 npm run test:long -- second',
  ]);
});

test('CI and the long test together run every Jest project', () => {
  const read = (path: string) => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');
  const long = listStages({ seed: 1, runs: 1 }).flatMap(({ commands }) => commands.map((words) => words.join(' ')));
  const scripts = [read('.ci/run'), JSON.parse(read('package.json')).scripts['test:run'], ...long].join('\n');
  const selected = [...scripts.matchAll(/--selectProjects((?: \w[\w-]*)+)/g)].flatMap(([, names = '']) =>
    names.split(' '),
  );
  const projects = [...read('jest.config.js').matchAll(/defineProject\(\s*'([\w-]+)'/g)].map(([, name]) => name);
  expect(new Set(selected.filter((name) => name !== ''))).toEqual(new Set(projects));
});
