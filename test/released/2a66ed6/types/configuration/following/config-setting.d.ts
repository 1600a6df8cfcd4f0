import { type RecipeEvents } from '../../recipes/index.ts';
import type { JsonValue } from '../model/json.ts';
import { type ConfigSchema } from './schema.ts';
export type SettingEvent<T> = {
    readonly kind: "changed";
    readonly before: T;
    readonly after: T;
} | {
    readonly kind: "refused";
    readonly value: JsonValue;
    readonly problem: string;
};
export interface ConfigSetting<T> {
    readonly key: string;
    readonly value: T;
    readonly problem: string | undefined;
    readonly events: RecipeEvents<SettingEvent<T>>;
}
export interface SettingOptions<T> {
    readonly key: string;
    readonly schema: ConfigSchema<T>;
    readonly fallback: T;
}
export declare class LiveSetting<T> implements ConfigSetting<T> {
    #private;
    readonly key: string;
    readonly events: RecipeEvents<SettingEvent<T>>;
    constructor({ key, schema, fallback }: SettingOptions<T>, path: string);
    get value(): T;
    get problem(): string | undefined;
    take(published: JsonValue | undefined): void;
    end(): void;
}
