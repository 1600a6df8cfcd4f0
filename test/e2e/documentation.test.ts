import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from '@jest/globals';
import { startReeveCoordinator } from '@reeve/testkit';
import { inWordsOf } from './documentation/output.ts';
import { examplesIn } from './documentation/page.ts';
import { runExample } from './documentation/run-example.ts';
import { typeProblems } from './documentation/type-problems.ts';

const repository = fileURLToPath(new URL('../..', import.meta.url));
const directory = join(repository, 'docs/coordination');

const pages = readdirSync(directory)
  .filter((name) => name.endsWith('.md'))
  .map((name) => ({ name, examples: examplesIn(name, readFileSync(join(directory, name), 'utf8')) }));
const examples = pages.flatMap((page) => page.examples);

describe('the documentation of the services', () => {
  test.each(pages)('$name has an example', (page) => {
    expect(page.examples).not.toEqual([]);
  });

  test.each(examples)(
    '$title prints what the page says',
    async (example) => {
      const coordinator = await startReeveCoordinator();
      const { code, printed } = await runExample(example, coordinator.address);
      await coordinator.stop();
      const expected = example.output ?? '(a fence "text" with what it prints must come after it)\n';
      expect(inWordsOf(expected, printed)).toBe(expected);
      expect(code).toBe(0);
    },
    120_000,
  );

  test('its examples in TypeScript are right by their types', async () => {
    expect(await typeProblems(examples)).toBe('');
  }, 90_000);
});
