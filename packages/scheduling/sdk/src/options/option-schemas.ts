import { array, boolean, int, number, enum as oneOf, record, strictObject, string, union } from 'zod';
import { buildOptionSchemas, type OptionSchemas } from './task-options.ts';

/** Names its builders, because passing the namespace would keep all of zod in the bundle. */
export const optionSchemas: OptionSchemas = buildOptionSchemas({
  array,
  boolean,
  enum: oneOf,
  int,
  number,
  record,
  strictObject,
  string,
  union,
});
