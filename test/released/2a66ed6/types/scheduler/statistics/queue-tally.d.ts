export declare class QueueTally {
    #private;
    add(queue: string): void;
    take(): ReadonlyMap<string, number>;
}
