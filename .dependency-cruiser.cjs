/** The import rules of ARCHITECTURE.md. pnpm already rejects imports of undeclared packages. */
const forbid = (name, from, to) => ({ name, severity: 'error', from, to });

const SCHEDULING = '^packages/scheduling';
const COMMANDS = 'cli|command|serve|backup|hosts|demo';
const SERVER_SIDE = 'tree|replica|storage|server|admin|archive';
const CLIENT_SIDE = 'client|recipes|configuration|discovery';

module.exports = {
  forbidden: [
    forbid(
      'foundation-imports-nothing',
      { path: '^packages/foundation/[^/]+/src/' },
      { path: '^(packages|apps)/', pathNot: '^packages/foundation/' },
    ),
    forbid('packages-do-not-import-apps', { path: '^packages/' }, { path: '^apps/' }),
    forbid(
      'only-commands-and-library-import-apps',
      { path: `^apps/(?!(?:${COMMANDS}|library)/)([^/]+)/src/` },
      { path: '^apps/', pathNot: '^apps/$1/' },
    ),
    forbid('cli-does-not-import-the-store', { path: '^apps/(cli|command)/' }, { path: `${SCHEDULING}/task-store/` }),
    // A package import goes through the exports of its package.json; a relative path would bypass them.
    forbid(
      'only-entry-points-of-other-packages',
      { path: '^(apps/[^/]+|packages/[^/]+/[^/]+)/src/' },
      { path: '^(apps|packages)/', pathNot: '^$1/', dependencyTypes: ['local'], dependencyTypesNot: ['aliased'] },
    ),
    forbid(
      'coordination-does-not-import-scheduling',
      { path: '^packages/coordination/[^/]+/src/' },
      { path: SCHEDULING },
    ),
    forbid(
      'scheduling-uses-only-the-client',
      { path: `${SCHEDULING}/[^/]+/src/` },
      { path: `^packages/coordination/(wire|migration|${SERVER_SIDE})/` },
    ),
    forbid(
      'client-does-not-import-server',
      { path: `^packages/coordination/(${CLIENT_SIDE})/src/` },
      { path: `^packages/coordination/(${SERVER_SIDE})/` },
    ),
    forbid(
      'server-does-not-import-client',
      { path: `^packages/coordination/(wire|${SERVER_SIDE})/src/` },
      { path: `^packages/coordination/(${CLIENT_SIDE})/` },
    ),
    forbid(
      'task-model-is-the-lowest-layer',
      { path: `${SCHEDULING}/tasks/src/` },
      { path: SCHEDULING, pathNot: `${SCHEDULING}/tasks/` },
    ),
    forbid(
      'pure-packages-import-only-the-model',
      { path: `${SCHEDULING}/(scheduler|schedules|run-log|workflows|fleets|task-index)/src/` },
      { path: SCHEDULING, pathNot: `${SCHEDULING}/(tasks|run-log|$1)/` },
    ),
    // The parser does not mark type imports, so tools/style-rules.ts checks that the store imports only the scheduler's types.
    forbid(
      'store-is-below-sdk-and-execution',
      { path: `${SCHEDULING}/task-store/src/` },
      { path: `${SCHEDULING}/(sdk-core|operations|sdk|attempts|durable|workflow-driver|execution)/` },
    ),
    forbid(
      'engines-do-not-import-the-worker',
      { path: `${SCHEDULING}/(attempts|durable|workflow-driver)/src/` },
      { path: `${SCHEDULING}/execution/` },
    ),
    forbid(
      'runner-does-not-import-pool-or-executors',
      { path: '^apps/worker/src/runner/' },
      { path: '^(apps/worker/src/executors|packages/scheduling/execution/src/pool)/', reachable: true },
    ),
    forbid(
      'only-tests-import-testing',
      { path: '/src/', pathNot: '^packages/testing/' },
      { path: '^packages/testing/' },
    ),
    forbid('no-circular', {}, { circular: true }),
    // That fixture is copied into a project in which Reeve is installed.
    forbid('no-unresolvable', { pathNot: '^test/e2e/fixtures/runbook-load\\.mjs$' }, { couldNotResolve: true }),
  ],
  options: {
    doNotFollow: { path: 'node_modules' },
    exclude: { path: '(^|/)(dist|apps/console-web|tools/types)/' },
    parser: 'swc',
    enhancedResolveOptions: {
      conditionNames: ['source', 'import', 'node', 'default'],
      exportsFields: ['exports'],
      extensions: ['.ts', '.js', '.d.ts'],
    },
  },
};
