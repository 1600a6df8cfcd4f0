import type { Handler, HandlerFunction } from '@reeve/sdk/handlers';

export type { ProgramWorker, RunningWorker, WorkerReport } from '../worker/running-worker.ts';

import type { ConnectOptions } from '@reeve/sdk/reeve';
import type { TaskId } from '@reeve/tasks';

/** What `onError` is told beside the error. */
export interface WorkerErrorFacts {
  /** What has happened, by a stable name: `handler_failed`, or an event of the log (docs/reference/log-events.md). */
  readonly event: string;
  /** The task that it is about, where there is one. */
  readonly taskId?: TaskId;
  readonly handler?: string;
  readonly attempt?: number;
}

/** What a worker within a program is started with. Only `handlers` must be given. */
export interface ProgramWorkerOptions
  extends Pick<ConnectOptions, 'connect' | 'root' | 'namespace' | 'auth' | 'tls' | 'logger'> {
  /** Functions, and what `handler()` makes, by the names that tasks call them by. */
  readonly handlers: Readonly<Record<string, Handler | HandlerFunction>>;
  /** The most attempts that run at the same time. 10. */
  readonly concurrency?: number | undefined;
  /** The queues that it serves; `default`. */
  readonly queues?: readonly string[] | undefined;
  /** The first part of its id; the name of the host unless given. */
  readonly name?: string | undefined;
  /** The fleet that it belongs to; `default`. */
  readonly fleet?: string | undefined;
  readonly labels?: Readonly<Record<string, string>> | undefined;
  /** So long after the death of the program, or while its event loop is blocked, its tasks move on, milliseconds. 10 s. */
  readonly sessionTimeoutMs?: number | undefined;
  /** Milliseconds between asking an attempt to stop and taking it as ended. 2 s. */
  readonly graceMs?: number | undefined;
  /** Milliseconds that `drain` waits for what runs. 30 s. */
  readonly drainMs?: number | undefined;
  /** The most bytes of a result as JSON. 256 KiB. */
  readonly resultBytesMax?: number | undefined;
  /**
   * The signals at which it drains; the program ends afterwards, unless it listens to them itself. SIGTERM and SIGINT. With
   * none, call `drain()` before the program ends.
   */
  readonly signals?: readonly NodeJS.Signals[] | undefined;
  /** Told of what a handler throws, and of all that the worker warns of. */
  readonly onError?: ((error: unknown, facts: WorkerErrorFacts) => void) | undefined;
}
