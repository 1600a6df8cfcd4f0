import { type Coordination } from '../../client/index.ts';
import { type RecipeEvents } from '../recipe/recipe-events.ts';
import { type WaitOptions } from '../recipe/waiting.ts';
export type PersistentEphemeralState = "idle" | "creating" | "present" | "lost" | "stopped";
export type PersistentEphemeralEvent = {
    readonly kind: "created";
    readonly czxid: number;
} | {
    readonly kind: "removed";
} | {
    readonly kind: "lost";
    readonly cause: unknown;
};
export interface PersistentEphemeralOptions {
    readonly path: string;
    readonly data: Uint8Array;
}
export declare class PersistentEphemeral {
    #private;
    readonly path: string;
    readonly events: RecipeEvents<PersistentEphemeralEvent>;
    constructor(client: Coordination, { path, data }: PersistentEphemeralOptions);
    get state(): PersistentEphemeralState;
    start(options?: WaitOptions): Promise<void>;
    update(data: Uint8Array, options?: WaitOptions): Promise<void>;
    stop(): Promise<void>;
}
