import type { Coordination } from '../../client/index.ts';
import { type MirrorState, type MirrorStateEvent } from '../mirrors/mirror-events.ts';
import { type RecipeEvents } from '../recipe/recipe-events.ts';
import type { WaitOptions } from '../recipe/waiting.ts';
export type GroupEvent = {
    readonly kind: "joined";
    readonly name: string;
    readonly data: Buffer;
} | {
    readonly kind: "changed";
    readonly name: string;
    readonly data: Buffer;
    readonly before: Buffer;
} | {
    readonly kind: "left";
    readonly name: string;
    readonly before: Buffer;
} | MirrorStateEvent;
export interface GroupViewOptions {
    readonly group: string;
}
export declare class GroupView {
    #private;
    readonly events: RecipeEvents<GroupEvent>;
    constructor(client: Coordination, { group }: GroupViewOptions);
    get state(): MirrorState;
    get members(): ReadonlyMap<string, Buffer>;
    start(options?: WaitOptions): Promise<void>;
    stop(): Promise<void>;
}
