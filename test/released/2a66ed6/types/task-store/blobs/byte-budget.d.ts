export declare class ByteBudget {
    #private;
    constructor({ bytesMax, transfersMax }: {
        readonly bytesMax: number;
        readonly transfersMax: number;
    });
    run<T>(bytes: number, transfer: () => Promise<T>): Promise<T>;
}
