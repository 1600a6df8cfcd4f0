import type { Coordination, Znode } from '../../client/index.ts';
import type { RecipeEvents } from '../recipe/recipe-events.ts';
import type { WaitOptions } from '../recipe/waiting.ts';
import type { MirrorEvent, MirrorState } from './mirror-events.ts';
export interface NodeMirrorOptions {
    readonly path: string;
}
export declare class NodeMirror {
    #private;
    readonly path: string;
    readonly events: RecipeEvents<MirrorEvent<"kept">>;
    constructor(client: Coordination, { path }: NodeMirrorOptions);
    get state(): MirrorState;
    get znode(): Znode | undefined;
    start(options?: WaitOptions): Promise<void>;
    stop(): Promise<void>;
}
