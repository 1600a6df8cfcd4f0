export declare const FRAME_BYTES_MAX = 1048575;
export type FrameSink = (bytes: Buffer, start: number, end: number) => void;
export declare class FrameSplitter {
    #private;
    constructor(bytesMax?: number);
    push(chunk: Buffer, sink: FrameSink): void;
    get pending(): number;
    get pendingCapacity(): number;
}
