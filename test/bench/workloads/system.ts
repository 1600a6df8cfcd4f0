import type { ProcessGroup } from './process-group.ts';

/** About 200 bytes of JSON. */
export const PAYLOAD = { p: 'x'.repeat(180) };

/** A task in terms that every system can translate. */
export interface BenchTask {
  readonly handler: 'noop' | 'wait' | 'flaky' | 'timed';
  readonly payload: object;
  /** Starts before the tasks that are already waiting. */
  readonly isUrgent?: boolean;
  /** Allows one retry, after `RETRY_BACKOFF_MS`. */
  readonly hasRetry?: boolean;
  readonly unique?: string;
  readonly delayMs?: number;
}

export const RETRY_BACKOFF_MS = 100;

/** The submitting side of a system. */
export interface Producer {
  add(task: BenchTask): Promise<unknown>;
  addAll(tasks: readonly BenchTask[]): Promise<unknown>;
  /** Submits a parent that finishes after `count` concurrent children. */
  fanOut(count: number): Promise<unknown>;
  /** Submits `length` tasks, each of which starts when the previous one has finished. */
  chain(length: number): Promise<unknown>;
  close(): Promise<unknown>;
}

/** The handlers that every system runs. */
export interface Handlers {
  noop(): void;
  wait(payload: { readonly ms: number }): Promise<void>;
  /** Fails its first attempt. */
  flaky(attempt: number): void;
  /** Reports the time since `at`. */
  timed(payload: { readonly at: number }): void;
}

export interface WorkerOptions {
  readonly address: string;
  readonly concurrency: number;
  readonly handlers: Handlers;
  /** Makes `noop` a batch handler, in a system that has them. */
  readonly batchSize?: number | undefined;
}

/** A task queue under test. */
export interface System {
  /** Starts its servers on an empty directory, and returns their address. */
  serve(group: ProcessGroup): Promise<string>;
  connect(address: string): Promise<Producer>;
  /** Loads its library, and returns a function that starts one worker. */
  loadWorker(options: WorkerOptions): Promise<() => Promise<unknown>>;
}

/** Milliseconds since the epoch, with a fraction, and comparable between processes. */
export function preciseNow(): number {
  return performance.timeOrigin + performance.now();
}
