import type { Coordination } from '../../client/index.ts';
import type { RecipeEvents } from '../recipe/recipe-events.ts';
import type { WaitOptions } from '../recipe/waiting.ts';
import type { DataChoice, MirrorEvent, MirrorState, Shown } from './mirror-events.ts';
export interface TreeMirrorOptions<D extends DataChoice = "ignored"> {
    readonly root: string;
    readonly depth?: number | undefined;
    readonly data?: D | undefined;
    readonly waitingMax?: number | undefined;
}
export declare class TreeMirror<D extends DataChoice = "ignored"> {
    #private;
    readonly events: RecipeEvents<MirrorEvent<D>>;
    constructor(client: Coordination, options: TreeMirrorOptions<D>);
    get state(): MirrorState;
    get size(): number;
    has(path: string): boolean;
    get(path: string): Shown<D> | undefined;
    children(path: string): ReadonlySet<string>;
    paths(): Iterable<string>;
    start(options?: WaitOptions): Promise<void>;
    stop(): Promise<void>;
}
