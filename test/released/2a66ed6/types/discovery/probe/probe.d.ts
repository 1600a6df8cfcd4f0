import { type RecipeEvents } from '../../recipes/index.ts';
import { type Health } from './health.ts';
export type Check = (signal: AbortSignal) => Promise<unknown>;
export interface ProbeOptions {
    readonly check: Check;
    readonly intervalMs?: number;
    readonly timeoutMs?: number;
    readonly failuresToDown?: number;
    readonly successesToUp?: number;
}
export type ProbeEvent = {
    readonly kind: "well";
} | {
    readonly kind: "unwell";
    readonly cause: unknown;
};
export declare class Probe {
    #private;
    readonly events: RecipeEvents<ProbeEvent>;
    constructor(options: ProbeOptions);
    get state(): Health["state"];
    start(): void;
    stop(): Promise<void>;
}
