export declare class TaskColumns {
    #private;
    readonly capacity: number;
    readonly ids: Uint32Array;
    readonly cell: Uint32Array;
    readonly unread: Uint8Array;
    readonly seen: Uint8Array;
    readonly suspect: Uint8Array;
    readonly suspended: Uint8Array;
    readonly attempts: Uint16Array;
    readonly keys: Uint16Array;
    readonly tenant: Uint16Array;
    readonly signals: Uint16Array;
    readonly at: Float64Array;
    readonly tookMs: Float32Array;
    readonly dueAfterMs: Float32Array;
    readonly spanMs: Float32Array;
    constructor(capacity?: number);
    grown(): TaskColumns;
    picked(rows: Uint32Array, used: number): TaskColumns;
}
