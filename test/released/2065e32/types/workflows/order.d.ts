import type { StepName, Workflow } from './workflow.ts';
export declare function parentsIn({ steps }: Workflow): ReadonlyMap<StepName, readonly StepName[]>;
export declare function resultsTaken({ steps, result }: Workflow): ReadonlySet<StepName>;
export declare function circleIn(parents: ReadonlyMap<StepName, readonly StepName[]>): readonly StepName[] | undefined;
