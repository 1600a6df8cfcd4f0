import {
  ANY_RUN,
  type AnyStep,
  digestValue,
  type Item,
  isCleanupStep,
  type Step,
  StepError,
  type StepName,
  type StepRuns,
  selectItems,
  taskKey,
  type Workflow,
  type WorkflowState,
} from '@reeve/workflows';
import type { RunLog, TaskFailure } from './run-log.ts';
import type { StepHistory, TaskLookup } from './step-history.ts';
import type { UndoSteps } from './undo-steps.ts';

interface StepReuseOptions {
  readonly workflow: Workflow;
  readonly state: WorkflowState;
  readonly runLog: RunLog;
  readonly runs: StepRuns;
  readonly history: StepHistory;
  readonly undos: UndoSteps;
}

/** Decides which tasks, failures and lists of a workflow's earlier attempts and runs count in this one. */
export class StepReuse {
  readonly #workflow: Workflow;
  readonly #state: WorkflowState;
  readonly #runLog: RunLog;
  readonly #runs: StepRuns;
  readonly #history: StepHistory;
  readonly #undos: UndoSteps;
  /** By step: the latest earlier run that tolerated its failures. This run does not retry those tasks. */
  readonly #toleratedIn = new Map<StepName, number>();
  /** The failed steps whose fallback succeeded in an earlier run. They do not run again. */
  readonly #replaced = new Set<StepName>();

  constructor({ workflow, state, runLog, runs, history, undos }: StepReuseOptions) {
    this.#workflow = workflow;
    this.#state = state;
    this.#runLog = runLog;
    this.#runs = runs;
    this.#history = history;
    this.#undos = undos;
  }

  /** Whether an earlier run continued past the step's failures. Call `recallTolerance` first. */
  wasTolerated(name: StepName): boolean {
    return this.#toleratedIn.has(name);
  }

