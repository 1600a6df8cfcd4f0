import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from '@jest/globals';
import { entryOf, PUBLIC_MODULES, releasedEntryOf } from './public-modules.ts';
import { releases } from './releases.ts';
import { typeProblems } from './type-problems.ts';

const repository = fileURLToPath(new URL('../..', import.meta.url));

// A renamed function or option keeps its old name as @deprecated. A parameter that accepts a new form still accepts the
// old one.
test.each(releases)(
  'the public types are compatible with $release (if this fails, see CONTRIBUTING.md)',
  ({ directory }) => {
    const types = join(directory, 'types');
    const modules = PUBLIC_MODULES.map((name) => ({
      name,
      released: releasedEntryOf(name, types),
      today: entryOf(name, repository),
    })).filter(({ released }) => existsSync(released));
    expect(typeProblems(modules, types).flat()).toEqual([]);
  },
  60_000,
);
