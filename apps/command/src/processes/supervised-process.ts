import type { ProcessResources } from '@reeve/agent/expire-session';
import { type Backoff, backoffMs } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import type { CliError } from '../cli-error.ts';
import { Child, type ChildOptions, type Exit } from './child.ts';

const restartBackoff: Backoff = { baseMs: 200, factor: 2, ceilingMs: 10_000, jitter: 0.2 };
/** After this much uptime, the restart backoff resets. */
const RECOVERED_MS = 30_000;
/** This many exits without a recovery in between are a crash loop. */
const CRASH_LOOP_EXITS = 3;

export type SupervisorEvent =
  | {
      readonly kind: 'died';
      readonly name: string;
      readonly exit: Exit;
      readonly failure: CliError | undefined;
      readonly restartInMs: number;
    }
  | { readonly kind: 'not_started'; readonly name: string; readonly reason: string }
  | { readonly kind: 'restarted'; readonly name: string; readonly pid: number | undefined };

export interface SupervisorOptions {
  /** Called before each start. */
  readonly child: () => ChildOptions;
  readonly onEvent: (event: SupervisorEvent) => void;
  /** Called when the process dies, with the session and runners to clean up. */
  readonly onDead?: (resources: ProcessResources) => void;
}

/** A child process that is restarted with backoff when it exits. */
export class SupervisedProcess {
  readonly #options: SupervisorOptions;
  readonly #stopping = new AbortController();
  #child: Child;
  #startedAt = performance.now();
  #exitsInRow = 0;

  /** Starts the process. */
  constructor(options: SupervisorOptions) {
    this.#options = options;
    this.#child = new Child(options.child());
  }

  /** Waits until the process is ready, then supervises it. Rejects if it exits first. */
  async ready(): Promise<Readonly<Record<string, unknown>>> {
    const facts = await this.#child.ready;
    this.supervise();
    return facts;
  }

  /** Restarts the process from now on, even if it has never been ready. */
  supervise(): void {
    void this.#supervise();
  }

  /** The current process, which may have exited. */
  get child(): Child {
    return this.#child;
  }

  get isCrashLooping(): boolean {
    const hasRecovered = this.#child.isReady && performance.now() - this.#startedAt > RECOVERED_MS;
    return this.#exitsInRow >= CRASH_LOOP_EXITS && !hasRecovered;
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  /** Requests a graceful shutdown and kills the process after `graceMs`. It is not restarted. */
  stop(graceMs: number): Promise<void> {
    this.#stopping.abort();
    return this.#child.stop(graceMs);
  }

  /** Kills the process and its group. */
  kill(): void {
    this.#stopping.abort();
    this.#child.kill();
  }

  /** Never rejects. */
  async #supervise(): Promise<void> {
    const { signal } = this.#stopping;
    for (;;) {
      const exit = await this.#child.exited;
      if (signal.aborted) return;
      if (this.#child.resources !== undefined) this.#options.onDead?.(this.#child.resources);
      this.#exitsInRow = performance.now() - this.#startedAt > RECOVERED_MS ? 1 : this.#exitsInRow + 1;
      const restartInMs = backoffMs(restartBackoff, this.#exitsInRow, Math.random);
      const { name, failure } = this.#child;
      this.#options.onEvent({ kind: 'died', name, exit, failure, restartInMs });
      await sleep(restartInMs, { signal }).catch(() => {});
      if (signal.aborted) return;
      this.#startedAt = performance.now();
      this.#child = new Child(this.#options.child());
      this.#options.onEvent({ kind: 'restarted', name: this.#child.name, pid: this.#child.pid });
    }
  }
}
