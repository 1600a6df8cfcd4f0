/** A compact in-memory index of all tasks. Answers page, count and group queries without reading the coordinator. */
export * from './cause.ts';
export * from './failures.ts';
export * from './index-filter.ts';
export * from './key-loads.ts';
export * from './rates.ts';
export { searchedSince, stillFitting } from './row-filter.ts';
export * from './statistics/aggregate.ts';
export * from './statistics/minute-aggregates.ts';
export * from './statistics/time-series.ts';
export * from './survey.ts';
export * from './task-change.ts';
export * from './task-groups.ts';
export * from './task-id-list.ts';
export * from './task-index.ts';
export type { IndexedState, IndexedTask, TaskKind } from './task-row.ts';
export type { UnreadPart, UnreadTask } from './unread-rows.ts';
