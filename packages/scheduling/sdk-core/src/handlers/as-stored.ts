type Scalar = string | number | boolean | bigint | null | ReturnType<() => void>;

type Rich = Date | Uint8Array | { readonly [Symbol.toStringTag]: `Temporal.${string}` };

type Code = ((...args: never[]) => unknown) | symbol;

/** The keys of the methods that an object always has. */
type MethodKeys<Value> = {
  [Key in keyof Value]-?: 0 extends 1 & Value[Key]
    ? never
    : [Value[Key]] extends [never]
      ? never
      : Value[Key] extends Code
        ? Key
        : never;
}[keyof Value];

/** Stands for a value that Reeve refuses to store, so that code which uses it fails to compile. */
export interface NotStorable {
  readonly 'This value cannot be stored. Convert it to plain data.': never;
}

/**
 * The type with which a value arrives. It is the same type, except that a function, a symbol or an object with methods is
 * `NotStorable`.
 *
 * @example AsStored<{ at: Date; link: URL }> // { at: Date; link: NotStorable }
 */
export type AsStored<Value> = unknown extends Value
  ? Value
  : Value extends Scalar | Rich
    ? Value
    : Value extends Code
      ? NotStorable
      : Value extends readonly unknown[]
        ? AsStoredArray<Value>
        : Value extends ReadonlyMap<infer Key, infer Item>
          ? Value extends Map<Key, Item>
            ? Map<AsStored<Key>, AsStored<Item>>
            : ReadonlyMap<AsStored<Key>, AsStored<Item>>
          : Value extends ReadonlySet<infer Item>
            ? Value extends Set<Item>
              ? Set<AsStored<Item>>
              : ReadonlySet<AsStored<Item>>
            : [MethodKeys<Value>] extends [never]
              ? { [Key in keyof Value]: AsStored<AsData<Value[Key]>> }
              : NotStorable;

/** A field that takes data in any form, like the files in the AI SDK's messages, arrives in the forms that can be stored. */
type AsData<Field> = unknown extends Field
  ? Field
  : string | ArrayBuffer | Uint8Array extends Field
    ? Exclude<Field, ArrayBuffer | { readonly href: string }>
    : Field;

/** The compiler expands a mapped array at once, which never ends for a recursive type. It defers an array type. */
type AsStoredArray<List extends readonly unknown[]> = List[number][] extends List
  ? List extends unknown[]
    ? AsStored<List[number]>[]
    : readonly AsStored<List[number]>[]
  : { [Key in keyof List]: AsStored<List[Key]> };
