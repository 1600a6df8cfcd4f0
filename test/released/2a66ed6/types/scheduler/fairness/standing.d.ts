export interface Standing {
    readonly round: number;
    readonly turn: number;
    readonly servedAs: number;
}
export declare const UNSERVED: Standing;
