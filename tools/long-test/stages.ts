import {
  checkDebian,
  checkPackages,
  checkPrograms,
  checkPython,
  checkRoot,
  checkSignatures,
  type Precondition,
} from './preconditions.ts';

/** A part of the long test. Its commands run in parallel. */
export interface Stage {
  readonly name: string;
  readonly description: string;
  readonly commands: readonly (readonly string[])[];
  /** Without these, the stage is skipped. */
  readonly needs?: readonly Precondition[];
  /** Without these, some tests skip themselves, so the stage cannot pass in full. */
  readonly someTestsNeed?: readonly Precondition[];
}

interface StageOptions {
  readonly seed: number;
  readonly runs: number;
}

/** The stages need this to run first. */
export const SETUP: Stage = {
  name: 'setup',
  description: 'Install third-party programs, and build',
  commands: [
    ['bash', '.ci/install-peers'],
    ['npm', 'run', '-s', 'compile'],
  ],
};

const jest = (...args: readonly string[]): readonly string[] => ['npm', 'run', '-s', 'jest', '--', ...args];

/** For tests that keep a core busy. With more of them at once, their clusters starve and miss deadlines. */
const ONE_FILE_PER_CORE = '--maxWorkers=100%';

/** Returns the stages in the order in which they run. Those with real processes fail most often, so they come first. */
export function listStages({ seed, runs }: StageOptions): readonly Stage[] {
  const simulate = (simulator: string, count = runs, first = seed): readonly string[] => [
    ...['npm', 'run', '-s', 'sim', '--', simulator],
    ...['--seed', `${first}`, '--runs', `${count}`],
  ];
  const quarter = Math.ceil(runs / 4);
  return [
    {
      name: 'details',
      description: 'The slow end-to-end tests: browser pages, fleets, deployments and recipes',
      commands: [jest('--selectProjects', 'details')],
      needs: [checkPackages],
      someTestsNeed: [checkPrograms, checkRoot],
    },
    {
      name: 'slow-links',
      description:
        'Large payloads on slow links between real coordinators, with pauses, then a comparison of the replicas',
      commands: [jest('--selectProjects', 'slow-links')],
    },
    {
      name: 'third-party',
      description: "Other projects' clients and test suites, on Reeve and on Apache ZooKeeper",
      commands: [jest(ONE_FILE_PER_CORE, '--selectProjects', 'third-party')],
      needs: [checkDebian, checkPackages],
      someTestsNeed: [checkPrograms, checkRoot],
    },
    {
      name: 'soak',
      description: 'Fuzzing, chaos and operating procedures with real processes',
      commands: [jest(ONE_FILE_PER_CORE, '--selectProjects', 'soak')],
      needs: [checkPackages],
      someTestsNeed: [checkPrograms, checkRoot],
    },
    {
      name: 'installers',
      description: 'Installation with pnpm, with npm from a git URL, by the Dockerfile, and beside NestJS and Jest',
      commands: [jest('--selectProjects', 'installers')],
    },
    {
      name: 'pnpm-git',
      description: 'Installation with pnpm from a git URL',
      commands: [jest('--selectProjects', 'pnpm-git')],
      needs: [checkSignatures],
    },
    {
      name: 'python',
      description: 'All tests of the Python SDK, on the oldest and the newest Python that it supports',
      commands: [['bash', '.ci/check-python', 'long']],
      needs: [checkPython],
    },
    {
      name: 'properties',
      description: 'The unit tests that use the seed, with five times as many cases for each property',
      commands: [jest('--filter', './test/jest/seeded-files.cjs', '--selectProjects', 'unit', 'services')],
    },
    {
      name: 'simulators',
      description: 'Random runs of both simulators, and the search for past bugs with their fixes reverted',
      commands: [
        simulate('coordinator'),
        simulate('tasks', quarter),
        [...simulate('tasks', 3 * quarter, seed + quarter), '--profile', 'swarm', '--few-buckets'],
        [...simulate('tasks', Math.ceil(runs / 10)), '--profile', 'blobs'],
        jest('--selectProjects', 'reverts'),
      ],
    },
  ];
}
