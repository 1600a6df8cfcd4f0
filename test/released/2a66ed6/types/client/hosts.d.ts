import type { Random } from '../base/index.ts';
import { NameAddresses } from './name-addresses.ts';
export interface Host {
    readonly host: string;
    readonly port: number;
}
export interface ConnectString {
    readonly hosts: readonly Host[];
    readonly chroot: string;
}
export declare function parseConnectString(text: string): ConnectString;
export interface Server extends Host {
    readonly addresses: NameAddresses;
}
export declare class HostRing {
    #private;
    constructor(hosts: readonly Host[], random: Random);
    get size(): number;
    next(busy?: readonly Server[]): Server | undefined;
}
