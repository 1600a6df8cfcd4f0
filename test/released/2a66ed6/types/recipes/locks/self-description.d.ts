export declare function selfDescription(): Uint8Array;
