/** `reeve/testing`: helpers for testing handlers and applications. */
export type {
  HandlerReport,
  ReleaseGroup,
  ReleaseGroupKind,
  ReleaseReport,
  ReleaseSeverity,
} from '@reeve/durable/release-check/release-report';
export { type CheckReleaseOptions, checkRelease } from './testing/check-release.ts';
export type { EmittedEvent, SubmittedChild } from './testing/child-answers.ts';
export type {
  CrashTestOptions,
  DurableRun,
  RejectedSignal,
  RunDurableOptions,
  ScriptedSignal,
  StepCharge,
} from './testing/durable-run-types.ts';
export { type BatchRun, type ItemRun, type RunBatchOptions, runBatch } from './testing/run-batch.ts';
export { runHandler } from './testing/run-handler.ts';
export type { HandlerRun, RunHandlerOptions } from './testing/run-handler-types.ts';
export { type StartReeveOptions, startReeve, type TestReeve } from './testing/start-reeve.ts';