  /**
   * Whether an earlier attempt or run has started the step. Also true if it needs no task for its outcome (a recorded
   * failure, an empty list), because later steps may then have started.
   */
  async hasStarted(name: StepName, step: Step): Promise<boolean> {
    if (this.#runLog.hasFailure(name)) return true;
    await this.recallTolerance(name, step);
    if (step.each === undefined) return this.exists(name, undefined);
    const items = orUndefined(() => selectItems(step, this.#state.scope));
    if (items === undefined) return false;
    const { record } = this.#runLog;
    // Later items overtake one whose submit waits for the blob store or for room.
    const hasTask = ({ index }: Item) => record.listTasks(taskKey(name, index))[0]?.run === record.run;
    return items.length === 0 || items.some(hasTask) || this.exists(name, items[0]);
  }

  async recallTolerance(name: StepName, step: AnyStep): Promise<void> {
    const { record } = this.#runLog;
    if (record.hasEarlierRuns && (await this.#isReplaced(name))) {
      this.#replaced.add(name);
      this.#toleratedIn.set(name, record.run - 1);
      return;
    }
    const run = this.#runs.findToleratingRun(name);
    if (run === undefined) return;
    const isErased = () => this.#history.isErased(name, this.#runs.since(name));
    if (this.#state.rules.mayFail(name) || (step.failuresMax && !(await isErased()))) this.#toleratedIn.set(name, run);
  }

  /**
   * Records that the run continued past the step's failures, so that a retry keeps them. Running the failed tasks again
   * would repeat every later step.
   */
  tolerate(step: StepName): void {
    const { record } = this.#runLog;
    if (record.list('tolerated', step).at(-1)?.run !== record.run)
      void this.#runLog.save({ kind: 'tolerated', step, run: record.run });
  }

  /**
   * Resolves the `each` list, and throws if it differs from the one that the step began with, for example because the
   * step that returns it was undone and ran again. Tasks are matched to items by index, so they would be mixed up.
   * @throws StepError
   */
  selectItems(name: StepName, step: Step): readonly Item[] {
    const items = selectItems(step, this.#state.scope);
    const { record } = this.#runLog;
    const digest = digestValue(items);
    const known = this.#replaced.has(name)
      ? record
          .list('list', name)
          .flatMap((list) => list.digest ?? [])
          .slice(-1)
      : this.#undos.listDigests(name);
    const size = step.fallbackFor !== undefined && { count: items.length };
    if (known.length === 0) this.#runLog.add({ kind: 'list', step: name, run: record.run, digest, ...size });
    if (known.every((one) => one === digest)) return items;
    const message = `The list of "each" has changed since the step began. To run all its items, retry with --from ${name}.`;
    throw new StepError({ code: 'value_invalid' }, message);
  }

  recallFailure(name: StepName, item?: Item): TaskFailure | undefined {
    const failure = this.#runLog.findFailure(taskKey(name, item?.index));
    if (failure?.taskId !== undefined) this.#runs.count(name, this.#runLog.record.run);
    return failure;
  }

  /** Whether the step or item has an outcome or a task that counts in this run. */
  async exists(name: StepName, item: Item | undefined): Promise<boolean> {
    const lookup = await this.#lookup(name, item);
    return this.findToleratingRun(name, lookup) !== undefined || this.#history.exists(lookup);
  }

  /**
   * Returns the earlier run that tolerated the failure of this step or item. Returns undefined if the task has been
   * undone or has run again since, because it must then be retried.
   */
  findToleratingRun(name: StepName, { key, sinceRun }: TaskLookup): number | undefined {
    const run = this.#toleratedIn.get(name) ?? ANY_RUN;
    const [link] = this.#runLog.record.listTasks(key, sinceRun);
    return run > ANY_RUN && run >= Math.max(sinceRun, link?.run ?? ANY_RUN) ? run : undefined;
  }

  /**
   * Looks up the task of a step that has an undo step. An incomplete undo halts the run, but a clean-up step starts
   * even after a halt, so it is refused here: its half-reversed work can be neither reused nor repeated.
   * @throws StepError
   */
  prepareRedo(name: StepName, item: Item | undefined): Promise<TaskLookup> {
    const failure = this.#undos.findIncomplete(name);
    if (failure === undefined || !isCleanupStep(this.#workflow.steps[name] as AnyStep)) return this.#lookup(name, item);
    throw new StepError({ code: 'value_invalid' }, failure.message);
  }

  toLookup(name: StepName, item: Item | undefined): TaskLookup {
    return { key: taskKey(name, item?.index), sinceRun: this.#runs.since(name) };
  }

  /**
   * Whether a fallback has done this step's work in an earlier run. The record misses the success of a fallback that
   * was retried by its id or finished after its run, so this also reads the fallback's tasks.
   */
  async #isReplaced(name: StepName): Promise<boolean> {
    if (this.#runs.isReplaced(name)) return true;
    const { record } = this.#runLog;
    // An earlier attempt of this run has decided to run the step.
    if (record.listTasks(name)[0]?.run === record.run || this.#runLog.hasFailure(name)) return false;
    for (const fallback of this.#runs.listReplacements(name))
      if (await this.#undos.isInPlace(fallback.name, fallback.sinceRun)) return true;
    return false;
  }

  /** Builds a lookup that excludes undone tasks, unless a fallback has replaced the step, which then stays failed. */
  async #lookup(name: StepName, item: Item | undefined): Promise<TaskLookup> {
    const lookup = this.toLookup(name, item);
    if (this.#replaced.has(name)) return lookup;
    const { sinceRun = lookup.sinceRun } = (await this.#undos.recall(name, item)) ?? {};
    return { ...lookup, sinceRun: Math.max(sinceRun, lookup.sinceRun) };
  }
}

/** Returns undefined if `compute` throws a `StepError`. */
export function orUndefined<T>(compute: () => T): T | undefined {
  try {
    return compute();
  } catch (error) {
    if (error instanceof StepError) return undefined;
    throw error;
  }
}
