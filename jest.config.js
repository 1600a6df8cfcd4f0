import { availableParallelism } from 'node:os';

const project = {
  testEnvironment: '<rootDir>/test/jest/environment.js',
  extensionsToTreatAsEsm: ['.ts'],
  moduleFileExtensions: ['ts', 'js', 'mjs', 'cjs', 'json', 'node'],
  moduleNameMapper: {
    '^fast-check$': '<rootDir>/test/jest/seeded-fast-check.js',
    // Jest loads every module again for each test file, and zod imports sixty translations.
    '^\\.\\./locales/index\\.js$': '<rootDir>/test/jest/zod-locales.js',
    // Source code that runs inside a test takes its pages and child processes from the bundle.
    '^#test-server$': '<rootDir>/dist/test-server.js',
    '^#console-pages/(.*)$': '<rootDir>/dist/pages/$1',
  },
  transform: {
    '^.+\\.ts$': [
      '@swc/jest',
      { jsc: { target: 'es2023', parser: { syntax: 'typescript' } }, module: { type: 'es6' }, sourceMaps: 'inline' },
    ],
  },
};

const SOAK = '\\.soak\\.test\\.ts$';

/** The end-to-end pass of `npm test`: the CLI submits tasks, real workers run them, and the cluster survives `kill -9`. */
const SMOKE = ['test/e2e/cli/cli.test.ts', 'test/e2e/tasks/crash.test.ts'];

const COORDINATOR_SIMULATOR = 'packages/testing/simulator/test/';

/** Reverts past fixes one at a time, and checks that the simulator finds each bug. */
const REVERTS = 'test/simulation/reverts.test.ts';

/** Installs with pnpm and from git, which builds the project again each time. */
const INSTALLERS = 'test/package/other-ways.test.ts';

/** Slow tests of other projects' clients and servers, and of the Python and Go workers. */
const THIRD_PARTY = [
  ...['kazoo', 'java', 'c-client', 'zookeeper-shell', 'mixed-locks', 'mixed-recipes', 'patroni', 'clickhouse'],
  ...['migration', 'roles', 'same-answers', 'oauth2-proxy', 'kubernetes/helm', 'languages', 's3'],
].map((name) => `test/interop/${name}.test.ts`);

function defineProject(displayName, patterns, excluded = [SOAK]) {
  const testMatch = patterns.map((pattern) => `<rootDir>/${pattern}`);
  return { ...project, displayName, testMatch, testPathIgnorePatterns: ['/node_modules/', ...excluded] };
}

export default {
  // Only detects hangs. A loaded machine can slow a test down many times over.
  testTimeout: 60_000,
  // Tests with real processes spend much of their time waiting. Jest reads '150%' as 150 workers.
  maxWorkers: Math.ceil(availableParallelism() * 1.5),
  // Node does not free the ES modules of finished test files.
  workerIdleMemoryLimit: '1GB',
  globalSetup: '<rootDir>/test/jest/print-seed.js',
  testSequencer: '<rootDir>/test/jest/sequencer.js',
  projects: [
    // npm test
    defineProject(
      'unit',
      [
        'packages/*/*/test/**/*.test.ts',
        'apps/*/test/**/*.test.ts',
        'tools/test/**/*.test.ts',
        'test/{bench,upgrade}/**/*.test.ts',
      ],
      [SOAK, COORDINATOR_SIMULATOR],
    ),
    defineProject('smoke', SMOKE),
    // .ci/run adds
    defineProject('simulation', ['test/simulation/**/*.test.ts', `${COORDINATOR_SIMULATOR}*.test.ts`], [SOAK, REVERTS]),
    defineProject('e2e', ['test/e2e/**/*.test.ts'], [SOAK, ...SMOKE]),
    defineProject('promises', ['test/promises/**/*.test.ts']),
    defineProject('interop', ['test/interop/**/*.test.ts'], [SOAK, ...THIRD_PARTY]),
    defineProject('package', ['test/package/**/*.test.ts'], [SOAK, INSTALLERS]),
    // npm run test:long adds
    defineProject('reverts', [REVERTS]),
    defineProject('third-party', THIRD_PARTY),
    defineProject('installers', [INSTALLERS]),
    defineProject('soak', ['{apps,packages,test}/**/*.soak.test.ts'], []),
  ],
};
