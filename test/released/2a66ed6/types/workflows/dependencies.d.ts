import type { AnyStep, StepName, Workflow } from './workflow.ts';
export type OutputStream = "stdout" | "stderr";
export type Dependencies = ReadonlyMap<StepName, readonly StepName[]>;
export interface PathTarget {
    readonly step: StepName;
    readonly part: "result" | "status";
    readonly keys: readonly string[];
}
export interface StepUsage {
    readonly results: ReadonlySet<StepName>;
    readonly statuses: ReadonlySet<StepName>;
    readonly streams: ReadonlyMap<StepName, ReadonlySet<OutputStream>>;
}
export declare function listPaths(value: unknown): readonly string[];
export declare function listStepPaths({ task, when, each, envFrom }: AnyStep): readonly string[];
export declare function findTarget(path: string, { steps }: Workflow): PathTarget | undefined;
export declare function commandField({ keys }: PathTarget, { each, task }: AnyStep): string | undefined;
export declare function findDependencies(workflow: Workflow): Dependencies;
export declare function findUsage(workflow: Workflow): StepUsage;
export declare function findCycle(dependencies: Dependencies): readonly StepName[] | undefined;
