/** The repository root, where npm runs its scripts. */
export const ROOT = process.cwd();

/** Where the package is built. */
export const OUT = `${ROOT}/dist`;

/** The library's entry points and their sources: `index` is `reeve`, the others are `reeve/<name>`. */
export const LIBRARY = {
  index: 'apps/library/src/index.ts',
  handlers: 'apps/library/src/handlers.ts',
  testing: 'apps/library/src/testing.ts',
  nestjs: 'apps/library/src/nestjs.ts',
  relay: 'apps/library/src/relay.ts',
  client: 'apps/library/src/client.ts',
  recipes: 'apps/library/src/recipes.ts',
  configuration: 'apps/library/src/configuration.ts',
  discovery: 'apps/library/src/discovery.ts',
};

/** The entry points that run without Node. Each is one file, and its types need no `@types/node`. */
export const PORTABLE: Readonly<Record<string, string>> = {
  http: 'packages/scheduling/sdk-core/src/http.ts',
  outbox: 'packages/scheduling/sdk-core/src/outbox.ts',
  react: 'apps/library/src/react.ts',
  ai: 'apps/library/src/ai.ts',
};

/** The CLI and the programs that it spawns. Each has an entry in `imports` of package.json. */
export const PROGRAMS: Readonly<Record<string, string>> = {
  cli: 'apps/cli/src/main.ts',
  'crash-watcher': 'apps/cli/src/crash-watcher.ts',
  'test-server': 'apps/library/src/testing/test-server.ts',
  'demo-handlers': 'apps/demo/src/handlers.ts',
};

/** The runner processes. Stack frames in their directory are trimmed from the errors of tasks. */
export const RUNNERS: Readonly<Record<string, string>> = {
  'runner/handlers-main': 'apps/worker/src/runner/handlers-main.ts',
  'runner/commands-main': 'apps/worker/src/runner/commands-main.ts',
  'runner/replay-main': 'apps/worker/src/runner/replay-main.ts',
  'runner/check-main': 'apps/worker/src/runner/check-main.ts',
  'runner/watchdog': 'apps/worker/src/runner/watchdog.ts',
};
