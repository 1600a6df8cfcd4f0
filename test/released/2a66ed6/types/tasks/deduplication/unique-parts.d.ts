import type { TransactionPart } from '../../client/index.ts';
import type { Layout } from '../records/layout.ts';
import type { TaskId, TaskSpec, TaskStatus } from '../records/task.ts';
import { type KeyHolder } from './unique-key.ts';
export interface FoundKey extends KeyHolder {
    readonly version: number;
    readonly marks: readonly TaskId[];
}
export interface Claim {
    readonly taskId: TaskId;
    readonly spec: TaskSpec;
    readonly found: FoundKey | undefined;
    readonly ends?: "primary" | undefined;
}
export declare function buildClaimParts(layout: Layout, { taskId, spec, found, ends }: Claim): readonly TransactionPart[];
export declare function isReplacing({ spec: { unique, submittedAt }, found }: Pick<Claim, "spec" | "found">): boolean;
export declare function buildClaimedSpec({ spec, found }: Pick<Claim, "spec" | "found">): TaskSpec;
export declare function replacedStatus(taskId: TaskId, finishedAt: number): TaskStatus;
