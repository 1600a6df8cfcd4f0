import { type FamilyRecord, readSubmitRun, type StepEnd } from '@reeve/tasks';
import type { Dependencies } from './dependencies.ts';
import type { StepOutcome } from './step-outcome.ts';
import { readKeyStep } from './step-task.ts';
import { isSignalStep } from './wait-step.ts';
import { isCleanupStep, type StepName, type Workflow } from './workflow.ts';

/** Stands for all runs. */
export const ANY_RUN = Number.NEGATIVE_INFINITY;

export interface StepRunsOptions {
  readonly workflow: Workflow;
  readonly dependencies: Dependencies;
  readonly record: FamilyRecord;
}

/**
 * Decides which earlier tasks and waits of a step still count. A step that has succeeded and has not been undone *stands*.
 * It starts over only if the caller names it or a step before it. The exception is a clean-up step, which is needed again
 * after any step before it that has run again, and so are the steps after it. A signal step also waits again behind a step
 * that runs again after its undo, because the signal may have approved the undone result. The steps after it still stand.
 */
export class StepRuns {
  readonly #options: StepRunsOptions;
  /** The latest run in which each step, or a step before it, has executed or was stopped. */
  readonly #changed = new Map<StepName, number>();
  /** The latest run in which each step has made the steps after it start over. */
  readonly #executed = new Map<StepName, number>();
  /** The latest run that the outcome of each step comes from. */
  readonly #counted = new Map<StepName, number>();
  /** The first run after the latest undo of each step, or of a step before it, that makes that step run again. */
  readonly #redone = new Map<StepName, number>();
  /** The undo step and the fallback of each step. */
  readonly #undoSteps = new Map<StepName, StepName>();
  readonly #fallbacks = new Map<StepName, StepName>();

  constructor(options: StepRunsOptions) {
    this.#options = options;
    for (const [name, { undoes, fallbackFor }] of Object.entries(options.workflow.steps)) {
      if (undoes !== undefined) this.#undoSteps.set(undoes, name);
      if (fallbackFor !== undefined) this.#fallbacks.set(fallbackFor, name);
    }
  }

