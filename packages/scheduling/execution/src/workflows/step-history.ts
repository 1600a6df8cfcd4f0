import type { StepTask } from '@reeve/sdk/child-tasks';
import { type ChildLink, readSubmitRun, type TaskId } from '@reeve/tasks';
import { type PastTask, readKeyStep, type StepName } from '@reeve/workflows';
import type { RetryingRequester } from './retrying-requester.ts';
import type { RunLog } from './run-log.ts';

/** Identifies the task of a step or item across the runs of a workflow. */
export interface TaskLookup {
  readonly key: string;
  /** The earliest run whose task may be reused. Tasks of older runs saw other upstream results. */
  readonly sinceRun: number;
}

export interface EarlierTask {
  readonly link: ChildLink;
  readonly task: StepTask;
}

/**
 * Reads the step tasks that a workflow's record links to, and records it when an operator has retried one by its id.
 */
export class StepHistory {
  readonly #runLog: RunLog;
  readonly #requester: RetryingRequester;

  constructor(runLog: RunLog, requester: RetryingRequester) {
    this.#runLog = runLog;
    this.#requester = requester;
  }

  /** Returns undefined for a deleted task. */
  read(taskId: TaskId): Promise<StepTask | undefined> {
    return this.#requester.request({ do: 'read_step', taskId });
  }

  /** Whether a finished task has an undo that failed or never ran, at any depth. */
  async hasOpenUndo(taskId: TaskId, options: { readonly isAtEnd?: true } = {}): Promise<boolean> {
    return (await this.#requester.request({ do: 'has_open_undo', taskId, ...options })) === true;
  }

  /** False only if the records prove that a finished task has left nothing in place. */
  async mayHaveEffect(taskId: TaskId): Promise<boolean> {
    return (await this.#requester.request({ do: 'may_have_effect', taskId })) !== false;
  }

  /** False only if the records prove that resuming a finished task repeats no work, at any depth. */
  async wasInterrupted(taskId: TaskId): Promise<boolean> {
    return (await this.#requester.request({ do: 'was_interrupted', taskId })) !== false;
  }

  /** Whether a step of this workflow has submitted the task. */
  isOwn(taskId: TaskId): boolean {
    return this.#runLog.record.listLinksTo(taskId).some(({ joined }) => !joined);
  }

  /** Returns the latest task. If that has not succeeded, an older one that an operator has retried takes its place. */
  async findEarlier({ key, sinceRun }: TaskLookup): Promise<EarlierTask | undefined> {
    const [newest, ...older] = this.#runLog.record.listTasks(key, sinceRun);
    const latest = newest && (await this.#refresh(newest));
    const { outcome = 'succeeded' } = latest?.task.status ?? {};
    if (latest === undefined || outcome === 'succeeded' || latest.link.retried) return latest;
    for (const link of older) {
      const other = await this.#refresh(link);
      if (other?.link.retried && other.link !== link) return other;
    }
    return latest;
  }

  /** Whether this run has already started the task, or can reuse that of an earlier run. */
  async exists(lookup: TaskLookup): Promise<boolean> {
    const { record } = this.#runLog;
    const [link] = record.listTasks(lookup.key, lookup.sinceRun);
    if (link === undefined || link.run === record.run || link.succeeded) return link !== undefined;
    const earlier = await this.findEarlier(lookup);
    const { outcome = 'succeeded' } = earlier?.task.status ?? {};
    return earlier !== undefined && (outcome === 'succeeded' || earlier.link.run === record.run);
  }

  /** Whether a step has had tasks, and all are deleted. A stored run may have started the step over in this way. */
  async isErased(name: StepName, sinceRun: number): Promise<boolean> {
    const { record } = this.#runLog;
    const links = [...record.keys].flatMap((key) => (readKeyStep(key) === name ? record.listTasks(key, sinceRun) : []));
    for (const { taskId } of links) if ((await this.read(taskId)) !== undefined) return false;
    return links.length > 0;
  }

  /** Lists the tasks that the runs up to `untilRun` have submitted for a step or item, newest first. */
  async listPast({ key, sinceRun }: TaskLookup, untilRun: number): Promise<readonly PastTask[]> {
    const past: PastTask[] = [];
    for (const known of this.#runLog.record.listTasks(key, sinceRun)) {
      const found = known.joined || readSubmitRun(known) > untilRun ? undefined : await this.#refresh(known);
      if (found === undefined) continue;
      const { link, task } = found;
      const [taskId, submittedIn] = [link.taskId, readSubmitRun(link)];
      // The status is stale if the workflow has requested a retry of the task that the primary has not applied yet.
      const status = task.run < (link.taskRun ?? 0) ? undefined : task.status;
      past.push({
        taskId,
        submittedIn,
        run: link.run,
        status,
        wasRetried: task.run > 0,
        wasHarmless: task.wasHarmless,
      });
    }
    return past.sort((a, b) => b.run - a.run);
  }

  /**
   * Steps with the same deduplication key share one task. If another of them has already retried or replaced that task
   * in this run, returns a link to the retry or the replacement, so that the work runs once.
   */
  async findSharedRetry({ link, task }: EarlierTask): Promise<ChildLink | undefined> {
    const { record } = this.#runLog;
    const others = new Set(record.listLinksTo(link.taskId).flatMap(({ key }) => (key === link.key ? [] : key)));
    for (const key of others) {
      const [other] = record.listTasks(key);
      if (other?.run !== record.run || other.retried) continue;
      if (other.taskId === link.taskId) return { ...this.toNextLink(link), taskRun: other.taskRun ?? 0 };
      if ((await this.read(other.taskId))?.keyHash === task.keyHash)
        return {
          kind: 'child',
          key: link.key,
          taskId: other.taskId,
          run: record.run,
          taskRun: other.taskRun ?? 0,
          joined: true,
        };
    }
    return undefined;
  }

  /** Returns the link that stands for the retry of a task in this run. */
  toNextLink(link: ChildLink): ChildLink {
    const { retried: _, succeeded: __, taskRun = 0, ...rest } = link;
    return { ...rest, run: this.#runLog.record.run, submittedIn: readSubmitRun(link), taskRun: taskRun + 1 };
  }

  /**
   * Reads a linked task. If an operator has retried it by its id, records a new link in the current run, so that the
   * steps after it run again.
   */
  async #refresh(link: ChildLink): Promise<EarlierTask | undefined> {
    const task = await this.read(link.taskId);
    if (task === undefined) return undefined;
    const { record } = this.#runLog;
    const { taskRun = 0 } = link;
    // An earlier run requested a retry of the task, but ended before the primary applied it. Use the task's real run.
    if (task.run < taskRun && link.run < record.run) return { link: { ...link, taskRun: task.run }, task };
    if (task.run <= taskRun) return { link, task };
    const isShared = record
      .listLinksTo(link.taskId)
      .some((one) => one.taskRun === task.run && one.run === record.run && !one.retried);
    if (isShared) return { link, task };
    const retried: ChildLink = { ...this.toNextLink(link), taskRun: task.run, retried: true };
    await this.#runLog.save(retried);
    return { link: retried, task };
  }
}
