// The checks of a release take hours, so a release that was interrupted continues where it stopped.
import { type Runner, runStages, type StageResult } from '../long-test/run-stages.ts';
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
};

const BUILD: Stage = { name: 'build', description: 'Build the package', commands: [['npm', 'run', 'build']] };

/** Returns the progress from which a release starts. */
export function resume(release: Omit<Progress, 'results'>, saved: Progress | undefined): Progress {
  const isSame = saved?.commit === release.commit && saved.node === release.node && saved.seed === release.seed;
  return { ...release, results: isSame ? saved.results : [] };
}

/** Runs the checks that have not passed yet and then the build, until one fails. Saves the progress after each. */
export async function runChecks(
  longTest: readonly Stage[],
  start: Progress,
  runner: Runner & { save(progress: Progress): void },
): Promise<{ readonly results: readonly StageResult[]; readonly hasPassed: boolean }> {
  const isOpen = (stage: Stage): boolean => !start.results.some((run) => run.name === stage.name && run.hasPassed);
  const results = [...start.results];
  // The programs and the build that an earlier run made may be gone.
  for (const stage of [...[CI].filter(isOpen), SETUP, ...longTest.filter(isOpen), BUILD]) {
    results.push(...(await runStages([stage], runner)));
    runner.save({ ...start, results });
    if (!results.at(-1)?.hasPassed) return { results, hasPassed: false };
  }
  return { results, hasPassed: true };
}
