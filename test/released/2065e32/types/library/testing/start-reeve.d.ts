import { type Reeve } from '../../sdk/index.ts';
import type { ProgramWorkerOptions } from '../../worker/program/program-worker-options.ts';
export interface StartReeveOptions extends Pick<ProgramWorkerOptions, "concurrency" | "onError" | "logger"> {
    readonly handlers?: ProgramWorkerOptions["handlers"] | string | readonly string[] | undefined;
}
export interface TestReeve {
    readonly connect: string;
    readonly reeve: Reeve;
    readonly stop: () => Promise<void>;
}
export declare function startReeve({ handlers, ...options }?: StartReeveOptions): Promise<TestReeve>;
