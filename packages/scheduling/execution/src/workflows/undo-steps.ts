import type { TaskId, TaskStatus } from '@reeve/tasks';
import {
  buildTask,
  buildUndoScope,
  digestValue,
  findUndoState,
  type Item,
  listUndoPairs,
  mayHaveBegun,
  type PastTask,
  resolveUndoParallel,
  type Scope,
  StepError,
  type StepName,
  type StepOutcome,
  type StepRuns,
  selectItems,
  type TagNames,
  taskKey,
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

/** What became of one task of the undone step. `kept`: the condition of the undo step did not hold. */
type TaskUndo = { readonly kind: 'undone' | 'kept' | 'absent' } | TaskFailure;

/** Runs the undo steps of a workflow, and tells its later runs which tasks they have undone. */
export class UndoSteps {
  readonly #options: UndoStepsOptions;
  /** By the undone step, in the order in which they run. */
  readonly #pairs: ReadonlyMap<StepName, UndoPair>;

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

  /** Completes an undo of an earlier run, so that its step can run again. @throws StepError if it fails again */
  async complete(name: StepName, undo: PastTask): Promise<void> {
    const { outcome, error } = await this.#options.tasks.completePast(undo);
    if (outcome === 'succeeded') return;
    const message = `Cannot run it again, because its undo step ${this.#pairs.get(name)?.name} (task ${undo.taskId}) has failed again: ${error?.message ?? outcome}. To run it regardless, retry with --from ${name}.`;
    throw new StepError({ code: 'value_invalid' }, message);
  }

  /** Undoes every task of a step that has begun. Idempotent within a run. Rejects only if the attempt is aborted. */
  async run(pair: UndoPair): Promise<UndoResult> {
    const undos =
      pair.undone.each === undefined
        ? [await this.#catch(pair.name, () => this.#undoTask(pair, undefined))]
        : await this.#undoItems(pair);
    const failures = undos.filter((undo) => undo.kind === 'failed');
    const has = (kind: TaskUndo['kind']) => undos.some((undo) => undo.kind === kind);
    if (has('failed'))
      return { failures, outcome: { kind: 'failed', started: failures.some(({ started }) => started) } };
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
    const { name, step, undoneName } = pair;
    const { tasks, runs, runLog, tagNames } = this.#options;
    const key = taskKey(name, item?.index);
    const { standing, incomplete } = await this.#readState(pair, item);
    if (incomplete !== undefined) return toTaskUndo(key, incomplete.taskId, await tasks.completePast(incomplete));
    if (standing === undefined) {
      // The work of a joined task belongs to its submitter, and a retry reuses it.
      const lookup = { key: taskKey(undoneName, item?.index), sinceRun: runs.since(undoneName) };
      return { kind: tasks.history.hasJoined(lookup) ? 'kept' : 'absent' };
    }
    // A task can outlive the run that submitted it. It may then be cancelled before it begins.
    const status = await tasks.awaitPast(standing);
    if (!mayHaveBegun({ ...standing, status })) return { kind: 'absent' };
    const scope = buildUndoScope(pair, { taskId: standing.taskId, status, item }, this.#options.scope);
    if (scope === undefined) return { kind: 'kept' };
    const undo = await tasks.run({
      key,
      sinceRun: runLog.record.run,
      mode: 'cleanup',
      isUsable: () => true,
      build: () => buildTask(step, { name, item, scope, tagNames }),
    });
    return toTaskUndo(key, undo.taskId, undo.status);
  }

  async #readState({ name, undoneName }: UndoPair, item: Item | undefined): Promise<UndoState> {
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
    for (const { submittedIn } of own) runs.countFirst(undoneName, submittedIn);
    return findUndoState({ tasks: own, undos });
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

function toTaskUndo(key: string, taskId: TaskId, { outcome, error, attempts }: TaskStatus): TaskUndo {
  if (outcome === 'succeeded') return { kind: 'undone' };
  return { kind: 'failed', key, taskId, message: error?.message ?? outcome, started: attempts > 0 };
}
