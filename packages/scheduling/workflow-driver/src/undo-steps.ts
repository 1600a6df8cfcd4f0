import { describeThrown } from '@reeve/attempts/attempt/task-error';
import { type ChildLink, readSubmitRun, type TaskId, type TaskStatus } from '@reeve/tasks';
import {
  buildTask,
  buildUndoScope,
  digestValue,
  type Item,
  listUndoPairs,
  orUndefined,
  PARALLEL_DEFAULT,
  resolveUndoParallel,
  type Scope,
  type StepLinks,
  type StepName,
  type StepOutcome,
  selectItems,
  type TagNames,
  taskKey,
  toEarlyUndoScope,
  type UndoPair,
  type Workflow,
} from '@reeve/workflows';
import { fanOut } from './fan-out.ts';
import { failedToStart, type RunLog, type TaskFailure } from './run-log.ts';
import type { StepTasks } from './step-tasks.ts';

interface UndoStepsOptions {
  readonly workflow: Workflow;
  readonly scope: Scope;
  readonly tagNames: TagNames;
  readonly tasks: StepTasks;
  readonly runLog: RunLog;
  readonly links: StepLinks;
  /** Aborts the attempt. */
  readonly signal: AbortSignal;
}

interface UndoResult {
  readonly outcome: StepOutcome;
  readonly failures: readonly TaskFailure[];
}

/** The outcome of undoing one task. `kept`: the undo step's condition was false. `absent`: there was nothing to undo. */
type TaskUndo = { readonly kind: 'undone' | 'kept' | 'absent' } | TaskFailure;

/** Returns what an undo needs in order to start. @throws StepError */
type Prepare = () => { readonly scope: Scope; readonly item: Item | undefined } | string;

/** Runs the undo steps of a workflow. Its methods are idempotent within a run, and reject only if the attempt is aborted. */
export class UndoSteps {
  readonly #options: UndoStepsOptions;
  /** By the undone step, in the order in which they run. */
  readonly #pairs: ReadonlyMap<StepName, UndoPair>;
  /** By the undone step: why it cannot run again. */
  readonly #incomplete = new Map<StepName, TaskFailure>();

  constructor(options: UndoStepsOptions) {
    this.#options = options;
    this.#pairs = new Map(listUndoPairs(options.workflow).map((pair) => [pair.undoneName, pair]));
  }

  get pairs(): Iterable<UndoPair> {
    return this.#pairs.values();
  }

