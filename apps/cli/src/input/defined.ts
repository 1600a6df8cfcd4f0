/** `T` with `undefined` removed from its property types. */
export type Defined<T> = { [K in keyof T]: Exclude<T[K], undefined> };

/** Removes the properties whose value is undefined. */
export function defined<T extends object>(object: T): Defined<T> {
  return Object.fromEntries(Object.entries(object).filter(([, value]) => value !== undefined)) as Defined<T>;
}
