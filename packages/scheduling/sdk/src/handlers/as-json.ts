/** What stays as it is, or is not there before as after. */
type Scalar = string | number | boolean | null | ReturnType<() => void>;

/** What JSON has no place for: such members are left out. */
type Omitted = ((...args: never[]) => unknown) | symbol;

/**
 * The type of a value that has been through JSON: a `Date` is a string, methods are gone. What JSON keeps is as it was.
 *
 * @example
 * AsJson<{ file: string; at: Date }> // { file: string; at: string }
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

/** In arrays, each has its place. */
type InArray<Value> = unknown extends Value ? Value : Value extends undefined | Omitted ? null : AsJson<Value>;
