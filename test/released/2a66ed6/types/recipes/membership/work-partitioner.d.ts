import type { Coordination } from '../../client/index.ts';
import type { SafetyOptions } from '../contenders/contender.ts';
import { type RecipeEvents } from '../recipe/recipe-events.ts';
import { type WaitOptions } from '../recipe/waiting.ts';
import { type Share, type ShareLoss } from './share.ts';
export type PartitionerState = "idle" | "joining" | "sharing" | "lost" | "stopped";
export type PartitionerEvent = {
    readonly kind: "assigned";
    readonly share: Share;
} | {
    readonly kind: "revoked";
    readonly share: Share;
} | {
    readonly kind: "share_lost";
    readonly share: Share;
    readonly reason: ShareLoss;
} | {
    readonly kind: "lost";
    readonly cause: unknown;
};
export interface PartitionerOptions extends SafetyOptions {
    readonly path: string;
    readonly member: string;
    readonly names: readonly string[];
    readonly data?: Uint8Array | undefined;
    readonly settleMs?: number | undefined;
    readonly handOverMs?: number | undefined;
}
export declare class WorkPartitioner {
    #private;
    readonly events: RecipeEvents<PartitionerEvent>;
    constructor(client: Coordination, options: PartitionerOptions);
    get state(): PartitionerState;
    get shares(): ReadonlyMap<string, Share>;
    get members(): readonly string[];
    start(options?: WaitOptions): Promise<void>;
    replaceNames(names: readonly string[]): void;
    stop(): Promise<void>;
}
