import { type RecipeEvents, type WaitOptions } from '../../recipes/index.ts';
import type { ServiceInstance } from '../instance/service-instance.ts';
import type { ClientSource } from '../session/sessions.ts';
import { type ViewState, type ViewStateEvent } from './children-watcher.ts';
export type ViewEvent = {
    readonly kind: "appeared";
    readonly instance: ServiceInstance;
} | {
    readonly kind: "returned";
    readonly instance: ServiceInstance;
} | {
    readonly kind: "changed";
    readonly instance: ServiceInstance;
    readonly before: ServiceInstance;
} | {
    readonly kind: "gone";
    readonly instance: ServiceInstance;
} | {
    readonly kind: "broken";
    readonly id: string;
    readonly reason: string;
} | ViewStateEvent;
export interface ViewOptions {
    readonly service: string;
    readonly root?: string | undefined;
}
export declare class ServiceView {
    #private;
    readonly path: string;
    readonly events: RecipeEvents<ViewEvent>;
    constructor(source: ClientSource, { service, root }: ViewOptions);
    get state(): ViewState;
    get instances(): ReadonlyMap<string, ServiceInstance>;
    get broken(): ReadonlyMap<string, string>;
    start(options?: WaitOptions): Promise<void>;
    stop(): Promise<void>;
}
