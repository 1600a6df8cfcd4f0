import type { ProcessResources } from '@reeve/agent/expire-session';
import { type Backoff, backoffMs } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { Child, type ChildOptions, type Exit } from './child.ts';

const restartBackoff: Backoff = { baseMs: 200, factor: 2, ceilingMs: 10_000, jitter: 0.2 };
/** After this much uptime, the restart backoff resets. */
const RECOVERED_MS = 30_000;

export type SupervisorEvent =
  | { readonly kind: 'died'; readonly name: string; readonly exit: Exit; readonly restartInMs: number }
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
  #startedAt = Date.now();

  /** Starts the process. */
  constructor(options: SupervisorOptions) {
    this.#options = options;
    this.#child = new Child(options.child());
  }

  /** Waits until the process is ready, then supervises it. Rejects if it exits first. */
  async ready(): Promise<Readonly<Record<string, unknown>>> {
    const facts = await this.#child.ready;
    void this.#supervise();
    return facts;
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
    for (let failures = 1; ; failures += 1) {
      const exit = await this.#child.exited;
      if (signal.aborted) return;
      if (this.#child.resources !== undefined) this.#options.onDead?.(this.#child.resources);
      if (Date.now() - this.#startedAt > RECOVERED_MS) failures = 1;
      const restartInMs = backoffMs(restartBackoff, failures, Math.random);
      this.#options.onEvent({ kind: 'died', name: this.#child.name, exit, restartInMs });
      await sleep(restartInMs, { signal }).catch(() => {});
      if (signal.aborted) return;
      this.#startedAt = Date.now();
      this.#child = new Child(this.#options.child());
      this.#options.onEvent({ kind: 'restarted', name: this.#child.name, pid: this.#child.pid });
    }
  }
}
