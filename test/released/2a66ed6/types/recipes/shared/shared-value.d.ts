import type { Coordination } from '../../client/index.ts';
import { type RecipeEvents } from '../recipe/recipe-events.ts';
import { type WaitOptions } from '../recipe/waiting.ts';
export type SharedValueState = "idle" | "following" | "stale" | "lost" | "stopped";
export interface Versioned {
    readonly data: Buffer;
    readonly version: number;
}
export type SharedValueEvent = {
    readonly kind: "changed";
    readonly value: Versioned;
    readonly previous: Versioned;
} | {
    readonly kind: "lost";
    readonly reason: "session_over" | "refused";
    readonly cause?: unknown;
};
export interface SharedValueOptions {
    readonly path: string;
    readonly initial?: Uint8Array;
}
export declare class SharedValue {
    #private;
    readonly events: RecipeEvents<SharedValueEvent>;
    constructor(client: Coordination, { path, initial }: SharedValueOptions);
    get state(): SharedValueState;
    get value(): Versioned;
    start(options?: WaitOptions): Promise<void>;
    set(data: Uint8Array, options?: WaitOptions): Promise<void>;
    compareAndSet(data: Uint8Array, { version, ...options }: WaitOptions & {
        version: number;
    }): Promise<boolean>;
    update(change: (data: Buffer) => Uint8Array, options?: WaitOptions): Promise<Versioned>;
    stop(): Promise<void>;
}
