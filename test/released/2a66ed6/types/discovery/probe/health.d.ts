export interface Health {
    readonly state: "unknown" | "well" | "unwell";
    readonly against: number;
}
export interface Thresholds {
    readonly failuresToDown: number;
    readonly successesToUp: number;
}
export declare const unprobed: Health;
export declare function nextHealth(health: Health, result: "passed" | "failed", thresholds: Thresholds): Health;
