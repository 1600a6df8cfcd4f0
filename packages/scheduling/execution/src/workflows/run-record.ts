import type { TaskError, TaskId } from '@reeve/tasks';
import type { Diagnostics, StepName } from '@reeve/workflows';
import type { SaveAnswer } from '../attempt/messages.ts';

/** Why a step, or one of its items, has failed. */
export interface TaskFailure {
  readonly kind: 'failed';
  readonly key: string;
  readonly taskId?: TaskId;
  readonly message: string;
  readonly started: boolean;
  /** The run of the workflow in which its task ran, if it has one. */
  readonly run?: number;
  readonly diagnostics?: Diagnostics | undefined;
  /** Set if the workflow has stopped the task, so that `failuresMax` does not tolerate it. */
  readonly isStopped?: boolean;
}

export function failedToStart(key: string, message: string): TaskFailure {
  return { kind: 'failed', key, message, started: false, diagnostics: { error: message } };
}

/** The part of a workflow's checkpoint that `RunRecord` owns. */
interface RunCheckpoint {
  /** The run that is halted. Earlier releases read only this and `cause`. */
  readonly run?: number;
  readonly cause?: TaskError;
  readonly failures?: { readonly run: number; readonly steps: readonly StoredFailures[] };
}

interface StoredFailures {
  readonly step: StepName;
  /** Stands for all of them. */
  readonly failure: TaskFailure;
  readonly indexes: readonly number[];
}

interface Halt {
  /** Set by a cancellation or a timeout. */
  readonly cause: TaskError | undefined;
}

export interface RunRecordOptions {
  /** The run number of the workflow. */
  readonly redriven: number;
  /** The checkpoint of an earlier attempt. */
  readonly saved: unknown;
  /** Never rejects. */
  readonly save: (state: RunCheckpoint) => Promise<SaveAnswer>;
  /** Called when the failures are too large to save. A replay would not know them. */
  readonly onTooLarge: () => void;
}

/** The index of a step as a whole. */
const WHOLE_STEP = -1;

/**
 * What a replay cannot read from the tasks of the steps: that the run is halted, and the failures without a task of the
 * workflow's own, such as a refused submit or a joined task, which its owner may retry.
 */
export class RunRecord {
  readonly #options: RunRecordOptions;
  readonly #failures = new Map<StepName, { readonly failure: TaskFailure; readonly indexes: Set<number> }>();
  #halt: Halt | undefined;
  #isChanged = false;
  #saving: Promise<void> | undefined;

  constructor(options: RunRecordOptions) {
    this.#options = options;
    const { redriven, saved } = options;
    const { run, cause, failures } = (saved ?? {}) as RunCheckpoint;
    // The checkpoint may belong to an earlier run.
    if (run === redriven) this.#halt = { cause };
    for (const { step, failure, indexes } of failures?.run === redriven ? failures.steps : [])
      this.#failures.set(step, { failure, indexes: new Set(indexes) });
  }

  get halt(): Halt | undefined {
    return this.#halt;
  }

  setHalt(halt: Halt): void {
    this.#halt = halt;
    this.#changed();
  }

  hasFailure(step: StepName): boolean {
    return this.#failures.has(step);
  }

  findFailure(step: StepName, index = WHOLE_STEP): TaskFailure | undefined {
    const found = this.#failures.get(step);
    return found?.indexes.has(index) ? found.failure : undefined;
  }

  addFailure(step: StepName, failure: TaskFailure, index = WHOLE_STEP): TaskFailure {
    const known = this.#failures.get(step);
    const indexes = (known?.indexes ?? new Set<number>()).add(index);
    // Whether any of them has started decides whether the step is compensated.
    const isKept = known !== undefined && (known.failure.started || !failure.started);
    this.#failures.set(step, { failure: isKept ? known.failure : failure, indexes });
    this.#changed();
    return failure;
  }

  /** Resolves when all changes so far are saved. Never rejects. */
  saved(): Promise<void> | undefined {
    return this.#saving;
  }

  #changed(): void {
    this.#isChanged = true;
    this.#saving ??= this.#saveChanges();
  }

  async #saveChanges(): Promise<void> {
    const { redriven: run, save, onTooLarge } = this.#options;
    while (this.#isChanged) {
      this.#isChanged = false;
      const halt = this.#halt && { run, ...(this.#halt.cause && { cause: this.#halt.cause }) };
      const stored = [...this.#failures].map(([step, one]) => ({ step, ...one, indexes: [...one.indexes] }));
      const answer = await save({ ...halt, ...(stored.length > 0 && { failures: { run, steps: stored } }) });
      if (typeof answer !== 'object') continue;
      onTooLarge();
      await save({ ...halt });
    }
    this.#saving = undefined;
  }
}
