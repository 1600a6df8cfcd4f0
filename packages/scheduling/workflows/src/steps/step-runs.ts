import { type FamilyRecord, readSubmitRun, type StepEnd } from '@reeve/tasks';
import type { Dependencies } from '../dependencies.ts';
import type { StepName, Workflow } from '../workflow.ts';
import { StepLinks } from './step-links.ts';
import type { StepOutcome } from './step-outcome.ts';

interface StepRunsOptions {
  readonly workflow: Workflow;
  readonly dependencies: Dependencies;
  readonly record: FamilyRecord;
}

/** Tracks from which run the outcome of each step comes. A signal that was sent before then was about other results. */
export class StepRuns {
  readonly links: StepLinks;
  readonly #options: StepRunsOptions;
  /** The latest run in which each step, or a step before it, has executed or was stopped. */
  readonly #changed = new Map<StepName, number>();

  constructor(options: StepRunsOptions) {
    this.#options = options;
    this.links = new StepLinks(options.workflow, options.record);
  }

  /** The earliest run whose pending signals the step may take. Its dependencies must have finished. */
  signalsSince(name: StepName): number {
    const before = this.#options.dependencies.get(name) ?? [];
    return Math.max(this.links.since(name), ...before.flatMap((other) => this.#changed.get(other) ?? []));
  }

  /** Whether the work of an earlier run is in place, whatever this run decides about the step. */
  stands(name: StepName): boolean {
    const { links } = this;
    const { run } = this.#options.record;
    const end = links.findOutcome(name);
    const undos = links.listTasks(name).flatMap((link) => links.findUndo(link) ?? []);
    return end?.state === 'succeeded' && end.run < run && undos.every((undo) => readSubmitRun(undo) === run);
  }

  begin(name: StepName): void {
    this.#changed.set(name, this.signalsSince(name));
  }

  /** Records that the step's outcome comes from `run`, unless a later run is already recorded. */
  count(name: StepName, run: number): void {
    this.#changed.set(name, Math.max(run, this.#changed.get(name) ?? run));
  }

  /** Returns the entry that records the end of the step in this run. */
  finish(name: StepName, outcome: StepOutcome): StepEnd {
    const { record } = this.#options;
    if (outcome.kind === 'skipped' && outcome.why === 'stopped') this.#changed.set(name, record.run);
    return {
      kind: 'end',
      step: name,
      run: record.run,
      state: outcome.kind === 'skipped' ? outcome.why : outcome.kind,
      ...(outcome.kind === 'failed' && outcome.isAllowed === true && { isAllowed: true }),
      ...(outcome.kind === 'failed' && outcome.diagnostics?.cancelled === true && { isCancelled: true }),
    };
  }
}
