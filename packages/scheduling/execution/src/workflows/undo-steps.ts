import { mayHaveHadEffect, readSubmitRun, type StepFailure, type TaskId, type TaskStatus } from '@reeve/tasks';
import {
  ANY_RUN,
  buildTask,
  buildUndoScope,
  digestValue,
  failuresAllowed,
  findUndoState,
  hasStepResult,
  type Item,
  isWaitStep,
  listUndoKeys,
  listUndoPairs,
  listUnstartedUndos,
  mayHaveBegun,
  PARALLEL_DEFAULT,
  readKeyStep,
  resolveUndoParallel,
  type Scope,
  type SkipReason,
  StepError,
  type StepName,
  type StepOutcome,
  type StepRuns,
  selectItems,
  type TagNames,
  taskKey,
  type UndoKeys,
  type UndoPair,
  type UndoState,
  type Workflow,
} from '@reeve/workflows';
import { describeThrown } from '../attempt/task-error.ts';
import { fanOut } from './fan-out.ts';
import { failedToStart, type RunLog, type TaskFailure } from './run-log.ts';
import type { StepTasks } from './step-tasks.ts';

export interface UndoStepsOptions {
  readonly workflow: Workflow;
  readonly scope: Scope;
  readonly tagNames: TagNames;
  readonly tasks: StepTasks;
  readonly runLog: RunLog;
  readonly runs: StepRuns;
  /** Aborts the attempt. */
  readonly signal: AbortSignal;
}

export interface UndoResult {
  readonly outcome: StepOutcome;
  readonly failures: readonly TaskFailure[];
}

/**
 * The outcome of undoing one task. `kept`: the undo step's condition was false. `absent`: there was nothing to undo.
 */
type TaskUndo = { readonly kind: 'undone' | 'kept' | 'absent' } | TaskFailure;

/** Runs the undo steps of a workflow, and tells its later runs which tasks they have undone. */
export class UndoSteps {
  readonly #options: UndoStepsOptions;
  /** By the undone step, in the order in which they run. */
  readonly #pairs: ReadonlyMap<StepName, UndoPair>;
  /** By the undone step: the undos of earlier runs that have failed again in this one. */
  readonly #failedAgain = new Map<StepName, readonly TaskFailure[]>();
  /** By the undone step: an undo that an earlier run could not start. */
  readonly #unstarted = new Map<StepName, StepFailure>();
  /** By the undone step: an undo that could not start, for a task that has no result but may have had its effect. */
  readonly #inDoubt = new Map<StepName, StepFailure>();
  /** The steps that this run has undone. */
  readonly #undone = new Set<StepName>();

  constructor(options: UndoStepsOptions) {
    this.#options = options;
    this.#pairs = new Map(listUndoPairs(options.workflow).map((pair) => [pair.undoneName, pair]));
  }

  get pairs(): Iterable<UndoPair> {
    return this.#pairs.values();
  }

  isUndoable(name: StepName): boolean {
    return this.#pairs.has(name);
  }

