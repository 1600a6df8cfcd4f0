import { type ChildrenEvent, type MirrorState, type WaitOptions } from '../../recipes/index.ts';
import { type ClientSource } from '../session/sessions.ts';
export type ViewState = MirrorState;
export type ViewStateEvent = {
    readonly kind: "ready";
} | {
    readonly kind: "stale";
} | {
    readonly kind: "lost";
    readonly cause: unknown;
};
export declare const VIEW_EVENTS_WAITING_MAX = 65536;
export interface ChildrenWatcherOptions {
    readonly path: string;
    readonly onChild: (event: Exclude<ChildrenEvent<"kept">, ViewStateEvent>) => void;
    readonly onState: (turn: ViewStateEvent, names: ReadonlySet<string>) => void;
}
export declare class ChildrenWatcher {
    #private;
    constructor(source: ClientSource, options: ChildrenWatcherOptions);
    get state(): ViewState;
    start(options?: WaitOptions): Promise<void>;
    stop(): Promise<void>;
}
