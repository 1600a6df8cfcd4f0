import type { Coordination } from '../../client/index.ts';
import { type RecipeEvents, type WaitOptions } from '../../recipes/index.ts';
import { type KeyChange } from '../model/config-state.ts';
import type { JsonValue } from '../model/json.ts';
import { type ConfigSetting, type SettingOptions } from './config-setting.ts';
export type FollowerState = "idle" | "reading" | "ready" | "stale" | "lost" | "stopped";
export type ConfigEvent = {
    readonly kind: "changed";
    readonly changes: readonly KeyChange[];
    readonly author?: string;
    readonly comment?: string;
} | {
    readonly kind: "moved";
    readonly to: FollowerState;
} | {
    readonly kind: "failed";
    readonly what: "file" | "report";
    readonly cause: unknown;
} | {
    readonly kind: "lost";
    readonly cause: unknown;
};
export interface FollowerOptions {
    readonly path: string;
    readonly follow?: readonly string[];
    readonly id?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly report?: "on" | "off";
    readonly file?: string;
    readonly patienceMs?: number;
}
export type SessionSource = Coordination | (() => Coordination);
export declare class ConfigFollower {
    #private;
    readonly events: RecipeEvents<ConfigEvent>;
    constructor(source: SessionSource, options: FollowerOptions);
    get state(): FollowerState;
    get values(): ReadonlyMap<string, JsonValue>;
    get(key: string): JsonValue | undefined;
    version(key: string): number;
    follow<T>(key: string, schema: SettingOptions<T>["schema"], fallback: T): ConfigSetting<T>;
    start(options?: WaitOptions): Promise<void>;
    catchUp(): Promise<void> | undefined;
    stop(): Promise<void>;
}
