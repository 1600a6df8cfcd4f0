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
            ? AsJsonArray<Value>
            : {
                [Key in keyof Value as Key extends symbol ? never : Value[Key] extends Omitted ? never : Key]: AsJson<
                  AsText<Value[Key]>
                >;
              };

/** A field that takes text or bytes in any form, like the files in the AI SDK's messages, survives JSON only as text. */
type AsText<Field> = string | ArrayBuffer | Uint8Array extends Field ? Exclude<Field, ArrayBuffer | Uint8Array> : Field;

/** The compiler expands a mapped array at once, which never ends for a recursive type. It defers an array type. */
type AsJsonArray<List extends readonly unknown[]> = List[number][] extends List
  ? List extends unknown[]
    ? InArray<List[number]>[]
    : readonly InArray<List[number]>[]
  : { [Key in keyof List]: InArray<List[Key]> };

/** In arrays, omitted values become null. */
type InArray<Value> = unknown extends Value ? Value : Value extends undefined | Omitted ? null : AsJson<Value>;
