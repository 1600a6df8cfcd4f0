/** The paths in a JSON value, as the option `sensitive` spells them. Below five levels, any path is accepted. */
type PathIn<Value, Levels extends readonly unknown[] = []> = unknown extends Value
  ? string
  : Levels['length'] extends 5
    ? string
    : Value extends readonly (infer Item)[]
      ? PathIn<Item, [...Levels, unknown]>
      : Value extends object
        ? {
            [Key in keyof Value & string]: Key | `${Key}.${PathIn<Value[Key], [...Levels, unknown]>}`;
          }[keyof Value & string]
        : never;

/** Rejects a misspelled path, which would leave its value visible. Paths with `*`, and computed ones, are not checked. */
export type CheckedPaths<Paths extends readonly string[], Value> = string extends Paths[number]
  ? unknown
  : readonly (PathIn<Value> | `${string}*${string}`)[];
