/* What the retry of a workflow does with signals: which of them it waits for again, and which it keeps. */

import type { RequestOptions } from '@reeve/client';
import {
  type AdoptionTarget,
  FamilyStore,
  type FamilyTask,
  findSendingRun,
  readFamilyOutlines,
  readFamilyTask,
  readJournal,
  SignalStore,
} from '@reeve/task-store';
import { type FamilyRecord, type JournalEntry, listOwnTasks, listStepReceivers, type TaskId } from '@reeve/tasks';
import type { HeldSignal, KeptStep, Workflow } from '@reeve/workflows';
import type { AwaitedSignal, KeptResult } from '../results/task-handle.ts';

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
  readonly inherited: ReadonlyMap<TaskId, readonly HeldSignal[]>;
}

/** Reads the signals of workflows for the inspection of a retry. */
export class RetrySignals {
  readonly #target: AdoptionTarget;
  readonly #request: RequestOptions;

  constructor(target: AdoptionTarget, request: RequestOptions) {
    this.#target = target;
    this.#request = request;
  }

  /** Lists the steps that lose a signal, and the signals that the nested workflows find when they resume. */
  async listAwaited(
    { parent, workflow, record, tasks }: RetriedWorkflow,
    outer: readonly HeldSignal[] | undefined,
  ): Promise<AwaitedSignals> {
    const { findOutdatedSignals } = await import('@reeve/workflows');
    const hasReceivers = listStepReceivers(workflow).length > 0;
    const [own, around, entries] = hasReceivers
      ? await Promise.all([this.#readHeld(parent), outer ?? this.#readAround(parent), this.#readEntries(parent)])
      : [[], [], []];
    const { lost, replaced, inherited } = findOutdatedSignals({
      workflow,
      record,
      entries,
      held: [...own, ...around],
      tasks,
    });
    const awaitedAgain: AwaitedSignal[] = [];
    for (const step of new Set([...lost.keys(), ...replaced.keys()])) {
      const inside = await this.#listInside((replaced.get(step) ?? []).flatMap((taskId) => tasks.get(taskId) ?? []));
      const signals = [...new Set([...(lost.get(step) ?? []), ...inside])];
      if (signals.length > 0) awaitedAgain.push({ taskId: parent.taskId, step, signals });
    }
    return { awaitedAgain, inherited };
  }

  /** An answer is for the wait of one run. */
  async #readHeld(task: FamilyTask): Promise<readonly HeldSignal[]> {
    const { client, layout } = this.#target;
    const pending = await new SignalStore(client, layout).readPending(task.taskId, this.#request);
    return pending.flatMap(({ record, czxid }) => {
      if (record?.submittedAt !== task.spec.submittedAt) return [];
      const { name, wait } = record;
      return { name, wait, sentIn: wait === undefined ? findSendingRun(task, { record, czxid }) : undefined };
    });
  }

  /** A nested workflow that is retried by its id takes no signal from the finished workflows around it. */
  async #readAround(task: FamilyTask): Promise<readonly HeldSignal[]> {
    const [held, seen] = [[] as HeldSignal[], new Set([task.taskId])];
    for (let next = task.spec.parent; next !== undefined && !seen.has(next); ) {
      seen.add(next);
      const [outer] = await readFamilyOutlines(this.#target, [next], this.#request);
      if (outer?.kind !== 'workflow') break;
      for (const { name, wait } of await this.#readHeld(outer))
        if (wait === undefined) held.push({ name, sentIn: undefined });
      next = outer.spec.parent;
    }
    return held;
  }

  async #readEntries({ taskId }: FamilyTask): Promise<readonly JournalEntry[]> {
    const { client, layout } = this.#target;
    return (await readJournal(client, { layout, taskId }, this.#request))?.entries ?? [];
  }

  /** Names the signals that tasks and their descendants have received or hold. */
  async #listInside(roots: readonly FamilyTask[]): Promise<readonly string[]> {
    const names: string[] = [];
    for await (const task of this.#walk(roots)) {
      const [entries, held] = await Promise.all([this.#readEntries(task), this.#readHeld(task)]);
      names.push(...entries.flatMap(({ signal }) => signal?.name ?? []), ...held.map(({ name }) => name));
    }
    return names;
  }

  /** Names each step that stands, the succeeded items of the others, and the first signal that the tasks of each have received. */
  async listKept(retried: RetriedWorkflow, steps: readonly KeptStep[]): Promise<readonly KeptResult[]> {
    const { parent } = retried;
    const kept: KeptResult[] = [];
    for (const { name, kind, after, stands, tasks } of steps) {
      const succeeded = tasks.filter(({ taskId }) => retried.tasks.get(taskId)?.status?.outcome === 'succeeded');
      for (const key of stands ? [name] : succeeded.map((link) => link.key))
        kept.push({ taskId: parent.taskId, kind, name: key, after });
      const signal = await this.#findReceived(tasks.flatMap(({ taskId }) => retried.tasks.get(taskId) ?? []));
      if (signal !== undefined) kept.push({ ...signal, kind: 'signal', after });
    }
    return kept;
  }

  /** Searches tasks and their descendants for a wait that has received a signal. */
  async #findReceived(roots: readonly FamilyTask[]): Promise<Pick<KeptResult, 'taskId' | 'name'> | undefined> {
    const { toStepName } = await import('@reeve/workflows');
    for await (const task of this.#walk(roots)) {
      const entry = (await this.#readEntries(task)).find(({ signal }) => signal !== undefined);
      if (entry !== undefined)
        return { taskId: task.taskId, name: task.kind === 'workflow' ? toStepName(entry) : entry.name };
    }
    return undefined;
  }

  /** Yields the workflows and durable tasks among some tasks and their descendants. */
  async *#walk(roots: readonly FamilyTask[]): AsyncGenerator<FamilyTask> {
    const [target, request] = [this.#target, this.#request];
    // Deleting and resubmitting ids can form a cycle.
    const seen = new Map(roots.map((task) => [task.taskId, task]));
    for (const [taskId, { kind }] of seen) {
      // An outline lacks the definition of a large workflow.
      const task = kind === 'plain' ? undefined : await readFamilyTask(target, taskId, request);
      if (task === undefined) continue;
      yield task;
      const { record } = await new FamilyStore(target).read(task, request);
      for (const child of await readFamilyOutlines(target, listOwnTasks(record.entries), request))
        seen.set(child.taskId, child);
    }
  }
}

/** Explains the signals that the retry of a task waits for again. */
export function describeAwaited(root: TaskId, awaited: readonly AwaitedSignal[]): string {
  const names = awaited.slice(0, NAMED_MAX).map(({ taskId, step, signals }) => {
    const place = taskId === root ? '' : ` of task ${taskId}`;
    return `${signals.map((name) => JSON.stringify(name)).join(' or ')} in step ${JSON.stringify(step)}${place}`;
  });
  const list = `${names.join(', ')}${awaited.length > NAMED_MAX ? ' and more' : ''}`;
  return `This retry discards earlier signals, which may concern the result of a step that runs again, and waits again for ${list}. If an earlier signal still holds, as one that reports a payment may, send it again with "reeve tasks signal", with a new id or none.`;
}
