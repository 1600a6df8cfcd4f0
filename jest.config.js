import { createHash } from 'node:crypto';
import { availableParallelism } from 'node:os';

const project = {
  // Names the caches, which the projects of one checkout share.
  id: createHash('sha1')
    .update(import.meta.url)
    .digest('hex'),
  // Jest would otherwise list all of node_modules at every start.
  roots: ['apps', 'packages', 'test', 'tools'].map((directory) => `<rootDir>/${directory}`),
  modulePathIgnorePatterns: ['<rootDir>/(apps/[^/]+|packages/[^/]+/[^/]+|test|tools)/dist/'],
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
  transform: { '^.+\\.ts$': '<rootDir>/test/jest/transform.js' },
  // This dependency of the AI SDK has a `source` export too, which is TypeScript.
  transformIgnorePatterns: ['/node_modules/(?!.*eventsource-parser)'],
};

const SOAK = '\\.soak\\.test\\.ts$';

/** The end-to-end pass of `npm test`: real workers run tasks, and the cluster survives `kill -9`. */
const SMOKE = ['test/e2e/tasks/crash.test.ts'];

/** Most tests of these apps and packages start a coordinator or child processes. */
const SERVICES = [
  ...['history', 'library', 'master', 'worker'].map((app) => `apps/${app}`),
  ...['coordination/server', 'scheduling/access', 'scheduling/sdk'].map((name) => `packages/${name}`),
].map((directory) => `${directory}/test/`);

const COORDINATOR_SIMULATOR = 'packages/testing/simulator/test/';

/** Reverts past fixes one at a time, and checks that the simulator finds each bug. */
const REVERTS = 'test/simulation/reverts.test.ts';

/** CI replays the same plans with their original timing. */
const RETIMED_PLANS = 'test/simulation/fixed-bugs-retimed.test.ts';

/** Floods an ensemble whose links are slow. It needs both cores, so it runs alone. */
const SLOW_LINKS = 'test/e2e/replication/slow-links.soak.test.ts';

/** Slow installations: with pnpm, from git, with the Dockerfile, and beside NestJS and Jest. */
const INSTALLERS = ['other-ways', 'container', 'jest'].map((name) => `test/package/${name}.test.ts`);

/** Needs a registry that serves signatures, so it has its own stage. */
const PNPM_GIT = 'test/package/pnpm-git.test.ts';

/** Slow tests of other projects' clients and servers, and of the Python and Go workers. */
const THIRD_PARTY = [
  ...[
    'kazoo/kazoo',
    'java/java',
    'c/c-client',
    'java/zookeeper-shell',
    'mixed/mixed-locks',
    'mixed/mixed-recipes',
    'applications/patroni',
    'applications/clickhouse',
  ],
  ...[
    'migration/migration',
    'tasks/roles',
    'client/same-answers',
    'web/oauth2-proxy',
    'kubernetes/helm',
    'languages/languages',
    'languages/languages-values',
    'storage/s3',
  ],
  ...[
    'storage/backup-stores',
    'storage/minio',
    'web/http-runtimes',
    'web/nextjs',
    'outbox/outbox',
    'outbox/outbox-chaos',
    'web/single-sign-on',
  ],
].map((name) => `test/interop/${name}.test.ts`);