  /** Returns what earlier runs have undone of a step or item, or undefined if they cannot have. */
  async recall(name: StepName, item: Item | undefined): Promise<UndoState | undefined> {
    const pair = this.#pairs.get(name);
    if (pair === undefined || !this.#options.runLog.record.hasEarlierRuns) return undefined;
    return this.#readState(pair, item);
  }

  /** Whether the tasks that earlier runs have submitted for a fallback make it succeed, and were not undone. Waits for them. */
  async isInPlace(name: StepName, sinceRun: number): Promise<boolean> {
    const { workflow, runLog } = this.#options;
    const step = workflow.steps[name];
    if (step === undefined || isWaitStep(step)) return false;
    if (step.each === undefined) return (await this.#awaitStanding(name, sinceRun)).outcome === 'succeeded';
    const { record } = runLog;
    const count = record.list('list', name).findLast(({ run }) => run < record.run)?.count;
    const keys = [...record.keys].filter((key) => readKeyStep(key) === name);
    if (count === undefined || keys.length < count) return false;
    const items = await fanOut(keys, {
      parallel: PARALLEL_DEFAULT,
      mayStart: () => true,
      run: (key) => this.#awaitStanding(key, sinceRun),
    });
    const finished = items.filter(({ outcome }) => outcome !== undefined && outcome !== 'cancelled');
    const failed = finished.filter(({ outcome }) => outcome !== 'succeeded');
    return finished.length >= count && failed.length <= failuresAllowed(step, count);
  }

  /**
   * Waits for the step's or item's task from an earlier run. Returns no outcome if there is none, or if it was undone.
   */
  async #awaitStanding(key: string, sinceRun: number): Promise<Partial<TaskStatus>> {
    const { tasks, runLog } = this.#options;
    const listPast = (other: string) => tasks.history.listPast({ key: other, sinceRun }, runLog.record.run - 1);
    const pair = this.#pairs.get(readKeyStep(key));
    const undos = pair ? await listPast(pair.name + key.slice(pair.undoneName.length)) : [];
    const { standing } = findUndoState({ tasks: await listPast(key), undos });
    return standing === undefined ? {} : tasks.awaitPast(standing);
  }

  /** Returns the digests of the lists that a step has had since it was last undone as a whole. */
  listDigests(name: StepName): readonly string[] {
    const {
      runLog: { record },
      runs,
    } = this.#options;
    const lists = record.list('list', name).filter(({ run }) => run >= runs.since(name));
    const undoneAt = lists.findLastIndex(({ run, digest }) => digest === undefined && run < record.run);
    return lists.slice(undoneAt + 1).flatMap(({ digest }) => digest ?? []);
  }

  /**
   * Completes the undos that earlier runs have begun, also those of steps that this run skips or starts over. Idempotent within
   * a run. Rejects only if the attempt is aborted.
   */
  async completeEarlier(): Promise<void> {
    const { runLog, tasks } = this.#options;
    const { record } = runLog;
    for (const pair of record.hasEarlierRuns ? this.pairs : []) {
      // This runs before any step has a result, so a reference in `parallel` cannot be resolved and counts as 1.
      const parallel = pair.step.parallel ?? pair.undone.parallel ?? PARALLEL_DEFAULT;
      const undos = await fanOut(listUndoKeys(pair, record), {
        parallel: typeof parallel === 'number' ? parallel : 1,
        mayStart: () => true,
        run: (keys) => this.#catch(keys.key, () => this.#complete(pair, keys)),
      });
      this.#failedAgain.set(
        pair.undoneName,
        undos.filter((undo) => undo.kind === 'failed'),
      );
      if (undos.length > 0 && pair.undone.each !== undefined) await this.#forgetUndoneList(pair);
      for (const failure of listUnstartedUndos(pair, record)) {
        const later = await tasks.history.listPast({ key: failure.key, sinceRun: failure.run }, record.run - 1);
        if (later.some(mayHaveBegun)) continue;
        if (!this.#unstarted.has(pair.undoneName)) this.#unstarted.set(pair.undoneName, failure);
        if (!(await this.#wouldRepeat(pair, failure))) continue;
        this.#inDoubt.set(pair.undoneName, failure);
        break;
      }
    }
  }

  /** For an undo that could not start: whether running its step again might repeat the effect of the earlier task. */
  async #wouldRepeat({ name, undoneName, undone }: UndoPair, { key, run }: StepFailure): Promise<boolean> {
    const { runLog, tasks } = this.#options;
    const links = runLog.record.listTasks(undoneName + key.slice(name.length));
    const link = links.find((one) => readSubmitRun(one) <= run);
    if (link === undefined) return false;
    const task = await tasks.history.read(link.taskId);
    if (task === undefined) return true;
    if (task.status === undefined || hasStepResult(undone, task.status)) return false;
    if (task.kind === 'plain' || task.status.outcome === 'succeeded') return mayHaveHadEffect(task);
    // If an earlier attempt of this run found the task safe and resumed it, a replay must not decide otherwise.
    const isResumed = link.run === runLog.record.run && !link.retried;
    return !isResumed && tasks.history.wasInterrupted(link.taskId);
  }

  /**
   * Forgets the recorded `each` list of a step once all its items are undone, so that it may run with a different list.
   * `#undoItems` does that too, but not if the last undo succeeded only after its run had ended.
   */
  async #forgetUndoneList({ name, undoneName }: UndoPair): Promise<void> {
    const { runLog, tasks } = this.#options;
    const { record } = runLog;
    const last = record.list('list', undoneName).at(-1);
    if (last?.digest === undefined || last.run === record.run) return;
    const run = record.run - 1;
    const sinceRun = record.list('reset', undoneName).at(-1)?.run ?? ANY_RUN;
    const listPast = (key: string) => tasks.history.listPast({ key, sinceRun }, run);
    for (const key of [...record.keys].filter((one) => readKeyStep(one) === undoneName)) {
      const [own, undos] = await Promise.all([listPast(key), listPast(name + key.slice(undoneName.length))]);
      const { standing, incomplete } = findUndoState({ tasks: own, undos });
      if (standing !== undefined || incomplete !== undefined) return;
    }
    runLog.add({ kind: 'list', step: undoneName, run });
  }

  /** Returns a failure if an earlier undo of the step has not succeeded, so that its work may be partly reversed. */
  findIncomplete(name: StepName): TaskFailure | undefined {
    const [undo] = this.#failedAgain.get(name) ?? [];
    const unstarted = this.#inDoubt.get(name);
    if (undo === undefined) return unstarted && toAbandoned(name, unstarted);
    const task = undo.taskId === undefined ? '' : ` (task ${undo.taskId})`;
    const message = `Cannot run it again, because its undo step ${undo.key}${task} has not succeeded: ${undo.message}. To run it regardless, retry with --from ${name}.`;
    return failedToStart(name, message);
  }

  /**
   * Returns a failure if the step's undo could not start in an earlier run, and this run would skip the step or start
   * it over. Either would leave the earlier work unreversed. The step's dependencies must have finished.
   */
  findAbandoned(name: StepName, skip: SkipReason | undefined): TaskFailure | undefined {
    const undo = this.#unstarted.get(name);
    if (undo === undefined || skip === 'upstream_failed') return undefined;
    if ((skip === undefined || skip === 'stopped') && this.#options.runs.since(name) <= undo.run) return undefined;
    return toAbandoned(name, undo);
  }

  /**
   * If the run failed because a step's earlier work was still in place, and its undo steps have since reversed that
   * work, returns a failure that tells the operator to retry. Otherwise returns undefined.
   */
  findReversed({ key, message }: TaskFailure): TaskFailure | undefined {
    if (!this.#undone.has(key)) return undefined;
    const undos = [this.#inDoubt.get(key), this.#unstarted.get(key)];
    if (!undos.some((undo) => undo !== undefined && toAbandoned(key, undo).message === message)) return undefined;
    return failedToStart(
      key,
      'Its earlier work had to be undone first, and this run has undone it. Retry again to go on.',
    );
  }

  async #complete(pair: UndoPair, { key, undoneKey, sinceRun }: UndoKeys): Promise<TaskUndo> {
    const { tasks, runLog } = this.#options;
    const undos = await tasks.history.listPast({ key, sinceRun }, runLog.record.run - 1);
    const { record } = runLog;
    const last = record.listTasks(key, sinceRun).find((link) => readSubmitRun(link) < record.run);
    // A deleted undo task counts as failed: the workflow's retry would have been refused if a succeeded task had been
    // deleted.
    const isDeleted = last !== undefined && undos.every(({ taskId }) => taskId !== last.taskId);
    if (isDeleted && record.listTasks(undoneKey).every(({ run }) => run <= readSubmitRun(last)))
      return failedToStart(key, `its task ${last.taskId} was deleted`);
    if (undos.every(({ status }) => status?.outcome === 'succeeded')) return { kind: 'absent' };
    const own = await tasks.history.listPast({ key: undoneKey, sinceRun }, runLog.record.run);
    const { incomplete } = findUndoState({ tasks: own, undos, pair });
    return incomplete ? toTaskUndo(key, incomplete.taskId, await tasks.completePast(incomplete)) : { kind: 'absent' };
  }

  /** Undoes every task of a step that has begun. Idempotent within a run. Rejects only if the attempt is aborted. */
  async run(pair: UndoPair): Promise<UndoResult> {
    const undos =
      pair.undone.each === undefined
        ? [await this.#catch(pair.name, () => this.#undoTask(pair, undefined))]
        : await this.#undoItems(pair);
    const { runLog } = this.#options;
    const earlier = this.#failedAgain.get(pair.undoneName) ?? [];
    const earlierKeys = new Set(earlier.map(({ key }) => key));
    const added = undos.filter((undo) => undo.kind === 'failed').filter(({ key }) => !earlierKeys.has(key));
    // These undos could not start, so they have no task. Record the failures, or the next run would not know that they
    // are due.
    for (const failure of added) if (!failure.started && !runLog.findFailure(failure.key)) runLog.saveFailure(failure);
    const failures = [...earlier, ...added];
    const has = (kind: TaskUndo['kind']) => undos.some((undo) => undo.kind === kind);
    if (failures.length > 0)
      return { failures, outcome: { kind: 'failed', started: failures.some(({ started }) => started) } };
    if (has('undone') && !has('kept')) this.#undone.add(pair.undoneName);
    if (has('undone')) return { failures, outcome: { kind: 'succeeded' } };
    return { failures, outcome: { kind: 'skipped', why: has('kept') ? 'condition' : 'not_needed' } };
  }

  async #undoItems(pair: UndoPair): Promise<readonly TaskUndo[]> {
    const { name, undoneName } = pair;
    const { runLog } = this.#options;
    const digests = this.listDigests(undoneName);
    const items = this.#findItems(pair);
    if (digests.some((digest) => items === undefined || digest !== digestValue(items)))
      return [failedToStart(name, `Cannot undo step ${undoneName}: its list has changed since it began.`)];
    const undos = await fanOut(items?.toReversed() ?? [], {
      parallel: resolveUndoParallel(pair, this.#options.scope),
      mayStart: () => true,
      run: (item) => this.#catch(taskKey(name, item.index), () => this.#undoTask(pair, item)),
    });
    const isGone = undos.every(({ kind }) => kind === 'undone' || kind === 'absent');
    if (isGone && digests.length > 0) runLog.add({ kind: 'list', step: undoneName, run: runLog.record.run });
    return undos;
  }

  /** Returns undefined if the list cannot be resolved, for example because the step that returns it has failed. */
  #findItems({ undone }: UndoPair): readonly Item[] | undefined {
    try {
      return selectItems(undone, this.#options.scope);
    } catch (error) {
      if (error instanceof StepError) return undefined;
      throw error;
    }
  }

  async #undoTask(pair: UndoPair, item: Item | undefined): Promise<TaskUndo> {
    const { name, step } = pair;
    const { tasks, runLog, tagNames, workflow } = this.#options;
    const key = taskKey(name, item?.index);
    const { standing, incomplete } = await this.#readState(pair, item);
    if (incomplete !== undefined) return toTaskUndo(key, incomplete.taskId, await tasks.awaitPast(incomplete));
    if (standing === undefined) return { kind: 'absent' };
    // A task can outlive the run that submitted it. It may then be cancelled before it begins.
    const status = await tasks.awaitPast(standing);
    if (!mayHaveBegun({ ...standing, status })) return { kind: 'absent' };
    const scope = buildUndoScope(pair, { taskId: standing.taskId, status, item }, this.#options.scope);
    if (scope === undefined) {
      const isDecided = hasStepResult(pair.undone, status) || !(await tasks.history.mayHaveEffect(standing.taskId));
      if (isDecided) return { kind: 'kept' };
      const message = `Its condition is not met, but task ${standing.taskId} has no result and may have had its effect.`;
      return failedToStart(key, message);
    }
    const undo = await tasks.run({
      key,
      sinceRun: runLog.record.run,
      mode: 'cleanup',
      isUsable: () => true,
      build: (use) =>
        buildTask(step, {
          name,
          item,
          scope,
          tagNames,
          setsVersion: use === 'submit' && workflow.version !== undefined,
        }),
    });
    return toTaskUndo(key, undo.taskId, undo.status);
  }

  async #readState(pair: UndoPair, item: Item | undefined): Promise<UndoState> {
    const { name, undoneName } = pair;
    const {
      tasks: { history },
      runs,
      runLog,
    } = this.#options;
    const { run: redriven } = runLog.record;
    const sinceRun = runs.since(undoneName);
    const [own, undos] = await Promise.all([
      history.listPast({ key: taskKey(undoneName, item?.index), sinceRun }, redriven),
      history.listPast({ key: taskKey(name, item?.index), sinceRun }, redriven - 1),
    ]);
    return findUndoState({ tasks: own, undos, pair });
  }

  async #catch(key: string, undo: () => Promise<TaskUndo>): Promise<TaskUndo> {
    try {
      return await undo();
    } catch (error) {
      this.#options.signal.throwIfAborted();
      return failedToStart(key, describeThrown(error));
    }
  }
}

function toAbandoned(name: StepName, undo: StepFailure): TaskFailure {
  const message = `Its earlier work is still in place, because its undo step ${undo.key} could not start: ${undo.message} Reverse that work yourself, and retry with --from ${name}.`;
  return failedToStart(name, message);
}

function toTaskUndo(key: string, taskId: TaskId, { outcome, error, attempts }: TaskStatus): TaskUndo {
  if (outcome === 'succeeded') return { kind: 'undone' };
  return { kind: 'failed', key, taskId, message: error?.message ?? outcome, started: attempts > 0 };
}
