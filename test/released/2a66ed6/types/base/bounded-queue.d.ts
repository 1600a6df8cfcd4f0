export declare class BoundedQueue<T> {
    #private;
    readonly limit: number;
    constructor(limit: number);
    get length(): number;
    offer(item: T): boolean;
    peek(): T | undefined;
    take(): T | undefined;
    takeLast(): T | undefined;
    toArray(): T[];
    takeAll(): T[];
}