/** Slow tests of details with real processes. Each of their features keeps a test of its wiring in CI. */
const DETAILS = Object.entries({
  'e2e/backup': ['disaster', 'scheduled'],
  'e2e/chaos': ['chaos'],
  'e2e/cli': ['live-settings', 'secrets', 'serve-details', 'shell-completion', 'slow-start', 'up-processes', 'windows'],
  'e2e/console': [
    ...[
      'console-command',
      'pages/console-gaps',
      'access/console-links',
      'console-logs',
      'pages/console-pages',
      'pages/console-survival',
    ],
    ...[
      'console-events',
      'pages/console-tabs',
      'access/console-tokens',
      'pages/detail-pages',
      'notify',
      'pages/run-page',
      'pages/workflow-pages',
    ],
    ...[
      'pages/every-action',
      'pages/failed-reads',
      'http-contract',
      'pages/long-runs',
      'access/rights-pages',
      'sensitive-details',
    ],
    ...['api-examples', 'pages/finding-pages', 'problem-pages', 'access/tls-sign-in'],
  ],
  'e2e/coordinator': ['backup', 'membership', 'memory-full', 'migrate-tasks', 'restore-ensemble'],
  'e2e/deployment': [
    'alerts',
    'cluster-shapes',
    'compose',
    'metrics-files',
    'monitoring',
    'process-metrics',
    'three-machines',
  ],
  'e2e/documentation': ['manual'],
  'e2e/fleets': [
    'fleet-durable-releases',
    'fleet-hosts',
    'fleet-interruptions',
    'fleet-releases',
    'fleet-scaling',
    'fleet-tls',
  ],
  'e2e/history': ['archived-tasks', 'audit-details', 'audit-log', 'history-process'],
  'e2e/http': ['task-tokens', 'token-targets'],
  'e2e/recipes': ['shell-config', 'shell-locks', 'shell-queues', 'shell-services', 'shell-znodes'],
  'e2e/roles': ['access-advice', 'namespaces', 'roles'],
  'e2e/schedules': ['shell-schedules'],
  'e2e/tasks': [
    ...['changed-tasks', 'children', 'demands', 'drained-hosts', 'limited-keys', 'long-tasks', 'parents'],
    ...[
      'check-release',
      'child-tasks',
      'deadlines-resources-shards',
      'paused-handlers',
      'paused-queues',
      'rate-limits',
    ],
  ],
  'e2e/workers': ['ordinary-project', 'stopping', 'worker'],
  interop: [
    'storage/blob-waits',
    ...[
      'client/client-session',
      'recipes/collections',
      'recipes/counter-contention',
      'recipes/discovery',
      'client/ensemble-admin',
      'storage/history',
    ],
    ...[
      'recipes/configuration',
      'client/conformance-reeve',
      'languages/languages-roles',
      'recipes/locks',
      'recipes/membership',
      'recipes/mirrors',
      'outbox/outbox-guide',
    ],
    ...[
      'client/client-watches',
      'client/four-letter-words',
      'languages/languages-page',
      'migration/migration-guide',
      'recipes/partitioner',
      'client/sasl',
      'client/tls',
    ],
    ...[
      'tasks/durable',
      'storage/history-postgres',
      'storage/large-values',
      'web/nginx',
      'languages/python-guides',
      'storage/released-postgres',
    ],
    'storage/unreplicated-blobs',
  ],
  promises: ['data-2065e32', 'data-2649407', 'data-a84e5ab'],
}).flatMap(([directory, names]) => names.map((name) => `test/${directory}/${name}.test.ts`));

/** Slow tests of rare cases and large sizes. In CI, the simulator and faster tests cover these features. */
const SERVICE_DETAILS = Object.entries({
  'apps/history': ['completeness'],
  'apps/library': [
    ...[
      'durable/approvals',
      'bulk-changes',
      'retries/bulk-retry-children',
      'durable/replay-order',
      'retries/retry-from',
    ],
    ...['releases/code-change-histories', 'retries/code-changes-in-retries'],
    ...[
      'start-reeve',
      'durable/step-limits',
      'children/undo-children',
      'web/chat-interruptions',
      'workflows/workflow-branching',
    ],
    ...[
      'workflows/workflow-families',
      'workflows/workflow-signals',
      'workflows/workflow-standing-steps',
      'workflows/workflow-undo',
    ],
  ],
  'apps/master': ['controllers/fleet-controller', 'controllers/key-sweeper'],
  'apps/worker': ['pool/pool-recycling', 'pool/pool-uncaught'],
  'packages/scheduling/sdk': ['values/large-records'],
}).flatMap(([directory, names]) => names.map((name) => `${directory}/test/${name}.test.ts`));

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
  // A worker with a large heap needs more than the default of 500 ms to exit.
  workerGracefulExitTimeout: 5_000,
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
        'test/bench/**/*.test.ts',
      ],
      [SOAK, COORDINATOR_SIMULATOR, ...SERVICES],
    ),
    defineProject('smoke', SMOKE),
    // .ci/run adds
    defineProject(
      'simulation',
      ['test/simulation/**/*.test.ts', `${COORDINATOR_SIMULATOR}*.test.ts`],
      [SOAK, REVERTS, RETIMED_PLANS],
    ),
    defineProject(
      'services',
      SERVICES.map((directory) => `${directory}**/*.test.ts`),
      [SOAK, ...SERVICE_DETAILS],
    ),
    defineProject('e2e', ['test/e2e/**/*.test.ts'], [SOAK, ...SMOKE, ...DETAILS]),
    defineProject('promises', ['test/promises/**/*.test.ts'], [SOAK, ...DETAILS]),
    defineProject('interop', ['test/interop/**/*.test.ts'], [SOAK, ...THIRD_PARTY, ...DETAILS]),
    defineProject('package', ['test/package/**/*.test.ts'], [SOAK, ...INSTALLERS, PNPM_GIT]),
    // npm run test:long adds
    defineProject('details', [...DETAILS, ...SERVICE_DETAILS]),
    defineProject('reverts', [REVERTS, RETIMED_PLANS]),
    defineProject('third-party', THIRD_PARTY),
    defineProject('installers', INSTALLERS),
    defineProject('pnpm-git', [PNPM_GIT]),
    defineProject('soak', ['{apps,packages,test}/**/*.soak.test.ts'], [SLOW_LINKS]),
    defineProject('slow-links', [SLOW_LINKS], []),
  ],
};
