/** Copies a znode tree between ZooKeeper-protocol servers, and compares the two. */
export { type CompareOptions, type Comparison, compareTrees, type Difference } from './compare.ts';
export type { CounterGap } from './counters.ts';
export { type MigrateOptions, type MigrationReport, migrate } from './migrate.ts';
export { MigrationError, type MigrationFacts } from './migration-error.ts';
export type { ScopeOptions } from './scope.ts';
export type { WriteCounts } from './target.ts';