  /** The earliest run whose tasks the step may reuse. Its dependencies must have finished. */
  since(name: StepName): number {
    return Math.max(this.#findRestart(name), this.#findReopening(name));
  }

  /** Whether it is a signal step whose last outcome, if it has one, came before the undo of a step that it depends on. */
  waitsAgain(name: StepName): boolean {
    const since = this.#findReopening(name);
    return since > (this.#findOutcome(name, this.#options.record.run)?.run ?? ANY_RUN);
  }

  /** The earliest run whose signals the step may take. An older approval was about other results. */
  signalsSince(name: StepName): number {
    return Math.max(this.since(name), this.#readCauses(name, this.#changed));
  }

  /** Whether the work of an earlier run is in place, whatever this run decides about the step. */
  stands(name: StepName, sinceRun = this.since(name)): boolean {
    const { run } = this.#options.record;
    const end = this.#findOutcome(name, run);
    return end?.state === 'succeeded' && end.run >= sinceRun && !this.#isCleanUp(name) && !this.#wasUndone(end, run);
  }

  /** For a step that has failed in an earlier run: its fallbacks, and the earliest run in which they can have replaced it. */
  listReplacements(name: StepName): readonly { readonly name: StepName; readonly sinceRun: number }[] {
    const end = this.#findOutcome(name, this.#options.record.run);
    if (end?.isAllowed !== true || end.run < this.#findRestart(name)) return [];
    const sinceRun = Math.max(this.#findRestart(name), end.executedIn ?? ANY_RUN);
    const replacements = [];
    for (let other = this.#fallbacks.get(name); other !== undefined; other = this.#fallbacks.get(other))
      replacements.push({ name: other, sinceRun });
    return replacements;
  }

  /**
   * Whether a fallback has done the step's work. The step then stays failed even if it was undone, or the work would be
   * done twice.
   */
  isReplaced(name: StepName): boolean {
    return this.listReplacements(name).some((other) => this.stands(other.name, other.sinceRun));
  }

  /** The latest earlier run that has built on the failures of a step or its items. Those failures stand. */
  findToleratingRun(name: StepName): number | undefined {
    const { record } = this.#options;
    const run = record.list('tolerated', name).findLast((entry) => entry.run < record.run)?.run;
    return run !== undefined && run >= this.since(name) ? run : undefined;
  }

  begin(name: StepName): void {
    const earlier = this.#isCleanUp(name) ? undefined : this.#findOutcome(name, this.#options.record.run);
    this.#executed.set(name, Math.max(this.#findRestart(name), earlier?.executedIn ?? ANY_RUN));
    this.#changed.set(name, this.#readCauses(name, this.#changed));
    this.#noteUndo(name);
  }

  /** Records that the step's outcome comes from `run`, unless a later run is already recorded. */
  count(name: StepName, run: number): void {
    for (const runs of [this.#counted, this.#changed]) runs.set(name, Math.max(run, runs.get(name) ?? run));
  }

  /** Returns the entry that records the end of the step in this run. */
  finish(name: StepName, outcome: StepOutcome): StepEnd {
    const { record } = this.#options;
    if (outcome.kind === 'skipped' && outcome.why === 'stopped') this.#changed.set(name, record.run);
    const counted = this.#counted.get(name) ?? ANY_RUN;
    if (counted > (this.#executed.get(name) ?? ANY_RUN) && (this.#isCleanUp(name) || this.#wasNamed(name, counted)))
      this.#executed.set(name, counted);
    const [executedIn = ANY_RUN, changedIn = ANY_RUN] = [this.#executed.get(name), this.#changed.get(name)];
    return {
      kind: 'end',
      step: name,
      run: record.run,
      state: outcome.kind === 'skipped' ? outcome.why : outcome.kind,
      ...(outcome.kind === 'failed' && outcome.isAllowed === true && { isAllowed: true }),
      ...(outcome.kind === 'failed' && outcome.diagnostics?.cancelled === true && { isCancelled: true }),
      ...(executedIn > ANY_RUN && { executedIn }),
      ...(changedIn > ANY_RUN && { changedIn }),
    };
  }

  /** Takes the end of a step from the record, in place of `begin`, `count` and `finish`. */
  recall({ step, executedIn = ANY_RUN, changedIn = ANY_RUN }: StepEnd): void {
    this.#executed.set(step, executedIn);
    this.#changed.set(step, changedIn);
    this.#noteUndo(step);
  }

  /** The latest run that has started the step over, together with the steps after it. */
  #findRestart(name: StepName): number {
    return this.#readCauses(name, this.#isCleanUp(name) ? this.#changed : this.#executed);
  }

  /** The run from which a signal step waits again. One that has timed out stays failed while its fallback stands. */
  #findReopening(name: StepName): number {
    return isSignalStep(this.#options.workflow.steps[name]) && !this.isReplaced(name)
      ? this.#readRedone(name)
      : ANY_RUN;
  }

  #readRedone(name: StepName): number {
    const before = this.#options.dependencies.get(name) ?? [];
    return Math.max(ANY_RUN, ...before.flatMap((other) => this.#redone.get(other) ?? []));
  }

  /**
   * Updates `#redone`. A step that a fallback has replaced does not run again, so the undo of its last task is ignored.
   */
  #noteUndo(name: StepName): void {
    const { record } = this.#options;
    const undo = record.hasEarlierRuns ? this.#undoSteps.get(name) : undefined;
    const undoneIn = undo === undefined ? [] : this.#listSubmitRuns(undo);
    const isReplaced = undoneIn.length > 0 && this.isReplaced(name);
    const before = isReplaced ? Math.max(...this.#listSubmitRuns(name)) : record.run;
    this.#redone.set(
      name,
      Math.max(this.#readRedone(name), ...undoneIn.flatMap((run) => (run < before ? run + 1 : []))),
    );
  }

  /** The runs that have submitted a task for the step. */
  #listSubmitRuns(name: StepName): readonly number[] {
    const { record } = this.#options;
    const links = [...record.keys].flatMap((key) => (readKeyStep(key) === name ? record.listTasks(key) : []));
    return [...new Set(links.map(readSubmitRun))];
  }

  /**
   * Whether the step executed in `run` only because an operator asked for it, as the retry would otherwise have kept
   * its outcome. This has to be inferred: neither a retry by id nor a migrated run records a reset.
   */
  #wasNamed(name: StepName, run: number): boolean {
    const { record } = this.#options;
    const end = this.#findOutcome(name, run);
    // A migrated run has no ends.
    if (end === undefined) return !record.list('end', name).some((skip) => skip.run < run);
    if (end.run < this.#findReopening(name)) return false;
    if (end.state === 'succeeded') return !this.#wasUndone(end, run);
    const isTolerated = record.list('tolerated', name).some((entry) => end.run <= entry.run && entry.run < run);
    return isTolerated && !this.#undoSteps.has(name);
  }

  /** Returns the latest success or failure before a run. A skip changes nothing about the work of a step. */
  #findOutcome(name: StepName, beforeRun: number): StepEnd | undefined {
    return this.#options.record
      .list('end', name)
      .findLast(({ run, state }) => run < beforeRun && (state === 'succeeded' || state === 'failed'));
  }

  #wasUndone({ step, run }: StepEnd, beforeRun: number): boolean {
    const undo = this.#undoSteps.get(step);
    return undo !== undefined && this.#listSubmitRuns(undo).some((undoneIn) => run <= undoneIn && undoneIn < beforeRun);
  }

  #isCleanUp(name: StepName): boolean {
    const step = this.#options.workflow.steps[name];
    return step !== undefined && isCleanupStep(step);
  }

  #readCauses(name: StepName, runs: ReadonlyMap<StepName, number>): number {
    const { dependencies, record } = this.#options;
    const resetIn = record.list('reset', name).at(-1)?.run ?? ANY_RUN;
    return Math.max(resetIn, ...(dependencies.get(name) ?? []).flatMap((other) => runs.get(other) ?? []));
  }
}
