export declare class WatchedAncestors {
    #private;
    get isEmpty(): boolean;
    count(path: string, change: number): void;
    clear(): void;
    above(path: string): string | undefined;
}
