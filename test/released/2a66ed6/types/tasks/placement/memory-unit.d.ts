import type { Resources } from '../records/task.ts';
export declare const BARE_MEMORY_MIN = 256;
export declare const BARE_MEMORY_MAX: number;
export declare function toGivenResources(resources: Resources): Readonly<Record<string, number | string>>;
