export declare class TimerHeap<T> {
    #private;
    constructor(isCurrent: (item: T, dueAt: number) => boolean);
    get size(): number;
    get dueAt(): number | undefined;
    push(item: T, dueAt: number): void;
    takeDue(now: number): T | undefined;
}
