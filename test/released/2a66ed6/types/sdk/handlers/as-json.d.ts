type Scalar = string | number | boolean | null | ReturnType<() => void>;
type Omitted = ((...args: never[]) => unknown) | symbol;
export type AsJson<Value> = unknown extends Value ? Value : Value extends Scalar ? Value : Value extends {
    toJSON(...args: never[]): infer Written;
} ? AsJson<Written> : Value extends Omitted ? undefined : Value extends ReadonlyMap<unknown, unknown> | ReadonlySet<unknown> ? Record<string, never> : Value extends readonly unknown[] ? {
    [Key in keyof Value]: InArray<Value[Key]>;
} : {
    [Key in keyof Value as Key extends symbol ? never : Value[Key] extends Omitted ? never : Key]: AsJson<Value[Key]>;
};
type InArray<Value> = unknown extends Value ? Value : Value extends undefined | Omitted ? null : AsJson<Value>;
export {};
