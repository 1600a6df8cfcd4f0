/** The messages, results and output of any attempt. Imports nothing that runs handlers, so that the runner of commands stays small. */
export * from './attempt-output.ts';
export * from './attempt-result.ts';
export type * from './messages.ts';
export * from './output-tail.ts';
