/** `reeve/testing`: helpers for testing handlers and applications. */
export { type HandlerRun, type RunHandlerOptions, runHandler } from './testing/run-handler.ts';
export { type StartReeveOptions, startReeve, type TestReeve } from './testing/start-reeve.ts';