  /** Completes the undos that earlier runs have begun. Returns a failure for each step whose undo has failed again. */
  async completeEarlier(): Promise<readonly TaskFailure[]> {
    const { runLog, tasks, links } = this.#options;
    for (const { step, undone, undoneName } of runLog.record.hasEarlierRuns ? this.pairs : []) {
      const undos = links.listTasks(undoneName).flatMap((link) => links.findUndo(link) ?? []);
      // This runs before any step has a result, so a reference in `parallel` cannot be resolved and counts as 1.
      const parallel = step.parallel ?? undone.parallel ?? PARALLEL_DEFAULT;
      const results = await fanOut(undos.filter((undo) => readSubmitRun(undo) < runLog.record.run).reverse(), {
        parallel: typeof parallel === 'number' ? parallel : 1,
        mayStart: () => true,
        run: (undo) => this.#catch(undo.key, async () => toTaskUndo(undo, await tasks.complete(undo))),
      });
      const failure = results.find((result) => result.kind === 'failed');
      if (failure === undefined) continue;
      const message = `Cannot run it again, because its undo step ${failure.key} has not succeeded: ${failure.message}. To run it regardless, reverse its work yourself, and retry with --force.`;
      this.#incomplete.set(undoneName, failedToStart(undoneName, message));
    }
    return [...this.#incomplete.values()];
  }

  /** Returns a failure if an earlier undo of the step has not succeeded, so that its work may be partly reversed. */
  findIncomplete(name: StepName): TaskFailure | undefined {
    return this.#incomplete.get(name);
  }

  /** Undoes a failed step or item before the workflow continues without it. Returns the failure of that undo, if any. */
  async runEarly(name: StepName, item: Item | undefined): Promise<TaskFailure | undefined> {
    const { links, workflow, scope } = this.#options;
    const [pair, link] = [this.#pairs.get(name), links.findTask(taskKey(name, item?.index))];
    if (pair === undefined || link === undefined) return undefined;
    const undo = await this.#undoTask(pair, link, () => ({ scope: toEarlyUndoScope(pair, { workflow, scope }), item }));
    return undo.kind === 'failed' ? undo : undefined;
  }

  /** Undoes every task of a step that has begun, the last item first. */
  async run(pair: UndoPair): Promise<UndoResult> {
    const { links, scope } = this.#options;
    const toIndex = ({ key }: ChildLink) => Number(/\[(\d+)\]$/.exec(key)?.[1] ?? 0);
    const own = links.listTasks(pair.undoneName).toSorted((a, b) => toIndex(b) - toIndex(a));
    const items = pair.undone.each === undefined ? undefined : this.#findItems(pair);
    const prepare = (link: ChildLink) => {
      const item = items?.get(toIndex(link));
      if (items === undefined || item !== undefined) return { scope, item };
      return `Cannot undo step ${pair.undoneName}: its list has changed since it began.`;
    };
    const undos = await fanOut(own, {
      parallel: resolveUndoParallel(pair, scope),
      mayStart: () => true,
      run: (link) => this.#undoTask(pair, link, () => prepare(link)),
    });
    const failures = undos.filter((undo) => undo.kind === 'failed');
    const has = (kind: TaskUndo['kind']) => undos.some((undo) => undo.kind === kind);
    if (failures.length > 0)
      return { failures, outcome: { kind: 'failed', started: failures.some(({ started }) => started) } };
    if (has('undone')) return { failures, outcome: { kind: 'succeeded' } };
    return { failures, outcome: { kind: 'skipped', why: has('kept') ? 'condition' : 'not_needed' } };
  }

  /** Empty if the list has changed or cannot be resolved, for example because the step that returns it has failed. */
  #findItems({ undone, undoneName }: UndoPair): ReadonlyMap<number, Item> {
    const { scope, links } = this.#options;
    const items = orUndefined(() => selectItems(undone, scope)) ?? [];
    const isSame = (links.findDigest(undoneName) ?? digestValue(items)) === digestValue(items);
    return new Map(isSame ? items.map((item) => [item.index, item]) : []);
  }

  #undoTask(pair: UndoPair, link: ChildLink, prepare: Prepare): Promise<TaskUndo> {
    const { tasks, runLog, links } = this.#options;
    const key = pair.name + link.key.slice(pair.undoneName.length);
    return this.#catch(key, async () => {
      const begun = links.findUndo(link);
      if (begun === undefined) return link.joined ? { kind: 'absent' } : this.#begin(pair, { key, link, prepare });
      const undo = toTaskUndo(begun, await tasks.awaitEnd(begun.taskId));
      return undo.kind === 'undone' && begun.run < runLog.record.run ? { kind: 'absent' } : undo;
    });
  }

  async #begin(
    pair: UndoPair,
    { key, link, prepare }: { key: string; link: ChildLink; prepare: Prepare },
  ): Promise<TaskUndo> {
    const { tasks, runLog, tagNames, workflow } = this.#options;
    const { taskId } = link;
    if ((await tasks.history.read(taskId)) === undefined) return { kind: 'absent' };
    // A task can outlive the run that submitted it. It may then be cancelled before it begins.
    const status = await tasks.awaitEnd(taskId);
    const work = status.outcome === 'succeeded' ? undefined : await tasks.history.readFinalWork(taskId);
    // Only the task can complete its own undo, which it does when it resumes.
    if (work?.hasOpenUndo) return failedToStart(key, `Task ${taskId} has an undo that has failed or not run.`);
    if (work?.isInPlace === false) return { kind: 'absent' };
    const prepared = prepare();
    if (typeof prepared === 'string') return failedToStart(key, prepared);
    const { item } = prepared;
    const scope = buildUndoScope(pair, { taskId, status, item }, prepared.scope);
    if (scope === undefined) {
      const message = `Its condition is not met, but task ${taskId} was interrupted and may have had its effect.`;
      return work?.wasInterrupted ? failedToStart(key, message) : { kind: 'kept' };
    }
    const context = { name: pair.name, item, scope, tagNames };
    const undo = await tasks.run({
      key,
      sinceRun: runLog.record.run,
      mode: 'cleanup',
      isUsable: () => true,
      build: (use) =>
        buildTask(pair.step, { ...context, setsVersion: use === 'submit' && workflow.version !== undefined }),
    });
    return toTaskUndo({ key, taskId: undo.taskId }, undo.status);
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

function toTaskUndo(
  { key, taskId }: { key: string; taskId: TaskId },
  { outcome, error, attempts }: TaskStatus,
): TaskUndo {
  if (outcome === 'succeeded') return { kind: 'undone' };
  return { kind: 'failed', key, taskId, message: error?.message ?? outcome, started: attempts > 0 };
}
