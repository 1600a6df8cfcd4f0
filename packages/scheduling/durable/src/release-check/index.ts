/** The half of a release check that reads the tasks. `task-checker.ts` is the half that runs the new code. */
export * from './check-tasks.ts';
export type { CheckedTask, ChildState, ReadChild } from './checked-task.ts';
export { withReadSession } from './read-session.ts';
export { toRecordedCalls } from './recorded-calls.ts';
export type { LoadedRelease } from './release-scope.ts';
export { type ReplaySourceOptions, readReplaySource } from './replay-source.ts';
export { toUnchecked, toVerdict, type Verdict } from './verdict.ts';
