/** Values that JSON preserves, and `undefined`. */
type Scalar = string | number | boolean | null | ReturnType<() => void>;

/** Property values that JSON omits. */
type Omitted = ((...args: never[]) => unknown) | symbol;

/**
 * The type of a value after a JSON round trip: a `Date` becomes a string, and methods are dropped.
 *
 * @example AsJson<{ file: string; at: Date }> // { file: string; at: string }
 */
export type AsJson<Value> = unknown extends Value
  ? Value
  : Value extends Scalar
    ? Value
    : Value extends { toJSON(...args: never[]): infer Written }
      ? AsJson<Written>
      : Value extends Omitted
        ? undefined
        : Value extends ReadonlyMap<unknown, unknown> | ReadonlySet<unknown>
          ? Record<string, never>
          : Value extends readonly unknown[]
            ? { [Key in keyof Value]: InArray<Value[Key]> }
            : {
                [Key in keyof Value as Key extends symbol ? never : Value[Key] extends Omitted ? never : Key]: AsJson<
                  Value[Key]
                >;
              };

/** In arrays, omitted values become null. */
type InArray<Value> = unknown extends Value ? Value : Value extends undefined | Omitted ? null : AsJson<Value>;
