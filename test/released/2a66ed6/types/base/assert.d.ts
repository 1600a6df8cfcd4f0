export declare class InvariantError extends Error {
    readonly name = "InvariantError";
}
export declare function invariant(condition: unknown, message: string): asserts condition;
export declare function unreachable(value: never): never;
