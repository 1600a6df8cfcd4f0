import type { JsonValue } from './model/json.ts';
import type { Entry } from './model/records.ts';
export interface Changes {
    readonly set?: Readonly<Record<string, JsonValue>>;
    readonly remove?: readonly string[];
}
export declare function toEntries({ set, remove }: Changes): readonly Entry[];
