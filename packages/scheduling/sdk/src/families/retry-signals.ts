/* What the retry of a workflow does with signals: which of them it waits for again, and which it keeps. */

import type { RequestOptions } from '@reeve/client';
import {
  type AdoptionTarget,
  type Family,
  FamilyStore,
  type FamilyTask,
  readFamilyOutlines,
  readFamilyTask,
  readJournal,
  SignalStore,
} from '@reeve/task-store';
import { listOwnTasks, listSignalReceivers, type TaskId } from '@reeve/tasks';
import type { KeptStep, StepState, Workflow } from '@reeve/workflows';
import type { AwaitedSignal, KeptResult } from '../results/task-handle.ts';

const NAMED_MAX = 10;

/** A finished workflow, as its retry finds it. */
export interface RetriedWorkflow {
  readonly parent: FamilyTask;
  readonly family: Family;
  readonly workflow: Workflow;
  readonly states: ReadonlyMap<string, StepState>;
  readonly tasks: ReadonlyMap<TaskId, FamilyTask>;
}

/** Reads the signals of workflows for the inspection of a retry. */
export class RetrySignals {
  readonly #target: AdoptionTarget;
  readonly #request: RequestOptions;

  constructor(target: AdoptionTarget, request: RequestOptions) {
    this.#target = target;
    this.#request = request;
  }

  /** Lists the steps that wait again after an undo, if they had an outcome or a pending signal. */
  async listAwaited({ parent, family, workflow, states }: RetriedWorkflow): Promise<readonly AwaitedSignal[]> {
    const { record } = family;
    const receivers = listSignalReceivers({ ...parent.spec.work, payload: { workflow } });
    const isUndone = (step: string) =>
      Object.entries(workflow.steps).some(([name, { undoes }]) => undoes === step && states.get(name)?.tasks.length);
    const reopened = receivers.filter(({ step, isNested }) => {
      const state = states.get(step);
      // A nested workflow that was undone starts from its beginning.
      return state?.end === undefined && (isNested ? isUndone(step) : state?.waitsAgain);
    });
    if (reopened.length === 0) return [];
    const { client, layout } = this.#target;
    const [pending = []] = await new SignalStore(client, layout).listPending([parent.taskId], this.#request);
    const hasEnded = (step: string) =>
      record.list('end', step).some(({ state }) => state === 'succeeded' || state === 'failed');
    return reopened
      .filter(({ step, signals }) => hasEnded(step) || signals.some((name) => pending.includes(name)))
      .map(({ step, signals }) => ({ taskId: parent.taskId, step, signals }));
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
    const [target, request] = [this.#target, this.#request];
    // Deleting and resubmitting ids can form a cycle.
    const seen = new Map(roots.map((task) => [task.taskId, task]));
    for (const [taskId, { kind }] of seen) {
      // An outline lacks the definition of a large workflow.
      const task = kind === 'plain' ? undefined : await readFamilyTask(target, taskId, request);
      if (task === undefined) continue;
      const journal = await readJournal(target.client, { layout: target.layout, taskId }, request);
      const entry = journal?.entries.find(({ signal }) => signal !== undefined);
      if (entry !== undefined) {
        const { toStepName } = await import('@reeve/workflows');
        return { taskId, name: kind === 'workflow' ? toStepName(entry) : entry.name };
      }
      const { record } = await new FamilyStore(target).read(task, request);
      for (const child of await readFamilyOutlines(target, listOwnTasks(record.entries), request))
        seen.set(child.taskId, child);
    }
    return undefined;
  }
}

/** Explains the signals that the retry of a task waits for again. */
export function describeAwaited(root: TaskId, awaited: readonly AwaitedSignal[]): string {
  const names = awaited.slice(0, NAMED_MAX).map(({ taskId, step, signals }) => {
    const place = taskId === root ? '' : ` of task ${taskId}`;
    return `${signals.map((name) => JSON.stringify(name)).join(' or ')} in step ${JSON.stringify(step)}${place}`;
  });
  const list = `${names.join(', ')}${awaited.length > NAMED_MAX ? ' and more' : ''}`;
  return `A step runs again, so this retry discards earlier signals and waits again for ${list}. If an earlier signal still holds, as one that reports a payment may, send it again with "reeve tasks signal".`;
}
