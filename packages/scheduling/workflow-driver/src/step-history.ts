import type { LeftWork, StepTask } from '@reeve/sdk-core/children/child-tasks';
import { type ChildLink, readSubmitRun, type TaskId } from '@reeve/tasks';
import type { RetryingRequester } from './retrying-requester.ts';
import type { RunLog } from './run-log.ts';

/** Identifies the task of a step or item across the runs of a workflow. */
export interface TaskLookup {
  readonly key: string;
  /** The earliest run whose task may be reused or resumed. */
  readonly sinceRun: number;
}

export interface EarlierTask {
  readonly link: ChildLink;
  readonly task: StepTask;
}

/** Reads the step tasks that a workflow's record links to. */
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

  readWork(taskId: TaskId): Promise<LeftWork> {
    return this.#requester.request({ do: 'read_work', taskId });
  }

  /** Waits for the children that plain parents have left running in the task, whose work would outlast an undo. */
  async readFinalWork(taskId: TaskId): Promise<LeftWork> {
    for (;;) {
      const work = await this.#requester.request<LeftWork>({ do: 'read_work', taskId, isForUndo: true });
      if (work.straggler === undefined) return work;
      await this.#requester.request({ do: 'finished', taskId: work.straggler, how: 'found' });
    }
  }

  /** Whether a step of this workflow has submitted the task. */
  isOwn(taskId: TaskId): boolean {
    return this.#runLog.record.listLinksTo(taskId).some(({ joined }) => !joined);
  }

  /** Whether this run has already started the task, or can reuse that of an earlier run. */
  async exists({ key, sinceRun }: TaskLookup): Promise<boolean> {
    const { record } = this.#runLog;
    const [link] = record.listTasks(key, sinceRun);
    if (link === undefined || link.run === record.run || link.succeeded) return link !== undefined;
    const task = await this.read(link.taskId);
    return task !== undefined && !task.needsRepair && (task.status?.outcome ?? 'succeeded') === 'succeeded';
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
      if (other?.run !== record.run) continue;
      const { taskId, taskRun = 0 } = other;
      if (taskId === link.taskId) return { ...this.toNextLink({ link, task }), taskRun };
      if ((await this.read(taskId))?.keyHash === task.keyHash)
        return { kind: 'child', key: link.key, taskId, run: record.run, taskRun, joined: true };
    }
    return undefined;
  }

  /** Returns the link that stands for the retry of a task in this run. */
  toNextLink({ link, task }: EarlierTask): ChildLink {
    const { succeeded: _, ...rest } = link;
    return { ...rest, run: this.#runLog.record.run, submittedIn: readSubmitRun(link), taskRun: task.run + 1 };
  }
}
