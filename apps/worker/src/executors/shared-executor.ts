import type { AbortReason, AttemptSpec, Executor } from '@reeve/execution';
import type { DefaultExecutor, RunnerSupervisor } from './runner-supervisor.ts';
import { SharedProcess } from './shared-process.ts';

/** After a crash, the attempts of the process run again in this many groups, until the culprit runs alone. */
const SUSPECT_GROUPS = 8;
/** There is one process, except while processes are being replaced or a culprit is being isolated. */
const PROCESSES_MAX = 8;

/** Runs many handlers concurrently in one process. */
export class SharedExecutor implements Executor, DefaultExecutor {
  readonly #supervisor: RunnerSupervisor;
  readonly #processes = new Set<SharedProcess>();
  /** For attempts that were in a crashed process: the most attempts in a process that runs one of them. */
  readonly #groupSizes = new WeakMap<AttemptSpec, number>();

  constructor(supervisor: RunnerSupervisor) {
    this.#supervisor = supervisor;
  }

  get slotsUsed(): number {
    let used = 0;
    for (const { length } of this.#processes) used += length;
    return used;
  }

  get hasProcess(): boolean {
    return [...this.#processes].some(({ state }) => state === 'ready');
  }

  /** Leaves at-most-once attempts to the isolated executor, because a neighbour's crash would lose them, and those with resources. */
  accepts(spec: AttemptSpec): boolean {
    const { handlers } = this.#supervisor.host;
    if (spec.repeat === 'once' || spec.needs !== undefined || this.#groupSizes.get(spec) === 1) return false;
    return handlers.has(spec) && !handlers.isIsolated(spec);
  }

  tryStart(spec: AttemptSpec, freeSlots: number): boolean {
    if (freeSlots <= 0) return false;
    const groupSize = this.#groupSizes.get(spec) ?? Number.POSITIVE_INFINITY;
    for (const process of this.#processes) {
      if (process.state !== 'ready' || process.length >= Math.min(groupSize, process.capacity)) continue;
      process.push(spec, groupSize);
      return true;
    }
    this.#supervisor.scaleUp(this);
    return false;
  }

  abort(spec: AttemptSpec, reason: AbortReason): void {
    for (const process of this.#processes) process.abort(spec, reason);
  }

  resume(spec: AttemptSpec): void {
    for (const process of this.#processes) process.resume(spec);
  }

  startProcess(): void {
    if (this.#processes.size >= PROCESSES_MAX || [...this.#processes].some(({ state }) => state === 'starting')) return;
    const process: SharedProcess = new SharedProcess(this.#supervisor, (suspects) => {
      this.#processes.delete(process);
      for (const spec of suspects) this.#groupSizes.set(spec, Math.ceil(suspects.length / SUSPECT_GROUPS));
    });
    this.#processes.add(process);
  }
}
