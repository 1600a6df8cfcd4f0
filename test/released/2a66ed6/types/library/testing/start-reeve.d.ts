import type { ProgramWorkerOptions } from '../../execution/in-process/program-worker-options.ts';
import { type Reeve, type WorkerDefinition } from '../../sdk/index.ts';
export interface StartReeveOptions extends Pick<ProgramWorkerOptions, "concurrency" | "queues" | "onError" | "logger"> {
    readonly handlers?: ProgramWorkerOptions["handlers"] | WorkerDefinition | string | readonly string[] | undefined;
    readonly history?: boolean | undefined;
}
export interface TestReeve {
    readonly connect: string;
    readonly reeve: Reeve;
    readonly stop: () => Promise<void>;
}
export declare function startReeve({ handlers, history, ...options }?: StartReeveOptions): Promise<TestReeve>;
