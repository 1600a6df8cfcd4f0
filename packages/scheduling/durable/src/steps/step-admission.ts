import type { Journal, Permit } from '@reeve/attempts/journal/journal';
import { deferred } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import type { Guard } from '@reeve/tasks';
import type { StepLimits, StepWait } from '@reeve/tasks/journal';
import type { Suspender } from '../engine/suspender.ts';

/** A step that has waited this long lends its task's slot to other tasks, as a long sleep does. */
const BRIEF_WAIT_MS = 100;

const UNLIMITED: Permit = { id: 0, granted: Promise.resolve(undefined), release: () => {} };

export interface Admitted {
  readonly permit: Permit;
  readonly guard: Guard | undefined;
  /** Includes the time for which the task was suspended. Absent for a brief wait. */
  readonly waitedMs?: number;
}

/** The waits of one pass for the limits of its steps. */
export class StepAdmission {
  readonly #pass: { readonly journal: Journal; readonly suspender: Suspender };
  readonly #waiting = new Set<Permit>();
  #isHandingOver = false;

  constructor(pass: { readonly journal: Journal; readonly suspender: Suspender }) {
    this.#pass = pass;
  }

  /** Resolves to the permit for one try, or to undefined if `stop` is aborted first. @throws MisuseError */
  async acquire(limits: StepLimits, stop: AbortSignal): Promise<Admitted | undefined> {
    const { journal, suspender } = this.#pass;
    const askedAt = journal.now();
    const permit = journal.permits?.request(limits) ?? UNLIMITED;
    const stopped = deferred<void>();
    const unsubscribe = onAbort(stop, stopped.resolve);
    const ended = Promise.race([permit.granted, stopped.promise]).then(() => true);
    const brief = new AbortController();
    this.#waiting.add(permit);
    try {
      const late = journal.wait({ until: journal.now() + BRIEF_WAIT_MS }, brief.signal).then(() => false);
      const hasEnded = await suspender.wait({ permit: 'brief' }, Promise.race([ended, late]));
      if (!hasEnded) await suspender.wait({ permit: 'long' }, ended);
    } finally {
      this.#waiting.delete(permit);
      brief.abort();
      unsubscribe();
    }
    if (stop.aborted) {
      permit.release();
      return undefined;
    }
    const { since = askedAt, guard } = (await permit.granted) ?? {};
    const waitedMs = Math.round(journal.now() - since);
    return { permit, guard, ...(waitedMs >= BRIEF_WAIT_MS && { waitedMs }) };
  }

  /** See `Permits`. */
  async pause(): Promise<readonly StepWait[] | undefined> {
    return this.#pass.journal.permits?.pause([...this.#waiting]);
  }

  resume(): void {
    if (!this.#isHandingOver) this.#pass.journal.permits?.resume();
  }

  /** Starts none of the waiting steps on this worker. They keep their places. */
  handOver(): void {
    this.#isHandingOver = true;
    if (this.#waiting.size > 0) void this.pause();
  }
}
