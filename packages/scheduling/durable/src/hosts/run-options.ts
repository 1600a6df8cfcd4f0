import {
  checkHandler,
  findBatching,
  isDurable,
  listSensitive,
  pickStartOptions,
  requireEventName,
  type StartOptions,
  toAttemptOptions,
} from '@reeve/sdk-core/in-handler';
import type { AttemptOptions, BatchPolicy } from '@reeve/tasks';
import type { HostedHandler } from './run-handler.ts';

/** The options of a handler that affect scheduling within a worker. */
export interface HandlerRunOptions extends StartOptions {
  /** Runs each attempt in a process without other attempts. */
  readonly isolate?: boolean;
  /** Maximum number of concurrent attempts per worker. */
  readonly concurrency?: number;
  /** Whether it is a durable handler. */
  readonly durable?: true;
  /** Present for a batch handler. */
  readonly batch?: BatchPolicy;
  /** Whether it pins its tasks to the worker's release. */
  readonly pinned?: true;
  /** The options of tasks whose submitter did not set them. */
  readonly defaults?: AttemptOptions;
  /** The paths that the console masks. */
  readonly sensitive?: readonly string[];
  /** The event that it subscribes to. */
  readonly event?: string;
}

/** By handler name. Handlers without any of these options are omitted. */
export type RunOptionsByHandler = Readonly<Record<string, HandlerRunOptions>>;

export function collectRunOptions(handlers: ReadonlyMap<string, HostedHandler>): RunOptionsByHandler {
  // The worker has attached the first three; the application did not declare them.
  for (const [name, { middleware: _, onFailure: __, replayHooks: ___, ...declared }] of handlers)
    checkHandler(declared, name);
  const all = [...handlers].map(([name, handler]) => [name, toRunOptions(handler)] as const);
  return Object.fromEntries(all.filter(([, options]) => Object.keys(options).length > 0));
}

function toRunOptions(handler: HostedHandler): HandlerRunOptions {
  const { isolate, concurrency, defaults } = handler;
  const sensitive = listSensitive(handler);
  const batch = findBatching(handler)?.policy;
  return {
    ...(batch && { batch }),
    ...(isolate !== undefined && { isolate }),
    ...(concurrency !== undefined && { concurrency }),
    ...(isDurable(handler) && { durable: true }),
    ...(handler.pinned === true && isDurable(handler) && { pinned: true }),
    ...(defaults !== undefined && { defaults: toAttemptOptions(defaults) }),
    ...(defaults !== undefined && pickStartOptions(defaults)),
    ...(sensitive.length > 0 && { sensitive }),
    ...(handler.on !== undefined && { event: requireEventName(handler.on) }),
  };
}
