import type { SaveAnswer } from '@reeve/attempts/attempt/messages';
import type { Journal } from '@reeve/attempts/journal/journal';
import { isRecord } from '@reeve/base';
import type { Suspender } from '@reeve/durable/engine/suspender';

export interface WorkflowTimerOptions {
  readonly journal: Pick<Journal, 'now' | 'wait'>;
  readonly suspender: Suspender;
  /** 0 means no timeout. */
  readonly timeoutMs: number;
  /** The run number. A manual retry starts the timer again. */
  readonly run: number;
  readonly saved: unknown;
  readonly save: (state: object) => Promise<SaveAnswer>;
}

interface Timer {
  readonly run: number;
  /** On the coordinators' clock. */
  readonly startedAt: number;
}

/**
 * Measures a workflow run across its suspensions and workers, and enforces its timeout. The start is kept in the checkpoint.
 */
export class WorkflowTimer {
  readonly #options: WorkflowTimerOptions;
  #timer: Timer | undefined;

  constructor(options: WorkflowTimerOptions) {
    this.#options = options;
  }

  get elapsedMs(): number {
    return this.#timer === undefined ? 0 : this.#options.journal.now() - this.#timer.startedAt;
  }

  /** Saves a checkpoint without losing the timer. */
  readonly save = (state: object): Promise<SaveAnswer> => {
    const { suspender, save } = this.#options;
    return suspender.work(() => save({ ...state, ...(this.#timer && { timer: this.#timer }) }));
  };

  /** Resolves when the timer is recorded. If it is already due, `onTimeout` has been called by then. */
  async start(onTimeout: () => void, signal: AbortSignal): Promise<void> {
    const { journal, suspender, timeoutMs, run, saved } = this.#options;
    const checkpoint = isRecord(saved) ? saved : {};
    const recorded = checkpoint.timer as Timer | undefined;
    this.#timer = recorded?.run === run ? recorded : { run, startedAt: journal.now() };
    if (this.#timer !== recorded) await this.save(checkpoint);
    if (timeoutMs === 0) return;
    const due = { until: this.#timer.startedAt + timeoutMs };
    if (due.until <= journal.now()) return onTimeout();
    void suspender.wait(due, journal.wait(due, signal)).then(() => signal.aborted || onTimeout());
  }
}
