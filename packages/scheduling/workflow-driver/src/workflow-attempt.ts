import { type AttemptResult, abortError, toFailure } from '@reeve/attempts/attempt/attempt-result';
import type { ProgressReport } from '@reeve/attempts/attempt/messages';
import { describeThrown } from '@reeve/attempts/attempt/task-error';
import type { Journal } from '@reeve/attempts/journal/journal';
import { formatNames, messageOf } from '@reeve/base';
import type { Suspender } from '@reeve/durable/engine/suspender';
import {
  classifyWork,
  type FamilyRecord,
  findCanceller,
  listStepReceivers,
  type TaskError,
  type TaskId,
} from '@reeve/tasks';
import {
  ANY_RUN,
  type AnyStep,
  buildTask,
  chooseTagNames,
  type Diagnostics,
  describeTimeout,
  failuresAllowed,
  findUsage,
  hasBranching,
  hasPassed,
  type Item,
  isCleanupStep,
  isFanOutTask,
  isWaitStep,
  lacksResult,
  orUndefined,
  type ReadyStep,
  readKeyStep,
  resolveParallel,
  resolveResult,
  resolveWaitMs,
  SKIP_MESSAGES,
  type Step,
  StepError,
  type StepName,
  type StepOutcome,
  type StepResult,
  StepRuns,
  type StepUsage,
  type TagNames,
  taskKey,
  toDiagnostics,
  toStepResult,
  type WaitStep,
  type WorkflowRun,
  WorkflowState,
} from '@reeve/workflows';
import { fanOut } from './fan-out.ts';
import { IdleTasks } from './idle-tasks.ts';
import { RetryingRequester, type SendRequest } from './retrying-requester.ts';
import { failedToStart, leavesWork, RunLog, type TaskFailure } from './run-log.ts';
import type { TaskLookup } from './step-history.ts';
import { formatFailure, StepReporter } from './step-reporter.ts';
import { StepReuse } from './step-reuse.ts';
import { type FinishedTask, type Owner, type StepTaskRequest, StepTasks } from './step-tasks.ts';
import { StepWaits } from './step-waits.ts';
import { UndoSteps } from './undo-steps.ts';

export interface WorkflowAttemptOptions {
  readonly owner: Owner;
  readonly record: FamilyRecord;
  readonly run: WorkflowRun;
  readonly ask: SendRequest;
  /** Writes a line to the log of the workflow's task. */
  readonly log: (line: string) => void;
  readonly progress: (progress: ProgressReport) => void;
  /** Aborts the attempt immediately and leaves its tasks running. */
  readonly signal: AbortSignal;
  readonly journal: Journal;
  readonly suspender: Suspender;
  /** Returns the failure of a result that cannot be stored. */
  readonly checkResult?: (result: unknown) => TaskError | undefined;
}

const STOPPED = { kind: 'skipped', why: 'stopped' } as const;

type TaskOutcome = Extract<StepOutcome, { kind: 'succeeded' }> | TaskFailure | typeof STOPPED;

interface FailedTask {
  readonly name: StepName;
  readonly step: Step;
  readonly item: Item | undefined;
  readonly task: FinishedTask;
}

/** Limits the results held in memory. Running out of memory would kill the worker and all its tasks. */
const RESULT_CHARACTERS_MAX = 100_000_000;
const HALTED_MESSAGE = 'The workflow stopped for a failure that no longer holds. Retry the workflow.';

/**
 * Runs a workflow by submitting the tasks of each step when it is ready. A later attempt replays the workflow: it
 * finds the tasks in the family record, and reads their outcomes again.
 */
