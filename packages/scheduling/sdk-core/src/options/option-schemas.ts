import { array, boolean, int, number, enum as oneOf, record, strictObject, string, union, unknown } from 'zod';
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

/** A `TaskRequest` for a handler, as files and the HTTP API spell it. */
export const handlerTaskSchema = strictObject({
  handler: string().min(1).describe('Name of the handler to run.'),
  payload: unknown()
    .optional()
    .describe('Any JSON value, passed to the handler. A `$reeve` tag stands for a rich value, such as a Date.'),
  ...optionSchemas,
});

/** A `TaskRequest` for a command. */
export const commandTaskSchema = strictObject({
  argv: array(string()).default([]).describe('Program and arguments. With "shell", the values of $0, $1 and so on.'),
  shell: string().exactOptional().describe('Command line to run with sh -c.'),
  cwd: string().exactOptional().describe('Working directory.'),
  env: record(string(), string()).exactOptional().describe('Additional environment variables.'),
  ...optionSchemas,
});
