export interface Clock {
    now(): number;
}
export type Random = () => number;
export interface Logger {
    debug(facts: object, message: string): void;
    info(facts: object, message: string): void;
    warn(facts: object, message: string): void;
    error(facts: object, message: string): void;
}
export declare const silent: Logger;
