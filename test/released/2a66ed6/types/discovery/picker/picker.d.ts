import { type Clock, type Random } from '../../base/index.ts';
import { type RecipeEvents, type WaitOptions } from '../../recipes/index.ts';
import { DiscoveryError } from '../discovery-error.ts';
import type { ServiceInstance } from '../instance/service-instance.ts';
import type { Policy, Query } from '../policy/policy.ts';
import type { ClientSource } from '../session/sessions.ts';
import { type ViewState } from '../view/children-watcher.ts';
import { type ViewEvent, type ViewOptions } from '../view/service-view.ts';
import { type EjectionOptions, type Outcome } from './call-tracker.ts';
export interface PickerOptions extends ViewOptions {
    readonly policy?: Policy;
    readonly ejection?: EjectionOptions;
    readonly clock?: Clock;
    readonly random?: Random;
}
export interface PickOptions extends Query {
    readonly exclude?: ReadonlySet<string> | undefined;
}
export interface CallOptions extends PickOptions, WaitOptions {
    readonly attempts?: number;
    readonly isFailure?: (error: unknown) => boolean;
}
export type PickerEvent = ViewEvent | {
    readonly kind: "ejected";
    readonly instance: ServiceInstance;
    readonly forMs: number;
};
export declare class Picker {
    #private;
    readonly events: RecipeEvents<PickerEvent>;
    constructor(source: ClientSource, options: PickerOptions);
    get state(): ViewState;
    get instances(): ReadonlyMap<string, ServiceInstance>;
    start(options?: WaitOptions): Promise<void>;
    stop(): Promise<void>;
    pick({ exclude, ...query }?: PickOptions): ServiceInstance | undefined;
    next({ signal, timeoutMs, ...wanted }?: PickOptions & WaitOptions): Promise<ServiceInstance>;
    report(instance: ServiceInstance, outcome: Outcome): void;
    get ejected(): ReadonlySet<string>;
    call<T>(work: (instance: ServiceInstance, signal: AbortSignal) => Promise<T>, options?: CallOptions): Promise<T>;
    nobody(): DiscoveryError;
    noInstanceError(): DiscoveryError;
}
