import type { ProgressReport } from '@reeve/attempts/attempt/messages';
import {
  SKIP_MESSAGES,
  type SkipReason,
  type StepName,
  type StepOutcome,
  type StepRuns,
  toStepRecords,
  type WorkflowState,
} from '@reeve/workflows';
import type { RunLog, TaskFailure } from './run-log.ts';

interface StepReporterOptions {
  readonly state: WorkflowState;
  readonly runs: StepRuns;
  readonly runLog: RunLog;
  readonly log: (line: string) => void;
  readonly progress: (progress: ProgressReport) => void;
}

const FAILURES_LOGGED_MAX = 10;
/** These limits keep the step records of a failed workflow well below the size limit of a status. */
const ERRORS_RECORDED_MAX = 20;
const ERROR_CHARACTERS_MAX = 500;

/** Reports the steps of a workflow in its log, its progress, its family record and its error. */
export class StepReporter {
  readonly #options: StepReporterOptions;
  /** When the tasks or the wait of each step began and ended. A replay cannot measure that. */
  readonly #spans = new Map<StepName, { readonly from: number; readonly to: number }>();
  readonly #progressNotes = new Map<StepName, string>();
  readonly #errors = new Map<StepName, string>();

  constructor(options: StepReporterOptions) {
    this.#options = options;
  }

  reportProgress(name: StepName, note: string): void {
    const { state, progress } = this.#options;
    this.#progressNotes.set(name, note);
    const fraction = state.outcomes.size / state.dependencies.size;
    progress({ fraction, note: [...this.#progressNotes.values()].join(', ') });
  }

  extendSpan(name: StepName, times: { readonly startedAt?: number; readonly finishedAt?: number }): void {
    const { finishedAt = 0, startedAt = finishedAt } = times;
    const { from = startedAt, to = finishedAt } = this.#spans.get(name) ?? {};
    this.#spans.set(name, { from: Math.min(from, startedAt), to: Math.max(to, finishedAt) });
  }

  logFailures(failures: readonly TaskFailure[]): void {
    const { log } = this.#options;
    for (const failure of failures.slice(0, FAILURES_LOGGED_MAX)) log(`failed: ${formatFailure(failure)}`);
    if (failures.length > FAILURES_LOGGED_MAX) log(`${failures.length - FAILURES_LOGGED_MAX} more items failed`);
  }

  recordError(name: StepName, message: string): void {
    if (this.#errors.size < ERRORS_RECORDED_MAX) this.#errors.set(name, message.slice(0, ERROR_CHARACTERS_MAX));
  }

  /** A replay adds nothing for a step that ends as it did before. */
  recordEnd(name: StepName, outcome: StepOutcome): void {
    const { runs, runLog } = this.#options;
    const end = runs.finish(name, outcome);
    const last = runLog.record.list('end', name).at(-1);
    const message = outcome.kind === 'failed' ? (this.#errors.get(name) ?? outcome.diagnostics?.error) : undefined;
    if (last?.run !== end.run || last.state !== end.state)
      runLog.add({ ...end, ...(message !== undefined && { message: message.slice(0, ERROR_CHARACTERS_MAX) }) });
  }

  logSkip(name: StepName, why: SkipReason): void {
    const { runs, log } = this.#options;
    log(`${name} ${runs.stands(name) ? 'is kept from an earlier run, although' : 'skipped:'} ${SKIP_MESSAGES[why]}`);
  }

  /** Also removes the step from later progress notes. */
  logEnd(name: StepName, outcome: StepOutcome): void {
    this.#progressNotes.delete(name);
    const { from = 0, to = 0 } = this.#spans.get(name) ?? {};
    const detail =
      outcome.kind === 'skipped' ? `: ${SKIP_MESSAGES[outcome.why]}` : ` after ${((to - from) / 1_000).toFixed(1)} s`;
    this.#options.log(`${name} ${outcome.kind}${detail}`);
  }

  /** Returns the `steps` of a failed workflow's error. */
  toRecords(): ReturnType<typeof toStepRecords> {
    const { state, runs } = this.#options;
    return toStepRecords(state.outcomes, this.#errors, (name) => runs.stands(name));
  }
}

export function formatFailure({ key, taskId, message }: TaskFailure): string {
  return taskId === undefined ? `${key}: ${message}` : `${key}, task ${taskId}: ${message}`;
}
