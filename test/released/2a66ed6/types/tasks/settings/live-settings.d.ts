import type { FamilyLimit } from '../limits/limit-key.ts';
export type QueueSettings = Record<string, {
    limit?: number | undefined;
}>;
export interface QueuePause {
    readonly since: number;
    readonly by?: string | undefined;
    readonly reason?: string | undefined;
}
export interface WorkerLiveSettings {
    slots?: number | undefined;
    queues?: string[] | undefined;
    logLevel?: "debug" | "info" | "warn" | "error" | "silent" | undefined;
}
export interface SettingsReader<T> {
    readonly "~standard": {
        readonly version: 1;
        readonly vendor: string;
        readonly validate: (value: unknown) => SettingsAnswer<T> | Promise<SettingsAnswer<T>>;
    };
    readonly parse: (value: unknown) => T;
    readonly safeParse: (value: unknown) => {
        success: true;
        data: T;
    } | {
        success: false;
        error: Error;
        data?: undefined;
    };
}
type SettingsAnswer<T> = {
    readonly value: T;
    readonly issues?: undefined;
} | {
    readonly issues: readonly Issue[];
};
interface Issue {
    readonly message: string;
    readonly path?: readonly (PropertyKey | {
        readonly key: PropertyKey;
    })[] | undefined;
}
export declare const queueSettings: SettingsReader<QueueSettings>;
export declare const pauseSettings: SettingsReader<Record<string, QueuePause>>;
export declare const lateSettings: SettingsReader<Record<string, number>>;
export declare const workerSettings: SettingsReader<Record<string, WorkerLiveSettings>>;
export declare const familySettings: SettingsReader<Record<string, FamilyLimit>>;
export declare const weightSettings: SettingsReader<Record<string, unknown>>;
export declare const anySettings: SettingsReader<object>;
export type SettingsSchema = Readonly<Record<string, JsonValue>>;
type JsonValue = string | number | boolean | null | JsonValue[] | {
    [key: string]: JsonValue;
};
export declare function buildPlatformSchemas(): Readonly<Record<string, SettingsSchema>>;
export declare function resolveWorkerSettings(settings: Readonly<Record<string, WorkerLiveSettings>>, { name, fleet }: {
    readonly name: string;
    readonly fleet: string;
}): WorkerLiveSettings;
export declare function configPath(root: string): string;
export {};
