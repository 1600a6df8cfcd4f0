import type { TaskSpec } from '../records/task.ts';
import type { UniqueKey } from './unique-key.ts';
export declare function debounceLimitKey(hash: string): string;
export declare function isDebounceLimitKey(key: string): boolean;
export declare function isDebounced(spec: TaskSpec): spec is TaskSpec & {
    readonly unique: UniqueKey;
};
