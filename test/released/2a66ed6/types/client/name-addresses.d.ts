import { type LookupAddress, type LookupOptions, lookup } from 'node:dns';
type LookupCallback = (error: NodeJS.ErrnoException | null, address: string | LookupAddress[], family?: number) => void;
export declare class NameAddresses {
    #private;
    constructor(resolve?: typeof lookup);
    get count(): number;
    readonly lookup: (name: string, options: LookupOptions, found: LookupCallback) => void;
    markTried(address: string): void;
}
export {};
