import { expect, test } from '@jest/globals';
import type { Stage } from '../long-test/stages.ts';
import { formatSkipped, type Progress, resume, runChecks } from '../package/release-checks.ts';

const RELEASE = { commit: 'abc', node: 'v26.0.0', seed: 7 };
const LONG_TEST: readonly Stage[] = ['first', 'second', 'third'].map((name) => ({
  name,
  description: '',
  commands: [[name]],
}));

/** Runs a release in which one command may fail. It returns the stages that it ran, and the progress that it saved last. */
async function release(saved: Progress | undefined, failing?: string, longTest: readonly Stage[] = LONG_TEST) {
  const start = resume(RELEASE, saved);
  let last = start;
  const { hasPassed } = await runChecks(longTest, start, {
    run: async ([program]) => program !== failing,
    print: () => {},
    now: () => 0,
    save: (progress) => {
      last = structuredClone(progress);
    },
  });
  return { hasPassed, saved: last, ran: last.results.slice(start.results.length).map(({ name }) => name) };
}

test('a release runs CI, the long test and the build', async () => {
  expect(await release(undefined)).toMatchObject({
    hasPassed: true,
    ran: ['ci', 'setup', 'first', 'second', 'third', 'build'],
  });
});

test('a release stops at a failed stage, and the next one continues there and keeps the failure', async () => {
  const failed = await release(undefined, 'second');
  expect(failed).toMatchObject({ hasPassed: false, ran: ['ci', 'setup', 'first', 'second'] });
  const next = await release(failed.saved);
  expect(next).toMatchObject({ hasPassed: true, ran: ['setup', 'second', 'third', 'build'] });
  expect(next.saved.results.filter(({ outcome }) => outcome === 'failed')).toMatchObject([{ name: 'second' }]);
});

test('a release continues after skipped stages, names them, and checks a skipped one again', async () => {
  const [first, second, third] = LONG_TEST as [Stage, Stage, Stage];
  const limited = [
    { ...first, needs: [async () => 'no signatures'] },
    { ...second, someTestsNeed: [async () => 'no browser'] },
    third,
  ];
  const { hasPassed, saved } = await release(undefined, undefined, limited);
  expect(hasPassed).toBe(true);
  expect(formatSkipped(saved.results)).toMatch(
    /^first +SKIPPED .* no signatures\nsecond +SKIPPED IN PART .* no browser$/m,
  );
  const next = await release(saved);
  expect(next.ran).toEqual(['setup', 'first', 'build']);
  expect(formatSkipped(next.saved.results)).not.toContain('first');
  expect(formatSkipped(next.saved.results)).toContain('no browser');
});

test('a release builds again after all checks have passed', async () => {
  expect((await release((await release(undefined)).saved)).ran).toEqual(['setup', 'build']);
});

test.each([{ commit: 'def' }, { node: 'v22.0.0' }, { seed: 8 }])('checks with %j do not count', async (other) => {
  const { saved } = await release(undefined);
  expect((await release({ ...saved, ...other })).ran).toEqual(saved.results.map(({ name }) => name));
});
