export type { SubmittedChild } from './testing/child-answers.ts';
export type { CrashTestOptions, DurableRun, RunDurableOptions, ScriptedSignal } from './testing/durable-run-types.ts';
export { runHandler } from './testing/run-handler.ts';
export type { HandlerRun, RunHandlerOptions } from './testing/run-handler-types.ts';
export { type StartReeveOptions, startReeve, type TestReeve } from './testing/start-reeve.ts';
