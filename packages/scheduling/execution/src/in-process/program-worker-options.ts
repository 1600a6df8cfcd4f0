import type { Handler, HandlerParts, WorkerParts } from '@reeve/sdk-core/handlers';

export type { ProgramWorker, RunningWorker, WorkerReport } from '../worker/running-worker.ts';

import type { ConnectOptions } from '@reeve/sdk/reeve';
import type { DeviceIds, ResourceAmounts, TaskId } from '@reeve/tasks';

/** The context that `onError` receives with an error. */
export interface WorkerErrorFacts {
  /** `handler_failed`, or the `event` of a log line. These names are stable. */
  readonly event: string;
  /** The affected task, if any. */
  readonly taskId?: TaskId;
  readonly handler?: string;
  readonly attempt?: number;
}

/** Options of `runWorker()`. Only `handlers` is required. */
export interface ProgramWorkerOptions
  extends Pick<ConnectOptions, 'connect' | 'root' | 'namespace' | 'auth' | 'tls' | 'encryption' | 'logger'>,
    Pick<WorkerParts, 'middleware' | 'onStart' | 'onStop'> {
  /** Handlers by name: plain functions, or the results of `handler()`. */
  readonly handlers: Readonly<Record<string, Handler | HandlerParts<unknown, unknown, unknown>['run']>>;
  /** Maximum number of concurrent attempts. Default: 10. */
  readonly concurrency?: number | undefined;
  /** The queues to take tasks from. Default: `default`, and the default queues of the handlers. */
  readonly queues?: readonly string[] | undefined;
  /** Prefix of the worker id. Default: the host name. */
  readonly name?: string | undefined;
  /** The fleet that the worker belongs to. Default: `default`. */
  readonly fleet?: string | undefined;
  /** The name of the code that it runs, such as a version or a commit hash. Default: the label `release`, or `REEVE_RELEASE`. */
  readonly release?: string | undefined;
  /** Takes only the tasks that are pinned to its release, so that all others go to the current one. Default: false. */
  readonly pinnedOnly?: boolean | undefined;
  readonly labels?: Readonly<Record<string, string>> | undefined;
  /** The counted resources that tasks can ask for with `needs`, such as `{ cpu: 16, memory: '64G' }`. */
  readonly resources?: ResourceAmounts | undefined;
  /** Devices that tasks can ask for with `needs`, such as `{ gpu: [0, 1] }`. A handler finds its own in `context.devices`. */
  readonly devices?: DeviceIds | undefined;
  /**
   * Heartbeat timeout. The tasks are reassigned if the process dies or its event loop is blocked for this long.
   * Default: 10 s.
   */
  readonly sessionTimeoutMs?: number | undefined;
  /** How long to keep retrying if the coordinators are unavailable at start-up. 0 means no limit. Default: 5 minutes. */
  readonly startTimeoutMs?: number | undefined;
  /** Time that an aborted attempt has to return before it counts as finished, and the time limit of `onStop`. Default: 2 s. */
  readonly graceMs?: number | undefined;
  /** Time that `drain()` waits for running tasks. Default: 30 s. */
  readonly drainMs?: number | undefined;
  /** Maximum size of a result as JSON. Default: 32 MiB. Without the blob store, at most 256 KiB fit. */
  readonly resultBytesMax?: number | undefined;
  /**
   * Signals that start a graceful shutdown. The process exits afterwards, unless the application listens for the signal
   * itself. Default: SIGTERM and SIGINT. If you pass none, call `drain()` before exiting.
   */
  readonly signals?: readonly NodeJS.Signals[] | undefined;
  /** Receives errors that handlers throw, and the worker's warnings. */
  readonly onError?: ((error: unknown, facts: WorkerErrorFacts) => void) | undefined;
}

/** The options of `runWorker()` that are not part of a worker definition. */
export type WorkerRunSettings = Omit<ProgramWorkerOptions, 'handlers' | 'middleware' | 'onStart' | 'onStop'>;
