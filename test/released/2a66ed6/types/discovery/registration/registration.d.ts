import { type Clock } from '../../base/index.ts';
import { type RecipeEvents, type WaitOptions } from '../../recipes/index.ts';
import { type ChangeableFields, type NewInstance } from '../instance/new-instance.ts';
import type { InstanceState, ServiceInstance } from '../instance/service-instance.ts';
import { type ProbeOptions } from '../probe/probe.ts';
import { type ClientSource } from '../session/sessions.ts';
export type RegistrationState = "idle" | "registering" | "registered" | "lost" | "stopped";
export type RegistrationEvent = {
    readonly kind: "registered";
    readonly path: string;
} | {
    readonly kind: "interrupted";
} | {
    readonly kind: "state";
    readonly state: InstanceState;
    readonly cause?: unknown;
} | {
    readonly kind: "lost";
    readonly cause: unknown;
};
export interface RegistrationOptions extends NewInstance {
    readonly root?: string | undefined;
    readonly probe?: ProbeOptions | undefined;
    readonly loadEveryMs?: number;
    readonly clock?: Clock;
}
export interface DrainOptions {
    readonly graceMs?: number;
    readonly signal?: AbortSignal | undefined;
}
export declare class Registration {
    #private;
    readonly path: string;
    readonly events: RecipeEvents<RegistrationEvent>;
    constructor(source: ClientSource, options: RegistrationOptions);
    get state(): RegistrationState;
    get instance(): ServiceInstance;
    start(options?: WaitOptions): Promise<void>;
    update(fields: ChangeableFields): Promise<void>;
    reportLoad(load: number): void;
    drain({ graceMs, signal }?: DrainOptions): Promise<void>;
    stop(): Promise<void>;
}
