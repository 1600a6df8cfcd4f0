import type { AbortReason, AttemptSpec, Executor } from '@reeve/execution';
import { DurationAverages } from './duration-averages.ts';
import { IsolatedProcess } from './isolated-process.ts';
import type { DefaultExecutor, RunnerSupervisor } from './runner-supervisor.ts';

/** Work up to this duration goes to a busy process before an idle one is woken: fewer writes, warmer code. */
const PACK_MS = 1;
/** Another process starts when the existing ones would need longer than this for the queue. */
const BACKLOG_MS = 20;

/** Runs handlers in reusable processes, one attempt at a time in each. Short attempts are sent in batches. */
export class IsolatedExecutor implements Executor, DefaultExecutor {
  readonly #supervisor: RunnerSupervisor;
  readonly #processes = new Set<IsolatedProcess>();
  readonly #durations = new DurationAverages();
  readonly #needsFreshProcess = new WeakSet<AttemptSpec>();

  constructor(supervisor: RunnerSupervisor) {
    this.#supervisor = supervisor;
  }

  get slotsUsed(): number {
    let used = 0;
    for (const { length } of this.#processes) if (length > 0) used += 1;
    return used;
  }

  get hasProcess(): boolean {
    return this.#processes.size > 0;
  }

  accepts(spec: AttemptSpec): boolean {
    return this.#supervisor.host.handlers.has(spec);
  }

  prepare(spec: AttemptSpec): boolean {
    if (this.#choose(Number.POSITIVE_INFINITY, 1) !== undefined) return true;
    this.#scaleUp(spec);
    return false;
  }

  tryStart(spec: AttemptSpec, freeSlots: number): boolean {
    if (this.#needsFreshProcess.has(spec)) return freeSlots > 0 && this.#tryStartFresh(spec);
    // An attempt that runs at most once or holds resources never shares an inbox.
    const isShareable = spec.repeat === 'repeatable' && spec.needs === undefined;
    const expectedMs = isShareable ? this.#durations.expectedMs(spec.work) : Number.POSITIVE_INFINITY;
    const chosen = this.#choose(expectedMs, freeSlots);
    if (chosen !== undefined) chosen.push(spec, expectedMs);
    else if (freeSlots > 0) this.#scaleUp(spec);
    return chosen !== undefined;
  }

  abort(spec: AttemptSpec, reason: AbortReason): void {
    [...this.#processes].find((process) => process.has(spec))?.abort(spec, reason);
  }

  reclaim(): readonly AttemptSpec[] {
    return [...this.#processes].flatMap((process) => process.reclaim());
  }

  resume(spec: AttemptSpec): void {
    for (const process of this.#processes) process.resume(spec);
  }

  startProcess(): void {
    const process: IsolatedProcess = new IsolatedProcess(this.#supervisor, {
      onDuration: (spec, ms) => this.#durations.record(spec.work, ms),
      requestFreshProcess: (spec) => {
        const isFirstRequest = !this.#needsFreshProcess.has(spec);
        this.#needsFreshProcess.add(spec);
        return isFirstRequest;
      },
      onExit: () => this.#processes.delete(process),
    });
    this.#processes.add(process);
  }

  #tryStartFresh(spec: AttemptSpec): boolean {
    const unused = [...this.#processes].find((process) => process.isUnused && process.state !== 'retired');
    if (unused === undefined) this.#supervisor.scaleUp(this);
    if (unused?.state !== 'ready') return false;
    unused.push(spec, Number.POSITIVE_INFINITY);
    return true;
  }

  /** Prefers a busy process that is almost done, then an idle one, then the one with the shortest backlog. */
  #choose(expectedMs: number, freeSlots: number): IsolatedProcess | undefined {
    let idle: IsolatedProcess | undefined;
    let shortest: IsolatedProcess | undefined;
    for (const process of this.#processes) {
      if (process.state !== 'ready' || process.isFull) continue;
      if (process.length === 0) idle ??= process;
      else if (process.backlogMs + expectedMs <= PACK_MS) return process;
      else if (shortest === undefined || process.backlogMs < shortest.backlogMs) shortest = process;
    }
    if (idle !== undefined && freeSlots > 0) return idle;
    return shortest !== undefined && shortest.backlogMs + expectedMs <= BACKLOG_MS ? shortest : undefined;
  }

  /** Starts another process if the existing ones cannot keep up with the queue that `next` heads. */
  #scaleUp(next: AttemptSpec): void {
    const { queueLength, slotsMax } = this.#supervisor.host;
    if (this.#processes.size >= slotsMax) return;
    const soonFree = [...this.#processes].filter(
      ({ state, backlogMs }) => state === 'starting' || (state === 'ready' && backlogMs <= BACKLOG_MS),
    ).length;
    const queueMs = queueLength * this.#durations.expectedMs(next.work);
    if (soonFree < queueLength && (soonFree === 0 || queueMs > BACKLOG_MS * soonFree)) this.#supervisor.scaleUp(this);
  }
}
