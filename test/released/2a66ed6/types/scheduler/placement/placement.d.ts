import type { PendingTask } from '../backlog/pending-task.ts';
import type { ReadyQueue } from '../backlog/ready-queue.ts';
import type { FairShares } from '../fairness/fair-shares.ts';
import type { Gates } from '../gates/gates.ts';
import { type Decision } from './decision.ts';
import type { LastStarts } from './last-starts.ts';
import type { PrefetchLimits } from './prefetch.ts';
import { type ResourceLedger } from './resource-plan.ts';
import type { WorkerLoads } from './worker-loads.ts';
export interface PlanLimits {
    readonly decisionsMax: number;
    readonly prefetch: PrefetchLimits;
}
export interface PlacementInput {
    readonly awake: Set<ReadyQueue>;
    readonly workers: WorkerLoads;
    readonly gates: Gates;
    readonly shares: FairShares;
    readonly resources: ResourceLedger;
    readonly lastStarts: LastStarts;
    readonly holdBack: (task: PendingTask) => boolean;
}
export interface Plan {
    readonly decisions: readonly Decision[];
    readonly room: "none" | "left";
}
export declare function plan(input: PlacementInput, { decisionsMax, prefetch }: PlanLimits, now: number): Plan;
