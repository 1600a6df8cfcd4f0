import type { Handler } from '@reeve/sdk/handlers';

/** The options of a handler that affect scheduling within a worker. */
export interface HandlerRunOptions {
  /** Runs each attempt in a process without other attempts. */
  readonly isolate?: boolean;
  /** Maximum number of concurrent attempts per worker. */
  readonly concurrency?: number;
}

/** By handler name. Handlers without any of these options are omitted. */
export type RunOptionsByHandler = Readonly<Record<string, HandlerRunOptions>>;

export function collectRunOptions(handlers: ReadonlyMap<string, Handler>): RunOptionsByHandler {
  const withOptions = [...handlers].filter(
    ([, { isolate, concurrency }]) => isolate !== undefined || concurrency !== undefined,
  );
  return Object.fromEntries(
    withOptions.map(([name, { isolate, concurrency }]) => [
      name,
      { ...(isolate !== undefined && { isolate }), ...(concurrency !== undefined && { concurrency }) },
    ]),
  );
}
