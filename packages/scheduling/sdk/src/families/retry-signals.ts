/* What a retry does with the signals of a task that it resumes, and the warning about signals. */

import type { RequestOptions } from '@reeve/client';
import {
  type FamilyTarget,
  type FamilyTask,
  findSendingRun,
  readFamilyOutlines,
  readJournal,
  SignalStore,
} from '@reeve/task-store';
import { type FamilyRecord, type JournalEntry, listStepReceivers, type TaskId } from '@reeve/tasks';
import type { HeldSignal, Workflow } from '@reeve/workflows';
import type { AwaitedSignal } from '../results/task-handle.ts';

const NAMED_MAX = 10;

/** A finished workflow, as its retry finds it. */
export interface RetriedWorkflow {
  readonly parent: FamilyTask;
  readonly workflow: Workflow;
  readonly record: FamilyRecord;
  readonly tasks: ReadonlyMap<TaskId, FamilyTask>;
}

interface AwaitedSignals {
  readonly awaitedAgain: readonly AwaitedSignal[];
  /** The tasks that no new one is certain to replace. */
  readonly remaining: ReadonlySet<TaskId>;
  readonly inherited: ReadonlyMap<TaskId, readonly HeldSignal[]>;
}

/** Reads the signals of tasks for the inspection of a retry. */
export class RetrySignals {
  readonly #target: FamilyTarget;
  readonly #request: RequestOptions;

  constructor(target: FamilyTarget, request: RequestOptions) {
    this.#target = target;
    this.#request = request;
  }

  /** Lists the steps of a workflow that lose a signal or reopen, and the signals that the nested workflows find when they resume. */
  async listAwaited(
    { parent, workflow, record, tasks }: RetriedWorkflow,
    outer: readonly HeldSignal[] | undefined,
  ): Promise<AwaitedSignals> {
    const { findOutdatedSignals } = await import('@reeve/workflows');
    const hasReceivers = listStepReceivers(workflow).length > 0;
    const [own, around, entries] = hasReceivers
      ? await Promise.all([this.readHeld(parent), outer ?? this.#readAround(parent), this.readEntries(parent)])
      : [[], [], []];
    const { lost, reopened, remaining, inherited } = findOutdatedSignals({
      workflow,
      record,
      entries,
      held: [...own, ...around],
      tasks,
    });
    const { taskId } = parent;
    const awaitedAgain = [
      ...[...lost].map(([step, signals]) => ({ taskId, step, signals })),
      ...[...reopened].map(([step, wait]) => ({ ...toReopenedWait(taskId, wait), step })),
    ];
    return { awaitedAgain, remaining, inherited };
  }

  /** An answer is for the wait of one run. */
  async readHeld(task: FamilyTask): Promise<readonly HeldSignal[]> {
    const { client, layout } = this.#target;
    const pending = await new SignalStore(client, layout).readPending(task.taskId, this.#request);
    return pending.flatMap(({ record }) => {
      if (record?.submittedAt !== task.spec.submittedAt) return [];
      const { name, wait } = record;
      return { name, wait, sentIn: wait === undefined ? findSendingRun(record) : undefined };
    });
  }

  /** A nested workflow that is retried by its id takes no signal from the finished workflows around it. */
  async #readAround(task: FamilyTask): Promise<readonly HeldSignal[]> {
    const [held, seen] = [[] as HeldSignal[], new Set([task.taskId])];
    for (let next = task.spec.parent; next !== undefined && !seen.has(next);) {
      seen.add(next);
      const [outer] = await readFamilyOutlines(this.#target, [next], this.#request);
      if (outer?.kind !== 'workflow') break;
      for (const { name, wait } of await this.readHeld(outer))
        if (wait === undefined) held.push({ name, sentIn: undefined });
      next = outer.spec.parent;
    }
    return held;
  }

  async readEntries({ taskId }: FamilyTask): Promise<readonly JournalEntry[]> {
    const { client, layout } = this.#target;
    return (await readJournal(client, { layout, taskId }, this.#request))?.entries ?? [];
  }
}

export function toReopenedWait(taskId: TaskId, { name, signals = [name] }: JournalEntry): AwaitedSignal {
  return { taskId, step: name, signals, kind: 'reopened' };
}

/** Explains the signals that the retry of a task puts at risk. */
export function describeAwaited(root: TaskId, awaited: readonly AwaitedSignal[]): string {
  const [lost, uncertain, reopened] = [undefined, 'uncertain', 'reopened'].map((kind) => {
    const some = awaited.filter((one) => one.kind === kind);
    const names = some.slice(0, NAMED_MAX).map(({ taskId, step, signals }) => {
      const place = taskId === root ? '' : ` of task ${taskId}`;
      const quoted = signals.slice(0, NAMED_MAX).map((name) => JSON.stringify(name));
      return `${quoted.join(' or ')} in step ${JSON.stringify(step.slice(0, 200))}${place}`;
    });
    return `${names.join(', ')}${some.length > NAMED_MAX ? ' and more' : ''}`;
  });
  return [
    lost &&
      `This retry discards earlier signals, which may concern the result of a step that runs again, and waits again for ${lost}.`,
    uncertain &&
      `These signals may be kept or awaited again, because a step in front of their task runs again and may change its payload: ${uncertain}. A signal that is kept may have approved the old result.`,
    (lost || uncertain) &&
      `If a task waits for an earlier signal that still holds, as one that reports a payment may, send it again with "reeve tasks signal", with a new id or none. A new child has a new task id, which "reeve tasks list --parent ${root}" shows.`,
    reopened &&
      `Earlier links and buttons will answer the waits that open again, although a step in front of them runs again and may get another result: ${reopened}.`,
  ]
    .filter(Boolean)
    .join(' ');
}
