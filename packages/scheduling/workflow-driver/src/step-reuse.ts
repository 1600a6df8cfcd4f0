import {
  digestValue,
  type Item,
  orUndefined,
  type Step,
  StepError,
  type StepName,
  type StepRuns,
  selectItems,
  taskKey,
  type WorkflowState,
} from '@reeve/workflows';
import type { RunLog, TaskFailure } from './run-log.ts';
import type { StepHistory, TaskLookup } from './step-history.ts';

interface StepReuseOptions {
  readonly state: WorkflowState;
  readonly runLog: RunLog;
  readonly runs: StepRuns;
  readonly history: StepHistory;
}

/** Looks up the tasks, failures and lists of a workflow's earlier attempts and runs that count in this one. */
export class StepReuse {
  readonly #options: StepReuseOptions;

  constructor(options: StepReuseOptions) {
    this.#options = options;
  }

  /**
   * Whether an earlier attempt or run has started the step. Also true if it needs no task for its outcome (a recorded
   * failure, an empty list), because later steps may then have started.
   */
  async hasStarted(name: StepName, step: Step): Promise<boolean> {
    const { runLog, state } = this.#options;
    if (runLog.hasFailure(name)) return true;
    if (step.each === undefined) return this.exists(name, undefined);
    const items = orUndefined(() => selectItems(step, state.scope));
    if (items === undefined) return false;
    const { record } = runLog;
    // Later items overtake one whose submit waits for the blob store or for room.
    const hasTask = ({ index }: Item) => record.listTasks(taskKey(name, index))[0]?.run === record.run;
    return items.length === 0 || items.some(hasTask) || this.exists(name, items[0]);
  }

  /**
   * Resolves the `each` list, and throws if it differs from the one that the step began with, for example because the
   * step that returns it was undone and ran again. Tasks are matched to items by index, so they would be mixed up.
   * @throws StepError
   */
  selectItems(name: StepName, step: Step): readonly Item[] {
    const { runLog, runs, state } = this.#options;
    const items = selectItems(step, state.scope);
    const [digest, known] = [digestValue(items), runs.links.findDigest(name)];
    if (known === undefined) runLog.add({ kind: 'list', step: name, run: runLog.record.run, digest });
    if ((known ?? digest) === digest) return items;
    const message = `The list of "each" has changed since the step began. To run all its items, retry with --from ${name}.`;
    throw new StepError({ code: 'value_invalid' }, message);
  }

  recallFailure(name: StepName, item?: Item): TaskFailure | undefined {
    const { runLog, runs } = this.#options;
    const failure = runLog.findFailure(taskKey(name, item?.index));
    if (failure?.taskId !== undefined) runs.count(name, runLog.record.run);
    return failure;
  }

  /** Whether the step or item has an outcome or a task that counts in this run. */
  async exists(name: StepName, item: Item | undefined): Promise<boolean> {
    const lookup = await this.lookUp(name, item);
    return lookup.keepsFailure || this.#options.history.exists(lookup);
  }

  /** A task that was undone is replaced, unless it has failed and the retry has kept that failure. */
  async lookUp(name: StepName, item: Item | undefined): Promise<TaskLookup & { readonly keepsFailure: boolean }> {
    const { runs, history } = this.#options;
    const key = taskKey(name, item?.index);
    const [since, sinceUndo] = [runs.links.since(key), runs.links.sinceUndo(key)];
    const link = runs.links.findTask(key);
    const isKept = runs.links.keepsFailures(name) && since < this.#options.runLog.record.run;
    const hasFailed = async () =>
      link !== undefined && (await history.read(link.taskId))?.status?.outcome !== 'succeeded';
    const keepsFailure = isKept && (since === sinceUndo || (await hasFailed()));
    return { key, sinceRun: keepsFailure ? since : sinceUndo, keepsFailure };
  }
}
