/** The `undo` option of a submit. The child gets a journal entry, so that the rules for steps with an `undo` apply to it. */

import type { ChildSubmitter, SubmittedHandler } from '@reeve/attempts/handler/child-submitter';
import { misuse } from '@reeve/attempts/journal/misuse-error';
import type { LeftWork, StepTask } from '@reeve/sdk-core/children/child-tasks';
import type { DurableChildOptions, StepOptions } from '@reeve/sdk-core/handlers';
import { quoteValue } from '@reeve/sdk-core/in-handler';
import { childId } from '@reeve/task-store/child-id';
import type { JournalEntry, TaskId, TaskStatus } from '@reeve/tasks';
import { REWIND_ENTRY, toUndoName } from '@reeve/tasks/journal';
import type { DurablePass } from '../engine/durable-pass.ts';
import type { DurableSteps, Undo } from '../steps/durable-steps.ts';

const SHARED = 'Another task may rely on that child, and a retry could not submit a new one.';
const PARTIAL = 'A failure would leave the parts in place that have succeeded. Submit a child for each part instead.';
const CONFLICTS = { id: SHARED, unique: SHARED, debounce: SHARED, shards: PARTIAL, eachHost: PARTIAL } as const;

/** A pass through the handler of a parent. */
export interface ParentPass {
  readonly pass: DurablePass;
  readonly steps: DurableSteps;
  readonly submitter: ChildSubmitter;
  readonly taskId: TaskId;
  /** The run from which the ids of children derive. */
  readonly run: number;
  /** The key of the task, if this worker encrypts its journal. */
  readonly encryptionKeyId?: string | undefined;
}

/** Returns the id that a child with this key has, or will have. */
export async function findChildId({ pass, submitter, taskId, run }: ParentPass, key: string): Promise<TaskId> {
  const rewoundRun = pass.entries.find(REWIND_ENTRY) && (await submitter.call({ do: 'find_rewound_run', key }));
  return childId({ taskId, run: (rewoundRun as number | undefined) ?? run }, { key });
}

/** Returns the `undo` of a submit with the policy that it shares with its child. @throws MisuseError */
export function toUndoOptions(handler: SubmittedHandler, options: DurableChildOptions): StepOptions {
  const { undo, childKey, retries, backoffMs, backoffMaxMs, timeoutMs } = options;
  const subject = `The "undo" of child ${quoteValue(childKey)}`;
  if (typeof undo !== 'function')
    throw misuse('step_invalid', `${subject} must be a function, as in { undo: (booking) => cancel(booking) }.`);
  const merged: Partial<DurableChildOptions> = {
    ...(typeof handler === 'string' ? {} : handler?.defaults),
    ...options,
  };
  for (const [name, reason] of Object.entries(CONFLICTS)) {
    if (!merged[name as keyof typeof CONFLICTS]) continue;
    throw misuse('step_invalid', `${subject} cannot be combined with "${name}". ${reason}`);
  }
  const { backoff = backoffMs, backoffMax = backoffMaxMs, timeout = timeoutMs } = options;
  return { undo, retries, backoff, backoffMax, timeout };
}

interface ChildUndo {
  readonly entry: JournalEntry;
  readonly taskId: TaskId;
  readonly undo: Undo;
}

/** Waits until the child has finished, and undoes it if it has left work in place. Resolves to the record of the undo. */
export async function undoChild(parent: ParentPass, { entry, taskId, undo }: ChildUndo): Promise<JournalEntry> {
  const { submitter, steps, pass } = parent;
  const { suspender, entries, over } = pass;
  const recorded = entries.find(toUndoName(entry.name));
  if (recorded !== undefined && recorded.state !== 'pending') return recorded;
  const child = await suspender.work(
    () => submitter.call({ do: 'read_step', taskId }) as Promise<StepTask | undefined>,
  );
  const awaitEnd = (id: TaskId, how: 'submitted' | 'found') =>
    suspender.wait(
      { taskId: id },
      submitter.callUntilAborted({ do: 'finished', taskId: id, how }) as Promise<TaskStatus>,
    );
  const status = child && (child.status ?? (await awaitEnd(taskId, 'submitted')));
  if (over.aborted) return new Promise(() => {});
  const run = () => steps.undo(entry, undo, { result: status?.result, stepKey: taskId });
  if (status?.outcome === 'succeeded' || recorded !== undefined) return run();
  // Without a task, the submit has failed, or the child has been deleted.
  if (status === undefined) return entry.state === 'succeeded' ? run() : recordNoUndo(pass, entry);
  const readWork = () =>
    suspender.work(() => submitter.call({ do: 'read_work', taskId, isForUndo: true }) as Promise<LeftWork>);
  let work = await readWork();
  // The work of a child that a plain parent has left running would outlast the undo.
  for (; work.straggler !== undefined; work = await readWork()) {
    await awaitEnd(work.straggler, 'found');
    if (over.aborted) return new Promise(() => {});
  }
  if (work.hasOpenUndo || status.error?.undoFailed === true)
    return recordNoUndo(pass, entry, `task ${taskId} has an undo that has failed or not run`);
  return work.isInPlace ? run() : recordNoUndo(pass, entry);
}

/** Records that an undo is not needed, or the `problem` for which it cannot run. It has not begun, so it has no `undoes`. */
export function recordNoUndo(pass: DurablePass, { name }: JournalEntry, problem?: string): Promise<JournalEntry> {
  const { suspender, entries, journal } = pass;
  const now = journal.now();
  const end =
    problem === undefined
      ? ({ state: 'succeeded', value: 'not needed' } as const)
      : ({ state: 'failed', error: { code: 'step_failed', message: problem } } as const);
  const begun = entries.find(toUndoName(name));
  return suspender.work(() =>
    entries.note({ name: toUndoName(name), startedAt: now, ...begun, ...end, finishedAt: now }),
  );
}
