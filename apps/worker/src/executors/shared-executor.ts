import type { AbortReason, AttemptSpec } from '@reeve/execution';
import type { HandlerProcessOptions } from './handler-process.ts';
import type { RunnerExit } from './runner-process.ts';
import { type Left, SharedProcess, type SharedProcessEvents } from './shared-process.ts';

/** What is left of a process that died runs again in groups of one eighth, so that the culprit is soon alone. */
const SUSPECTS_DIVISOR = 8;
/** So many processes run handlers together, at most: one, unless some are being replaced or looked for a culprit. */
const HOSTS_MAX = 8;

/** What shared runners are made of. */
export interface SharedRunnersOptions
  extends Omit<HandlerProcessOptions<SharedProcessEvents>, 'leaseMs' | 'version' | 'events'> {
  readonly leaseMs: () => number;
  readonly version: () => number;
  readonly events: Omit<SharedProcessEvents, 'gone'> & {
    /** Executions to be run again: none of them is charged for the end of its process. */
    returned(executions: readonly AttemptSpec[]): void;
    gone(host: SharedProcess, exit: RunnerExit): void;
  };
}

/** The processes in which many attempts of handlers run at the same time. */
export class SharedRunners {
  readonly #options: SharedRunnersOptions;
  readonly #hosts = new Set<SharedProcess>();
  /** With how many others an execution may run that was there when a process died. One that is alone is to blame. */
  readonly #company = new WeakMap<AttemptSpec, number>();

  constructor(options: SharedRunnersOptions) {
    this.#options = options;
  }

  /** How many attempts run. */
  get length(): number {
    let length = 0;
    for (const host of this.#hosts) length += host.length;
    return length;
  }

  get pids(): readonly number[] {
    return [...this.#hosts].flatMap(({ pid }) => pid ?? []);
  }

  get isEmpty(): boolean {
    return this.#hosts.size === 0;
  }

  /** Whether one of the processes takes attempts. */
  get isServing(): boolean {
    return [...this.#hosts].some(({ state }) => state === 'ready');
  }

  get isStarting(): boolean {
    return [...this.#hosts].some(({ state }) => state === 'starting');
  }

  /** Has those end that have loaded an older version, when what they run has ended. */
  retire(version: number): void {
    for (const host of this.#hosts) host.retire(version);
  }

  /** Starts a process, unless one is on its way or there are enough. */
  start(): void {
    if (this.isStarting || this.#hosts.size >= HOSTS_MAX) return;
    const { events, leaseMs, version, ...rest } = this.#options;
    const host = new SharedProcess({
      ...rest,
      leaseMs: leaseMs(),
      version: version(),
      events: {
        ...events,
        gone: (gone, { exit, left }) => this.#gone(gone, exit, left),
      },
    });
    this.#hosts.add(host);
  }

  /** Whether an execution may have neighbours. What must not run twice may not: their end would be its end. */
  isFor(execution: AttemptSpec): boolean {
    return execution.repeat === 'repeatable' && (this.#company.get(execution) ?? 2) > 1;
  }

  /** Sends an execution to a process that has room for it; starts one where there is none. */
  place(execution: AttemptSpec): 'placed' | 'later' {
    const company = this.#company.get(execution) ?? Number.POSITIVE_INFINITY;
    for (const host of this.#hosts) {
      if (host.state !== 'ready' || host.length >= Math.min(company, host.room)) continue;
      host.push(execution, company);
      return 'placed';
    }
    this.start();
    return 'later';
  }

  flush(): void {
    for (const host of this.#hosts) host.flush();
  }

  sweep(nowMs: number): void {
    for (const host of this.#hosts) host.sweep(nowMs);
  }

  renewLease(leaseMs: number): void {
    for (const host of this.#hosts) host.renewLease(leaseMs);
  }

  abort(execution: AttemptSpec, reason: AbortReason): 'aborting' | 'unknown' {
    return [...this.#hosts].some((host) => host.abort(execution, reason) === 'aborting') ? 'aborting' : 'unknown';
  }

  abortAny(reason: AbortReason): void {
    for (const host of this.#hosts) host.abortAny(reason);
  }

  release(): void {
    for (const host of this.#hosts) if (host.length === 0) host.release();
  }

  kill(): void {
    for (const host of this.#hosts) host.kill();
  }

  #gone(host: SharedProcess, exit: RunnerExit, { kind, executions }: Left): void {
    this.#hosts.delete(host);
    const company = Math.ceil(executions.length / SUSPECTS_DIVISOR);
    for (const execution of executions) {
      if (kind === 'suspects') this.#company.set(execution, company);
    }
    this.#options.events.returned(executions);
    this.#options.events.gone(host, exit);
  }
}
