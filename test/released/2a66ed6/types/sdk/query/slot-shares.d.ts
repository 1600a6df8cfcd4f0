import { type HeldShare, type TaskSpec, type Weights } from '../../tasks/index.ts';
export interface SlotShare extends HeldShare {
    readonly queue: string;
    readonly fairnessKey?: string;
}
export declare class SlotShares {
    #private;
    constructor(running: Iterable<TaskSpec>, weights: Weights);
    find({ queue, fairnessKey }: Pick<TaskSpec, "queue" | "fairnessKey">): HeldShare;
    list(): readonly SlotShare[];
}
