import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { expectOutput, hasOutput, manual, repository, startCluster, tutorial } from './examples.ts';
import { linkModules } from './modules.ts';
import { typeProblems } from './type-problems.ts';

describe('the getting-started tutorial', () => {
  let address = '';

  beforeAll(async () => {
    const project = temporaryDirectory();
    linkModules(project);
    writeFileSync(join(project, 'handlers.ts'), tutorial.at(-1)?.files['handlers.ts'] ?? '');
    address = (await startCluster('--handlers', join(project, 'handlers.ts'))).connect;
  }, 90_000);

  test.each(tutorial.filter(hasOutput))(
    '$title prints the documented output',
    (example) => {
      // jiti stands in for tsx, so that the test installs nothing.
      const source = example.source
        .replaceAll('npx tsx', join(repository, 'node_modules/.bin/jiti'))
        .replaceAll('npx reeve', 'reeve');
      return expectOutput({ ...example, source }, address);
    },
    120_000,
  );
});

test('every TypeScript example type-checks against the package', async () => {
  expect(await typeProblems([...tutorial, ...manual])).toBe('');
}, 90_000);
