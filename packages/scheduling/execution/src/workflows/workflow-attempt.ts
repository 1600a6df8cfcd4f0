import { messageOf } from '@reeve/base';
import type { TaskError, TaskId } from '@reeve/tasks';
import {
  Course,
  failuresAllowed,
  itemsOf,
  keyOf,
  PARALLEL_DEFAULT,
  parentsIn,
  resolve,
  resultsTaken,
  type SkipReason,
  type Step,
  type StepEnd,
  type StepName,
  type TaskPlace,
  taskOf,
  type WorkflowRun,
} from '@reeve/workflows';
import { type AttemptResult, abortError, failed } from '../attempt/attempt-result.ts';
import { type Ask, Asker } from './retrying-requester.ts';
import { eachItem, type ItemEnd } from './fan-out.ts';
import { type Owner, StepTasks, type Wanted } from './step-tasks.ts';

/** What an attempt at a workflow is made of. */
export interface WorkflowAttemptParts {
  readonly owner: Owner;
  readonly run: WorkflowRun;
  readonly ask: Ask;
  /** Writes a line into the log of the task. */
  readonly log: (line: string) => void;
  readonly progress: (progress: { readonly fraction: number; readonly note: string }) => void;
  /** What an earlier attempt has saved. */
  readonly saved: unknown;
  /** Saves a state for the next attempt. Never rejects. */
  readonly save: (state: Halt) => Promise<unknown>;
  /** Fires when it is to stop at once, and to touch nothing any more. */
  readonly signal: AbortSignal;
}

/** That nothing new is to begin: the next attempt would begin something before it has met again what had failed. */
interface Halt {
  /** In which run of the workflow. */
  readonly run: number;
  readonly cause?: TaskError;
}

/** What went wrong, and where. */
interface Failure {
  readonly key: string;
  readonly taskId?: TaskId;
  readonly message: string;
}

const WHY: Readonly<Record<SkipReason, string>> = {
  condition: 'its condition is not met',
  not_needed: 'nothing has failed',
  upstream_failed: 'something that it needs has failed',
  stopped: 'another step has failed, or all of it is to end',
};

/** So many characters of results are kept for other steps: more would end the worker, with all that it runs. */
const RESULTS_MAX = 100_000_000;

/** How many failures of one step the log tells. */
const TOLD_MAX = 10;

/**
 * Runs a workflow: submits the tasks of each step as its turn comes. It remembers nothing but that all is to end: whoever begins
 * anew asks for the same tasks, and finds those that are there.
 */
export class WorkflowAttempt {
  readonly #parts: WorkflowAttemptParts;
  readonly #course: Course;
  readonly #tasks: StepTasks;
  readonly #parents: ReadonlyMap<StepName, readonly StepName[]>;
  /** Steps whose results somebody needs: others are not kept in memory. */
  readonly #taken: ReadonlySet<StepName>;
  /**
   * In which run of the workflow each step was done last; one that was skipped counts as what it waits for. What follows from
   * it was done with other results before.
   */
  readonly #doneIn = new Map<StepName, number>();
  readonly #running = new Map<StepName, string>();
  /** How many characters of results are kept. */
  #kept = 0;
  #failure: Failure | undefined;
  /** Why all of it is to end before its time. */
  #cause: TaskError | undefined;
  /** Settled when the next attempt would know that all is to end. */
  #told: Promise<unknown> | undefined;

  constructor(parts: WorkflowAttemptParts) {
    const { run, owner, ask, signal, log, saved } = parts;
    this.#parts = parts;
    this.#course = new Course(run.workflow, run.input);
    this.#parents = parentsIn(run.workflow);
    this.#taken = resultsTaken(run.workflow);
    const asker = new Asker({ ask, signal, onWait: (why) => log(`it waits: ${why}`) });
    this.#tasks = new StepTasks(owner, asker, log);
    const halt = saved as Partial<Halt> | null | undefined;
    // An earlier run may have left it.
    if (halt?.run !== owner.redriven) return;
    this.#cause = halt.cause;
    this.#course.halt();
  }

