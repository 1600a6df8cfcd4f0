export declare const SCHEDULE_FOLDERS: readonly [
    "schedules",
    "ticks"
];
export declare class SchedulePaths {
    #private;
    constructor(root: string);
    get folders(): readonly string[];
    buckets(folder: (typeof SCHEDULE_FOLDERS)[number]): readonly string[];
    schedule(name: string): string;
    ticks(name: string): string;
    nameAt(path: string): string | undefined;
}
