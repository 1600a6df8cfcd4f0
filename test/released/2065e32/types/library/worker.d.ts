import type { ProgramWorker, ProgramWorkerOptions } from '../worker/program/program-worker-options.ts';
export type { ProgramWorker, ProgramWorkerOptions, RunningWorker, WorkerErrorFacts, WorkerReport, } from '../worker/program/program-worker-options.ts';
export declare function runWorker(options: ProgramWorkerOptions): Promise<ProgramWorker>;
