import type { ProgramWorker, ProgramWorkerOptions, WorkerRunSettings } from '../execution/in-process/program-worker-options.ts';
import type { WorkerDefinition } from '../sdk/index.ts';
export type { ProgramWorker, ProgramWorkerOptions, RunningWorker, WorkerErrorFacts, WorkerReport, WorkerRunSettings, } from '../execution/in-process/program-worker-options.ts';
export declare function runWorker(definition: WorkerDefinition & Omit<WorkerRunSettings, "onError">, settings?: WorkerRunSettings): Promise<ProgramWorker>;
export declare function runWorker(options: ProgramWorkerOptions): Promise<ProgramWorker>;
