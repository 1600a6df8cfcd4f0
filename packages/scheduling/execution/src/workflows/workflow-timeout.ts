import { isRecord } from '@reeve/base';
import type { SaveAnswer } from '../attempt/messages.ts';
import type { Suspender } from '../durable/suspender.ts';
import type { Journal } from '../journal/journal.ts';

export interface WorkflowTimeoutOptions {
  readonly journal: Pick<Journal, 'now' | 'wait'>;
  readonly suspender: Suspender;
  /** 0 means no timeout. */
  readonly timeoutMs: number;
  /** The run number. A manual retry starts the timeout again. */
  readonly redriven: number;
  readonly saved: unknown;
  readonly save: (state: object) => Promise<SaveAnswer>;
}

interface Timer {
  readonly run: number;
  /** On the coordinators' clock. */
  readonly at: number;
}

/**
 * The timeout of a workflow run, which spans its suspensions and workers. The end is kept in the checkpoint, which unlike a
 * journal also works under a master of an earlier release.
 */
export class WorkflowTimeout {
  readonly #options: WorkflowTimeoutOptions;
  #timer: Timer | undefined;

  constructor(options: WorkflowTimeoutOptions) {
    this.#options = options;
  }

  /** Saves a checkpoint without losing the timer. */
  readonly save = (state: object): Promise<SaveAnswer> => {
    const { suspender, save } = this.#options;
    return suspender.work(() => save({ ...state, ...(this.#timer && { timer: this.#timer }) }));
  };

  /** Resolves when the timer is recorded. If it is already due, `onTimeout` has been called by then. */
  async start(onTimeout: () => void, signal: AbortSignal): Promise<void> {
    const { journal, suspender, timeoutMs, redriven, saved } = this.#options;
    if (timeoutMs === 0) return;
    const checkpoint = isRecord(saved) ? saved : {};
    const recorded = checkpoint.timer as Timer | undefined;
    this.#timer = recorded?.run === redriven ? recorded : { run: redriven, at: journal.now() + timeoutMs };
    if (this.#timer !== recorded) await this.save(checkpoint);
    const due = { until: this.#timer.at };
    if (due.until <= journal.now()) return onTimeout();
    void suspender.wait(due, journal.wait(due, signal)).then(() => signal.aborted || onTimeout());
  }
}
