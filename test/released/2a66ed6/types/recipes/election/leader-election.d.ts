import type { Coordination } from '../../client/index.ts';
import { type LossReason, type SafetyOptions } from '../contenders/contender.ts';
import { type Participant } from '../contenders/participants.ts';
import { type RecipeEvents } from '../recipe/recipe-events.ts';
import type { WaitOptions } from '../recipe/waiting.ts';
export type ElectionState = "idle" | "standing" | "leading" | "lost" | "stopped";
export interface Candidate {
    readonly path: string;
    readonly czxid: number;
}
export type ElectionEvent = {
    readonly kind: "elected";
    readonly candidate: Candidate;
} | {
    readonly kind: "lost";
    readonly reason: LossReason;
    readonly cause?: unknown;
};
export interface ElectionOptions extends SafetyOptions {
    readonly path: string;
    readonly data: Uint8Array;
    readonly name?: string;
}
export declare class LeaderElection {
    #private;
    readonly events: RecipeEvents<ElectionEvent>;
    constructor(client: Coordination, { name, ...options }: ElectionOptions);
    get state(): ElectionState;
    get candidate(): Candidate | undefined;
    start(options?: WaitOptions): Promise<void>;
    candidates(): Promise<readonly Participant[]>;
    stop(): Promise<void>;
}
