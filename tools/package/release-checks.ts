// The checks of a release take hours, so a release that was interrupted continues where it stopped.
import { checkRoot } from '../long-test/preconditions.ts';
import { formatResults, isSkipped, type Runner, runStage, type StageResult } from '../long-test/run-stages.ts';
import { SETUP, type Stage } from '../long-test/stages.ts';

/** The runs of checks so far, oldest first. They hold only for this commit, seed and version of Node.js. */
export interface Progress {
  readonly commit: string;
  readonly node: string;
  readonly seed: number;
  readonly results: readonly StageResult[];
}

const CI: Stage = {
  name: 'ci',
  description: 'Everything that CI runs, with its fixed seed and sizes',
  commands: [['env', '-u', 'REEVE_SEED', '-u', 'REEVE_THOROUGH', 'bash', '.ci/run']],
  someTestsNeed: [checkRoot],
};

const BUILD: Stage = { name: 'build', description: 'Build the package', commands: [['npm', 'run', 'build']] };

/** Returns the progress from which a release starts. */
export function resume(release: Omit<Progress, 'results'>, saved: Progress | undefined): Progress {
  const isSame = saved?.commit === release.commit && saved.node === release.node && saved.seed === release.seed;
  return { ...release, results: isSame ? saved.results : [] };
}

/**
 * Runs the checks that have not passed yet and then the build, until one fails. Saves the progress after each. A check
 * that was skipped as a whole is tried again.
 */
export async function runChecks(
  longTest: readonly Stage[],
  start: Progress,
  runner: Runner & { save(progress: Progress): void },
): Promise<{ readonly results: readonly StageResult[]; readonly hasPassed: boolean }> {
  const done = start.results.filter(({ outcome }) => outcome === 'passed' || outcome === 'partial');
  const isOpen = (stage: Stage): boolean => !done.some(({ name }) => name === stage.name);
  const results = [...start.results];
  // The programs and the build that an earlier run made may be gone.
  for (const stage of [...[CI].filter(isOpen), SETUP, ...longTest.filter(isOpen), BUILD]) {
    results.push(await runStage(stage, runner));
    runner.save({ ...start, results });
    if (results.at(-1)?.outcome === 'failed') return { results, hasPassed: false };
  }
  return { results, hasPassed: true };
}

/** Lists the stages whose latest run has left something unchecked. */
export function formatSkipped(results: readonly StageResult[]): string {
  const latest = new Map(results.map((result) => [result.name, result]));
  const skipped = [...latest.values()].filter(isSkipped);
  return skipped.length === 0 ? 'No stage was skipped.' : `Not checked on this machine:\n${formatResults(skipped)}`;
}