  /** Whether nothing starts any more but what cleans up. */
  get isHalted(): boolean {
    return this.#course.isHalted;
  }

  /** Resolves when all of it has ended. Rejects when it is stopped. */
  async run(): Promise<AttemptResult> {
    await this.#goOn();
    if (this.#cause !== undefined) return { kind: 'failed', error: this.#cause, retry: 'never' };
    if (this.#failure !== undefined) return failed('step_failed', `step ${said(this.#failure)}`, 'never');
    try {
      return { kind: 'succeeded', result: resolve(this.#parts.run.workflow.result, this.#course.scope) };
    } catch (error) {
      return failed('reference_missing', `its result: ${messageOf(error)}`, 'never');
    }
  }

  /** Ends what runs, and starts nothing but what cleans up. It then ends with `cause`. */
  cancel(cause: TaskError = abortError('cancelled')): void {
    if (this.#cause !== undefined) return;
    this.#cause = cause;
    this.#parts.log(`it is to end: ${cause.message}`);
    this.#halt();
    this.#tasks.cancelAll();
  }

  #halt(): void {
    this.#course.halt();
    const { save, owner } = this.#parts;
    this.#told = save({ run: owner.redriven, ...(this.#cause !== undefined && { cause: this.#cause }) });
  }

  /** Begins the steps whose turn has come. Resolves when these have ended, and all that follows from them. */
  async #goOn(): Promise<void> {
    await this.#told;
    const begun: Promise<void>[] = [];
    for (const { name, step, is } of this.#course.next()) {
      this.#doneIn.set(name, this.#sinceOf(name));
      if (is === 'run') begun.push(this.#begin(name, step));
      else if (is === 'stopped') begun.push(this.#stop(name, step));
      else this.#parts.log(`${name} skipped: ${WHY[is]}`);
    }
    await Promise.all(begun);
  }

  /** A step that is not to begin any more. One that an earlier attempt has begun is still seen to its end. */
  async #stop(name: StepName, step: Step): Promise<void> {
    if (await this.#isThere(name, step.each === undefined ? undefined : 0)) return this.#begin(name, step);
    this.#parts.log(`${name} skipped: ${WHY.stopped}`);
    this.#course.end(name, { kind: 'skipped', why: 'stopped' });
    return this.#goOn();
  }

  async #begin(name: StepName, step: Step): Promise<void> {
    const startedAt = Date.now();
    this.#tell(name, name);
    const end = await (step.each === undefined ? this.#doOnce(name, step) : this.#doEach(name, step));
    this.#running.delete(name);
    this.#parts.log(`${name} ${end.kind} after ${((Date.now() - startedAt) / 1_000).toFixed(1)} s`);
    this.#course.end(name, end);
    await this.#goOn();
  }

  async #doOnce(name: StepName, step: Step): Promise<StepEnd> {
    const end = await this.#do(step, { name, scope: this.#course.scope });
    return end.kind === 'succeeded' ? end : this.#failedBy([end.failure]);
  }

  async #doEach(name: StepName, step: Step): Promise<StepEnd> {
    const { scope } = this.#course;
    let items: readonly unknown[];
    try {
      items = itemsOf(step.each, scope);
    } catch (error) {
      return this.#failedBy([{ key: name, message: messageOf(error) }]);
    }
    const failuresMax = failuresAllowed(step, items.length);
    let isBroken = false;
    const { results, failures, done } = await eachItem<Failure>({
      count: items.length,
      parallel: step.parallel ?? PARALLEL_DEFAULT,
      mayBegin: (at) => !(isBroken || this.#isOver(step)) || this.#isThere(name, at),
      run: (at) => this.#do(step, { name, at, scope: new Map([...scope, ['item', items[at]]]) }),
      onDone: (some, lost) => {
        isBroken = lost.length > failuresMax;
        if (isBroken) this.#break(lost[0]);
        this.#tell(name, `${name} ${some} of ${items.length}`);
      },
    });
    if (failures.length > failuresMax) return this.#failedBy(failures);
    if (done === items.length)
      return this.#taken.has(name) ? { kind: 'succeeded', result: results } : { kind: 'succeeded' };
    this.#parts.log(`${name} ended after ${done} of ${items.length}: ${WHY.stopped}`);
    return { kind: 'failed' };
  }

  /** Has one task done. Rejects only when the workflow is stopped. */
  async #do(step: Step, place: TaskPlace): Promise<ItemEnd<Failure>> {
    const { name, at } = place;
    const key = keyOf(name, at);
    try {
      const wanted = { key, since: this.#sinceOf(name), wish: this.#wishFor(step), task: () => taskOf(step, place) };
      const { taskId, status, run } = await this.#tasks.do(wanted);
      this.#doneIn.set(name, Math.max(run, this.#doneIn.get(name) ?? 0));
      if (status.outcome !== 'succeeded')
        return { kind: 'failed', failure: { key, taskId, message: status.error?.message ?? status.outcome } };
      if (!this.#taken.has(name)) return { kind: 'succeeded' };
      this.#kept += JSON.stringify(status.result ?? null).length;
      if (this.#kept <= RESULTS_MAX) return { kind: 'succeeded', result: status.result };
      const message = `the results that other steps take have more than ${RESULTS_MAX / 1e6} MB: return less of them`;
      return { kind: 'failed', failure: { key, taskId, message } };
    } catch (error) {
      this.#parts.signal.throwIfAborted();
      return { kind: 'failed', failure: { key, message: messageOf(error) } };
    }
  }

  #isThere(name: StepName, at?: number): Promise<boolean> {
    return this.#tasks.isThere({ key: keyOf(name, at), since: this.#sinceOf(name) });
  }

  /** The run of the workflow in which the latest of all was done that a step waits for. */
  #sinceOf(name: StepName): number {
    return (this.#parents.get(name) ?? []).reduce((run, parent) => Math.max(run, this.#doneIn.get(parent) ?? 0), 0);
  }

  #wishFor(step: Step): Wanted['wish'] {
    if ((step.run ?? 'succeeded') !== 'succeeded') return 'to_clean_up';
    const isToEnd = this.#cause !== undefined || this.#parts.run.workflow.onFailure === 'cancel';
    return isToEnd && this.#isOver(step) ? 'to_end' : 'to_run';
  }

  /** Whether nothing of a step is to begin any more. */
  #isOver({ run = 'succeeded' }: Step): boolean {
    return this.#course.isHalted && run === 'succeeded';
  }

  #failedBy(failures: readonly Failure[]): StepEnd {
    for (const failure of failures.slice(0, TOLD_MAX)) this.#parts.log(`failed: ${said(failure)}`);
    if (failures.length > TOLD_MAX) this.#parts.log(`and ${failures.length - TOLD_MAX} others failed`);
    this.#break(failures[0]);
    return { kind: 'failed' };
  }

  /** A step has failed, or is bound to while others of its tasks still run. */
  #break(failure: Failure | undefined): void {
    this.#failure ??= failure;
    const { onFailure } = this.#parts.run.workflow;
    if (onFailure !== 'continue' && !this.isHalted) this.#halt();
    if (onFailure === 'cancel') this.#tasks.cancelAll();
  }

  #tell(name: StepName, what: string): void {
    this.#running.set(name, what);
    const fraction = this.#course.ended / this.#parents.size;
    this.#parts.progress({ fraction, note: [...this.#running.values()].join(', ') });
  }
}

function said({ key, taskId, message }: Failure): string {
  return taskId === undefined ? `${key}: ${message}` : `${key}, task ${taskId}: ${message}`;
}
