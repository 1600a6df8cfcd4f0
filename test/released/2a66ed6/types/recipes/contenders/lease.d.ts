import type { RecipeEvents } from '../recipe/recipe-events.ts';
import type { LossReason } from './contender.ts';
export type LeaseState = "held" | "lost" | "released";
export type LeaseEvent = {
    readonly kind: "lost";
    readonly reason: LossReason;
    readonly cause?: unknown;
} | {
    readonly kind: "revocation_asked";
};
export interface Lease {
    readonly path: string;
    readonly fence: number;
    readonly state: LeaseState;
    readonly revocation: "none" | "asked";
    readonly signal: AbortSignal;
    readonly events: RecipeEvents<LeaseEvent>;
    release(): Promise<void>;
}
