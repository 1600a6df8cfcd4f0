import type { Coordination } from '../../client/index.ts';
import { type RecipeEvents } from '../recipe/recipe-events.ts';
import type { WaitOptions } from '../recipe/waiting.ts';
import { type DataChoice, type MirrorState, type MirrorStateEvent, type Shown } from './mirror-events.ts';
export interface ChildrenMirrorOptions<D extends DataChoice = "ignored"> {
    readonly path: string;
    readonly data?: D | undefined;
}
export type ChildrenEvent<D extends DataChoice = DataChoice> = {
    readonly kind: "added";
    readonly name: string;
    readonly znode: Shown<D>;
} | {
    readonly kind: "changed";
    readonly name: string;
    readonly znode: Shown<D>;
    readonly before: Shown<D>;
} | {
    readonly kind: "removed";
    readonly name: string;
    readonly before: Shown<D>;
} | MirrorStateEvent;
export declare class ChildrenMirror<D extends DataChoice = "ignored"> {
    #private;
    readonly path: string;
    readonly events: RecipeEvents<ChildrenEvent<D>>;
    constructor(client: Coordination, { path, data }: ChildrenMirrorOptions<D>);
    get state(): MirrorState;
    get names(): ReadonlySet<string>;
    get(name: string): Shown<D> | undefined;
    start(options?: WaitOptions): Promise<void>;
    stop(): Promise<void>;
}
