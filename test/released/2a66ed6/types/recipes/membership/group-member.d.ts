import type { Coordination } from '../../client/index.ts';
import { type RecipeEvents } from '../recipe/recipe-events.ts';
import type { WaitOptions } from '../recipe/waiting.ts';
export type MemberState = "idle" | "joining" | "joined" | "lost" | "stopped";
export type MemberEvent = {
    readonly kind: "joined";
} | {
    readonly kind: "removed";
} | {
    readonly kind: "lost";
    readonly cause: unknown;
};
export interface MemberOptions {
    readonly group: string;
    readonly name: string;
    readonly data: Uint8Array;
}
export declare class GroupMember {
    #private;
    readonly path: string;
    readonly events: RecipeEvents<MemberEvent>;
    constructor(client: Coordination, { group, name, data }: MemberOptions);
    get state(): MemberState;
    start(options?: WaitOptions): Promise<void>;
    update(data: Uint8Array, options?: WaitOptions): Promise<void>;
    stop(): Promise<void>;
}
