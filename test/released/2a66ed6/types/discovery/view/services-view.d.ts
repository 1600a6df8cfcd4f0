import { type RecipeEvents, type WaitOptions } from '../../recipes/index.ts';
import type { ClientSource } from '../session/sessions.ts';
import { type ViewState, type ViewStateEvent } from './children-watcher.ts';
export type ServicesEvent = {
    readonly kind: "appeared";
    readonly service: string;
} | {
    readonly kind: "gone";
    readonly service: string;
} | ViewStateEvent;
export declare class ServicesView {
    #private;
    readonly events: RecipeEvents<ServicesEvent>;
    constructor(source: ClientSource, { root }?: {
        readonly root?: string | undefined;
    });
    get state(): ViewState;
    get names(): ReadonlySet<string>;
    start(options?: WaitOptions): Promise<void>;
    stop(): Promise<void>;
}