export class WorkflowAttempt {
  readonly #options: WorkflowAttemptOptions;
  readonly #state: WorkflowState;
  readonly #tasks: StepTasks;
  readonly #waits: StepWaits;
  readonly #idleTasks: IdleTasks;
  readonly #runLog: RunLog;
  readonly #halted = new AbortController();
  readonly #usage: StepUsage;
  readonly #tagNames: TagNames;
  readonly #runs: StepRuns;
  readonly #undos: UndoSteps;
  readonly #reuse: StepReuse;
  readonly #reporter: StepReporter;
  /** The steps that can receive signals. */
  readonly #receivers: ReadonlySet<StepName>;
  #resultCharacters = 0;
  /** Set when the workflow around this one has failed. */
  #isStoppedByParent = false;
  #firstFailure: TaskFailure | undefined;
  /** The steps whose task has an undo inside that has failed or not run. */
  readonly #openUndos = new Set<StepName>();
  /** The tasks that the workflow has stopped after they had begun, of steps with neither an undo step nor `repeatable`. */
  readonly #cutOff = new Map<StepName, TaskId[]>();
  /** Set by a cancellation or a timeout. */
  #cancelCause: TaskError | undefined;

  constructor(options: WorkflowAttemptOptions) {
    const { run, owner, ask, signal, log, record, journal, suspender } = options;
    this.#options = options;
    this.#state = new WorkflowState(run, owner.schedule);
    this.#usage = findUsage(run.workflow);
    this.#tagNames = chooseTagNames(run.workflow);
    const requester = new RetryingRequester({ send: ask, signal, log, suspender });
    const runLog = new RunLog({ record, requester, suspender });
    this.#runLog = runLog;
    this.#tasks = new StepTasks({ owner, requester, runLog, log });
    const { workflow } = run;
    this.#runs = new StepRuns({ workflow, dependencies: this.#state.dependencies, record });
    const shared = { tasks: this.#tasks, runLog, links: this.#runs.links, tagNames: this.#tagNames };
    this.#undos = new UndoSteps({ ...shared, workflow, scope: this.#state.scope, signal });
    this.#waits = new StepWaits({ journal, suspender, requester, record });
    const receivers = listStepReceivers(workflow);
    this.#receivers = new Set(receivers.map(({ step }) => step));
    const { halt } = record;
    const { history } = this.#tasks;
    const steps = { state: this.#state, runs: this.#runs, runLog };
    this.#reuse = new StepReuse({ ...steps, history });
    this.#reporter = new StepReporter({ ...steps, log, progress: options.progress });
    this.#idleTasks = new IdleTasks({ requester, history, journal, suspender, isReplay: halt !== undefined });
    if (halt === undefined) return;
    this.#cancelCause = halt.cause;
    this.#stopSteps();
  }

  /** Whether only clean-up steps may still start. */
  get isHalted(): boolean {
    return this.#state.isHalted;
  }

  /** Resolves when all steps have finished. Rejects if the attempt is aborted. */
  async run(): Promise<AttemptResult> {
    for (const failure of await this.#undos.completeEarlier()) this.#stopFor(failure);
    await this.#advance();
    await this.#findPassedUndos();
    const result = this.#conclude();
    const [undoFailure, ...laterFailures] = result.kind === 'succeeded' ? [] : await this.#undo();
    await this.#runLog.close();
    if (result.kind === 'succeeded') return result;
    // A cancellation that arrived while the undo steps ran takes precedence over the failure.
    const error = this.#cancelCause ?? result.error;
    const named =
      error.code === 'step_failed' && this.#firstFailure?.undoFailed ? readKeyStep(this.#firstFailure.key) : '';
    const inner = [...this.#openUndos].filter((name) => name !== named).sort();
    const laterUndos = laterFailures.map(({ key }) => key);
    const remarks = [
      ...(inner.length > 0 ? [`(an undo has failed or not run in ${formatSteps(inner)})`] : []),
      ...(undoFailure ? [`(then undo step ${formatFailure(undoFailure)})`] : []),
      ...(laterUndos.length > 0 ? [`(undo ${formatSteps(laterUndos)} failed too)`] : []),
    ];
    const cutOff = error.code === 'cancelled' ? await this.#describeCutOff() : '';
    const message = [error.message + cutOff, ...remarks].join(' ');
    const steps = this.#reporter.toRecords();
    const undoFailed = (remarks.length > 0 || this.#openUndos.size > 0) && { undoFailed: true as const };
    return { kind: 'failed', error: { ...error, message, steps, ...undoFailed }, retry: 'never' };
  }

  /** A durable task or nested workflow may have undone all its work. */
  async #describeCutOff(): Promise<string> {
    const names = [];
    for (const [name, taskIds] of this.#cutOff)
      for (const taskId of taskIds) {
        if (!(await this.#tasks.history.readWork(taskId)).isInPlace) continue;
        names.push(name);
        break;
      }
    return names.length === 0 ? '' : `; ${formatSteps(names.sort())} may have had an effect, which no undo reverses`;
  }

  /** Only the task itself can complete an undo that an earlier run has left open in it. This run may not have resumed it. */
  async #findPassedUndos(): Promise<void> {
    const { record } = this.#runLog;
    for (const [name, outcome] of record.hasEarlierRuns ? this.#state.outcomes : []) {
      for (const link of outcome.kind === 'succeeded' ? [] : this.#runs.links.listTasks(name)) {
        if (link.run === record.run || link.joined || this.#runs.links.findUndo(link) !== undefined) continue;
        if (!(await this.#tasks.history.readWork(link.taskId)).hasOpenUndo) continue;
        this.#openUndos.add(name);
        const message = `An undo in its task ${link.taskId} has failed or not run. Reverse that work yourself, and retry with --from ${name} --force.`;
        this.#firstFailure ??= { ...failedToStart(name, message), undoFailed: true };
        break;
      }
    }
  }

  #conclude(): AttemptResult {
    if (this.#cancelCause !== undefined) return toFailure(this.#cancelCause, 'never');
    const hasOwnFailure = this.#firstFailure !== undefined && this.#firstFailure.isStopped !== true;
    if (this.#isStoppedByParent && !hasOwnFailure) return toFailure(abortError('cancelled'), 'never');
    if (this.#firstFailure !== undefined)
      return toFailure({ code: 'step_failed', message: `step ${formatFailure(this.#firstFailure)}` }, 'never');
    // An earlier attempt has halted the run for a failure that this replay does not find.
    if (this.isHalted) return toFailure({ code: 'step_failed', message: HALTED_MESSAGE }, 'never');
    try {
      const result = resolveResult(this.#options.run.workflow.result, this.#state.scope);
      const error = this.#options.checkResult?.(result);
      return error === undefined ? { kind: 'succeeded', result } : toFailure(error, 'never');
    } catch (error) {
      const code = error instanceof StepError ? error.code : 'reference_missing';
      return toFailure({ code, message: `Cannot build the workflow result. ${messageOf(error)}` }, 'never');
    }
  }

  /** Cancels the running steps, runs the clean-up steps, and then fails with `cause`. */
  cancel(cause: TaskError = abortError('cancelled')): void {
    if (this.#cancelCause !== undefined) return;
    this.#cancelCause = cause;
    this.#options.log(`stopping: ${cause.message}`);
    this.#halt();
    this.#tasks.cancelAll();
  }

  /** Stops as after a failure of one of its own steps, because the workflow around it has failed. */
  stop(): void {
    if (this.#isStoppedByParent || this.#cancelCause !== undefined) return;
    this.#isStoppedByParent = true;
    this.#options.log('stopping: the workflow around this one has failed');
    this.#halt();
    if (this.#options.run.workflow.onFailure === 'cancel') this.#tasks.cancelAll();
  }

  /** Runs the undo steps one after the other, even if some fail. Returns the failures of all steps and items. */
  async #undo(): Promise<readonly TaskFailure[]> {
    const failuresByStep: (readonly TaskFailure[])[] = [];
    for (const pair of this.#undos.pairs) {
      const { name, undoneName } = pair;
      await this.#runLog.saved();
      this.#options.progress({ fraction: 1, note: `undoing ${undoneName}` });
      const { outcome, failures } = await this.#undos.run(pair);
      const [first] = failures;
      this.#reporter.logFailures(failures);
      if (first !== undefined) this.#reporter.recordError(name, first.message);
      failuresByStep.push(failures);
      this.#options.log(`${name} ${outcome.kind}: undo of ${undoneName}`);
      this.#reporter.recordEnd(name, outcome);
      this.#state.finish(name, outcome);
    }
    return failuresByStep.flat();
  }

  /** Neither `onFailure` nor `allowFailure` lets a run continue past work that should have been undone. */
  #stopFor(failure: TaskFailure): void {
    this.#firstFailure ??= failure;
    this.#reporter.logFailures([failure]);
    if (!this.isHalted) this.#halt();
  }

  #halt(): void {
    this.#stopSteps();
    const cause = this.#cancelCause;
    void this.#runLog.save({ kind: 'halt', run: this.#runLog.record.run, ...(cause && { cause }) });
  }

  #stopSteps(): void {
    this.#state.halt();
    this.#halted.abort();
    this.#tasks.halt();
    // In a workflow that uses neither version 3 nor undo steps, a step that only
    // waits, for example for a signal, is left to finish like any running step.
    if (this.#isStoppedByParent || hasBranching(this.#options.run.workflow) || [...this.#undos.pairs].length > 0)
      this.#tasks.stopWaiting(this.#idleTasks);
  }

  /** Starts the ready steps. Resolves when they and all their dependents have finished. */
  async #advance(): Promise<void> {
    await this.#runLog.saved();
    const started: Promise<void>[] = [];
    for (const ready of this.#state.takeReady()) {
      const { name, step } = ready;
      this.#runs.begin(name);
      const skip = ready.skip ?? (this.#isStopped(step) ? 'stopped' : undefined);
      if (skip === undefined) started.push(this.#runStep(ready));
      else if (skip === 'stopped') started.push(this.#skipUnlessStarted(ready));
      else {
        this.#reporter.logSkip(name, skip);
        this.#reporter.recordEnd(name, { kind: 'skipped', why: skip });
      }
    }
    await Promise.all(started);
  }

  /** After a halt, a step still runs to completion if an earlier attempt started it. */
  async #skipUnlessStarted(ready: ReadyStep): Promise<void> {
    const { name, step } = ready;
    if (isWaitStep(step) || (await this.#reuse.hasStarted(name, step))) return this.#runStep(ready);
    this.#reporter.logSkip(name, 'stopped');
    return this.#finish(name, STOPPED);
  }

  #finish(name: StepName, outcome: StepOutcome): Promise<void> {
    this.#reporter.recordEnd(name, outcome);
    this.#state.finish(name, outcome);
    return this.#advance();
  }

  async #runStep(ready: ReadyStep): Promise<void> {
    const { name, step } = ready;
    this.#reporter.reportProgress(name, name);
    for (const [variable, path] of Object.entries(step.envFrom ?? {})) {
      if (lacksResult(path, this.#state.scope))
        this.#options.log(`${name}: ${variable} is empty, because ${path} has no value`);
    }
    const outcome = await this.#execute(ready);
    this.#reporter.logEnd(name, outcome);
    await this.#finish(name, outcome);
  }

  async #execute({ name, step, error }: ReadyStep): Promise<StepOutcome> {
    const recorded = this.#reuse.recallFailure(name);
    if (recorded !== undefined) return this.#failStep(name, [recorded]);
    if (error !== undefined) return this.#failToStart(name, error);
    if (isWaitStep(step)) return this.#runWait(name, step);
    // A clean-up step starts even after a halt, but its half-reversed work can be neither reused nor repeated.
    const blocked = isCleanupStep(step) ? this.#undos.findIncomplete(name) : undefined;
    if (blocked !== undefined) return this.#failStep(name, [blocked]);
    if (step.each !== undefined) return this.#runFanOut(name, step);
    const outcome = await this.#runTask(name, step);
    return outcome.kind === 'failed' ? this.#failStep(name, [outcome]) : outcome;
  }

  /** A halt ends the wait, because a failed workflow should not stay open for days. */
  async #runWait(name: StepName, step: WaitStep): Promise<StepOutcome> {
    const stop = isCleanupStep(step) ? this.#options.signal : this.#halted.signal;
    try {
      const durationMs = resolveWaitMs(step, this.#state.scope);
      const [sinceRun, signalsSinceRun] = [this.#runs.links.since(name), this.#runs.signalsSince(name)];
      const reuse = { sinceRun, signalsSinceRun, keepsFailure: this.#runs.links.keepsFailures(name) };
      const onWait = () => this.#logDiscarded(name, signalsSinceRun);
      const { entry, run } = await this.#waits.run({ name, step, durationMs, ...reuse, stop, onWait });
      if (entry?.state !== 'succeeded') return STOPPED;
      this.#runs.count(name, run);
      this.#reporter.extendSpan(name, entry);
      const { signal } = entry;
      const result = signal && { name: signal.name, payload: signal.payload ?? null };
      if (hasPassed(entry)) return { kind: 'succeeded', ...this.#retain(name, { result }) };
      return this.#failStep(name, [{ ...failedToStart(name, describeTimeout(entry)), started: true }]);
    } catch (error) {
      this.#options.signal.throwIfAborted();
      return this.#failToStart(name, error);
    }
  }

  async #runFanOut(name: StepName, step: Step): Promise<StepOutcome> {
    let items: readonly Item[];
    let parallel: number;
    try {
      parallel = resolveParallel(step, this.#state.scope);
      items = this.#reuse.selectItems(name, step);
    } catch (error) {
      return this.#failToStart(name, error);
    }
    const failuresMax = failuresAllowed(step, items.length);
    const mayFail = this.#state.rules.mayFail(name);
    const failsFast = this.#options.run.workflow.onFailure !== 'continue' && !isCleanupStep(step) && !mayFail;
    const failures: TaskFailure[] = [];
    let finished = 0;
    const outcomes = await fanOut(items, {
      parallel,
      mayStart: (item) => {
        const isStopped = (failsFast && failures.length > failuresMax) || this.#isStopped(step);
        if (!isStopped || this.#runLog.findFailure(taskKey(name, item.index))) return true;
        return this.#reuse.exists(name, item);
      },
      run: async (item) => {
        const outcome = this.#reuse.recallFailure(name, item) ?? (await this.#runTask(name, step, item));
        if (outcome.kind === 'skipped') return outcome;
        if (outcome.kind === 'failed') failures.push(outcome);
        if (failures.length > failuresMax && !mayFail) this.#applyFailurePolicy(failures[0]);
        else if (outcome.kind === 'failed' && leavesWork(outcome)) this.#applyFailurePolicy(outcome);
        finished += 1;
        this.#reporter.reportProgress(name, `${name} ${finished} of ${items.length}`);
        return outcome;
      },
    });
    // The workflow was stopped just before the first item. A replay would skip the step.
    if (finished === 0 && items.length > 0) return STOPPED;
    const started = outcomes.some((outcome) => (outcome.kind === 'failed' ? outcome.started : outcome !== STOPPED));
    const stopped = failures.filter(({ isStopped }) => isStopped).length;
    // Items were cancelled although this run has not halted if the primary cancelled them before this worker learned of
    // the workflow's cancellation. The step fails in that case too.
    const hasTooMany = failures.length > failuresMax && (!mayFail || finished === items.length);
    const hasFailed = hasTooMany || failures.some(leavesWork);
    if (hasFailed || (stopped > 0 && !this.isHalted)) return { ...this.#failStep(name, failures), started };
    finished -= stopped;
    if (finished === items.length) {
      this.#reporter.logFailures(failures);
      const results = this.#usage.results.has(name) ? combineResults(outcomes) : {};
      return { kind: 'succeeded', ...results, diagnostics: failures[0]?.diagnostics };
    }
    const error = `stopped after ${finished} of ${items.length} items: ${SKIP_MESSAGES.stopped}`;
    this.#options.log(`${name} ${error}`);
    this.#reporter.recordError(name, error);
    return { kind: 'failed', started, diagnostics: { cancelled: true, error } };
  }

  /** Rejects only if the attempt is aborted. */
  async #runTask(name: StepName, step: Step, item?: Item): Promise<TaskOutcome> {
    const key = taskKey(name, item?.index);
    const { scope } = this.#state;
    let task: FinishedTask;
    const lookup = await this.#reuse.lookUp(name, item);
    try {
      if (this.#receivers.has(name)) await this.#recordSignalScope(name, lookup);
      task = await this.#tasks.run({
        ...lookup,
        mode: this.#chooseMode(step),
        kind: classifyStep(step),
        needsResult: this.#usage.results.has(name) || step.output !== undefined,
        isUsable: (result) => orUndefined(() => toStepResult(step, result)) !== undefined,
        build: (use) =>
          buildTask(step, {
            name,
            item,
            scope,
            tagNames: this.#tagNames,
            setsVersion: use === 'submit' && this.#options.run.workflow.version !== undefined,
          }),
      });
    } catch (error) {
      this.#options.signal.throwIfAborted();
      const failure = failedToStart(key, describeThrown(error));
      // An earlier run tolerated this failure. Do not mark it as stopped, or it would no longer be tolerated after a
      // halt.
      if (lookup.keepsFailure) return failure;
      // The halt has ended the submit. A replay would skip the step.
      if (this.#isStopped(step) && !(await this.#reuse.exists(name, item))) return STOPPED;
      return this.#runLog.saveFailure({ ...failure, isStopped: this.#isStopped(step) });
    }
    const { taskId, status, run } = task;
    this.#reporter.extendSpan(name, status);
    this.#runs.count(name, run);
    const diagnostics = this.#usage.statuses.has(name) ? toDiagnostics(step, taskId, status) : undefined;
    const failure = (message: string) =>
      this.#toFailure({ name, step, item, task }, { ...diagnostics, error: message });
    if (status.outcome !== 'succeeded') return failure(status.error?.message ?? status.outcome);
    try {
      const result = this.#retain(name, toStepResult(step, status.result));
      return { kind: 'succeeded', ...result, diagnostics: item === undefined ? diagnostics : undefined };
    } catch (error) {
      return failure(messageOf(error));
    }
  }

  async #toFailure(failed: FailedTask, diagnostics: Diagnostics & { readonly error: string }): Promise<TaskFailure> {
    const { name, item } = failed;
    const { taskId, status, run, isJoined } = failed.task;
    // A failed undo inside a joined task is for that task's submitter to resolve, not for this workflow.
    const undoFailed = !isJoined && status.error?.undoFailed;
    if (undoFailed) this.#openUndos.add(name);
    const isStopped = !isJoined && findCanceller(status) === 'parent';
    const isCovered = failed.step.repeatable === true || this.#runs.links.findUndoStep(name) !== undefined;
    if (isStopped && status.attempts > 0 && !isCovered) this.#cutOff.getOrInsert(name, []).push(taskId);
    const obstacle = undoFailed || isStopped ? undefined : await this.#settle(failed);
    const failure: TaskFailure = {
      kind: 'failed',
      key: taskKey(name, item?.index),
      taskId,
      message: obstacle === undefined ? diagnostics.error : `${diagnostics.error} (${obstacle})`,
      started: status.attempts > 0,
      diagnostics,
      isStopped,
      ...(undoFailed && { undoFailed }),
      ...(obstacle !== undefined && { isUnsettled: true }),
    };
    return isJoined && run === this.#options.owner.run ? this.#runLog.saveFailure(failure) : failure;
  }

  /** Work that began may have happened. Undoes a failure that the workflow would continue past, or returns why it must not. */
  async #settle({ name, step, item, task }: FailedTask): Promise<string | undefined> {
    const { rules } = this.#state;
    const { links } = this.#runs;
    const end = links.findOutcome(name);
    const wasAllowed =
      end !== undefined && end.run >= task.run && (end.isAllowed === true || end.state === 'succeeded');
    if (wasAllowed || (!rules.mayFail(name) && step.failuresMax === undefined)) return undefined;
    if (links.findUndoStep(name) !== undefined) {
      const undo = await this.#undos.runEarly(name, item);
      return undo && 'the failure is not allowed, because its undo step has not succeeded';
    }
    if (rules.findFallback(name) === undefined || step.repeatable === true) return undefined;
    if (!(await this.#tasks.history.readWork(task.taskId)).wasInterrupted) return undefined;
    return 'it was interrupted and may have had its effect, so its fallback does not run; give it an undo step or "repeatable: true"';
  }

  /**
   * Records from which run on a nested workflow may take this workflow's pending signals. The nested workflow cannot
   * see which outer steps have run again, and an older approval was about their previous results.
   */
  async #recordSignalScope(name: StepName, { key, sinceRun }: TaskLookup): Promise<void> {
    const { record } = this.#runLog;
    if (record.list('signals', key).at(-1)?.run === record.run) return;
    const since = Math.max(sinceRun, this.#runs.signalsSince(name));
    const scope = since > ANY_RUN && { sinceRun: since };
    if (record.listTasks(key, sinceRun).length === 0 || since === record.run) this.#logDiscarded(name, since);
    await this.#runLog.save({ kind: 'signals', step: key, run: record.run, ...scope });
  }

  #logDiscarded(name: StepName, sinceRun: number): void {
    const run = Math.max(sinceRun, this.#runLog.record.firstRun);
    if (run > 0 && this.#receivers.has(name))
      this.#options.log(`${name}: a signal that was sent before retry ${run} does not count`);
  }

  /** Drops a result that nothing references. @throws StepError */
  #retain(name: StepName, result: StepResult): StepResult {
    if (!this.#usage.results.has(name)) return {};
    this.#resultCharacters += JSON.stringify(result.result ?? null).length;
    if (this.#resultCharacters <= RESULT_CHARACTERS_MAX) return result;
    const message = `The referenced step results exceed ${RESULT_CHARACTERS_MAX / 1e6} MB in total. Return smaller results.`;
    throw new StepError({ code: 'output_invalid' }, message);
  }

  #chooseMode(step: Step): StepTaskRequest['mode'] {
    if (isCleanupStep(step)) return 'cleanup';
    const cancelsTasks = this.#cancelCause !== undefined || this.#options.run.workflow.onFailure === 'cancel';
    return cancelsTasks && this.isHalted ? 'cancel' : 'run';
  }

  #isStopped(step: AnyStep): boolean {
    return this.isHalted && !isCleanupStep(step);
  }

  #failToStart(name: StepName, error: unknown): StepOutcome {
    return this.#failStep(name, [this.#runLog.saveFailure(failedToStart(name, describeThrown(error)))]);
  }

  #failStep(name: StepName, failures: readonly TaskFailure[]): Extract<StepOutcome, { kind: 'failed' }> {
    const first = failures.find(({ undoFailed }) => undoFailed) ?? failures.find(leavesWork) ?? failures[0];
    // A failure without a task still counts as an outcome of this run, so that earlier signals do not count behind it.
    if (!this.#runs.links.keepsFailures(name) && failures.some(({ taskId }) => taskId === undefined))
      this.#runs.count(name, this.#options.owner.run);
    this.#reporter.logFailures(failures);
    if (first !== undefined) this.#reporter.recordError(name, first.message);
    const isAllowed =
      this.#state.rules.mayFail(name) && !failures.some((failure) => failure.isStopped || leavesWork(failure));
    if (!isAllowed) this.#applyFailurePolicy(first);
    return { kind: 'failed', started: first?.started === true, isAllowed, diagnostics: first?.diagnostics };
  }

  /** Called as soon as a step is certain to fail, even while some of its items still run. */
  #applyFailurePolicy(failure: TaskFailure | undefined): void {
    // A replay may see a task that the halt cancelled before it sees the failure that caused the halt. Report the
    // cause.
    if (this.#firstFailure?.isStopped === true && failure?.isStopped !== true) this.#firstFailure = failure;
    this.#firstFailure ??= failure;
    const { onFailure } = this.#options.run.workflow;
    if (onFailure !== 'continue' && !this.isHalted) this.#halt();
    if (onFailure === 'cancel') this.#tasks.cancelAll();
  }
}

/**
 * A sharded task or a broadcast counts as a handler, not as a nested workflow, so a halt lets its running parts finish.
 */
function classifyStep(step: Step): StepTaskRequest['kind'] {
  const work = classifyWork(step.task);
  if (work.kind === 'command') return undefined;
  return work.kind === 'workflow' && work.fanOut === undefined && !isFanOutTask(step) ? 'workflow' : 'handler';
}

function formatSteps(names: readonly string[]): string {
  return `${names.length === 1 ? 'step' : 'steps'} ${formatNames(names)}`;
}

function combineResults(outcomes: readonly TaskOutcome[]): StepResult {
  const results = outcomes.map((outcome): StepResult => (outcome.kind === 'succeeded' ? outcome : {}));
  return {
    result: results.map(({ result }) => result),
    truncated: results.flatMap(({ truncated = [] }, position) => truncated.map((stream) => `${position}.${stream}`)),
  };
}
