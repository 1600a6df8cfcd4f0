export type Access = "read" | "write";
export declare function accessOf(name: string): Access;
export declare function lastWriterBefore(line: readonly string[], own: number): string | undefined;
export declare function holdsLock(line: readonly string[], at: number): boolean;
