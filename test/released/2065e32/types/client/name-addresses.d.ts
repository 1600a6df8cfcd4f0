import { type LookupAddress, type LookupOptions, lookup } from 'node:dns';
type Found = (error: NodeJS.ErrnoException | null, address: string | LookupAddress[], family?: number) => void;
export declare class NameAddresses {
    #private;
    constructor(ask?: typeof lookup);
    get count(): number;
    readonly lookup: (name: string, options: LookupOptions, found: Found) => void;
    hadTurn(address: string): void;
}
export {};
