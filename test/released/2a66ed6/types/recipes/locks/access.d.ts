export type Access = "read" | "write";
export declare function parseAccess(name: string): Access;
export declare function lastWriterBefore(contenders: readonly string[], own: number): string | undefined;
export declare function holdsLock(contenders: readonly string[], at: number): boolean;
