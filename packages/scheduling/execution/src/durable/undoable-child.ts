/** The `undo` option of a submit. The child gets a journal entry, so that the rules for steps with an `undo` apply to it. */
import { childId } from '@reeve/sdk/child-id';
import type { StepTask } from '@reeve/sdk/child-tasks';
import type { DurableChildOptions, StepOptions } from '@reeve/sdk/handlers';
import { quoteValue } from '@reeve/sdk/in-handler';
import type { JournalEntry, TaskId, TaskStatus } from '@reeve/tasks';
import {
  type ChildRecord,
  mayHaveHadEffect,
  REWIND_ENTRY,
  toChildEntryName,
  toRunKey,
  toUndoName,
} from '@reeve/tasks/journal';
import type { ChildSubmitter, SubmittedHandler } from '../handler/child-submitter.ts';
import type { Call } from './call.ts';
import { misuse } from './misuse-error.ts';
import type { Replay } from './replay.ts';

const SHARED = 'Another task may rely on that child, and a retry could not submit a new one.';
const PARTIAL = 'A failure would leave the parts in place that have succeeded. Submit a child for each part instead.';
const OPEN_UNDO = 'has an undo that has failed or not run';
const CONFLICTS = { id: SHARED, unique: SHARED, debounce: SHARED, shards: PARTIAL, eachHost: PARTIAL } as const;

/** A pass through the handler of a parent. */
export interface ParentPass {
  readonly replay: Replay;
  readonly submitter: ChildSubmitter;
  readonly taskId: TaskId;
  /** The run from which the ids of children derive. */
  readonly run: number;
}

/** Returns the id that a child with this key has, or will have. */
export async function findChildId({ replay, submitter, taskId, run }: ParentPass, key: string): Promise<TaskId> {
  const rewoundRun = replay.entries.find(REWIND_ENTRY) && (await submitter.call({ do: 'find_rewound_run', key }));
  return childId({ taskId, redriven: (rewoundRun as number | undefined) ?? run }, { key });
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

/**
 * The entry of a child that has an `undo`, or had one in earlier code. It is `undoable` before the child exists, and succeeds
 * with the number of the submit's outcome. A manual retry reopens it after the undo, and its `generation` selects a new child.
 */
export class SubmitEntry {
  /** The key under which this run submits the child. */
  readonly key: string;
  readonly #replay: Replay;
  readonly #hasUndo: boolean;
  #entry: JournalEntry;

  /** @throws MisuseError */
  static open(replay: Replay, call: Call, { childKey, undo }: DurableChildOptions): SubmitEntry | undefined {
    const name = toChildEntryName(childKey);
    if (undo === undefined && replay.entries.find(name) === undefined) return undefined;
    replay.claim(name);
    const recorded = replay.entries.open(name, 'step', call.isCancellable ? 'work' : 'clean-up');
    const fresh = { name, kind: 'step', state: 'pending', startedAt: replay.journal.now() } as const;
    const entry = recorded?.state === 'succeeded' ? recorded : { ...recorded, ...fresh };
    return new SubmitEntry(replay, { entry, key: toRunKey(childKey, entry), hasUndo: undo !== undefined });
  }

  private constructor(replay: Replay, opened: { entry: JournalEntry; key: string; hasUndo: boolean }) {
    this.#replay = replay;
    this.#entry = opened.entry;
    this.key = opened.key;
    this.#hasUndo = opened.hasUndo;
  }

  get isStored(): boolean {
    return this.#replay.entries.find(this.#entry.name) !== undefined;
  }

  get order(): number | undefined {
    return this.#entry.order;
  }

  /** Call it before the submit, so that the child is undone even if the worker dies before the reply. @throws MisuseError */
  async mark(): Promise<void> {
    if (this.#hasUndo && this.#entry.undoable !== true) await this.#record({ undoable: true });
  }

  /** @throws MisuseError */
  async complete(order: number): Promise<void> {
    await this.#record({ state: 'succeeded', order, finishedAt: this.#replay.journal.now() });
  }

  async #record(change: Partial<JournalEntry>): Promise<void> {
    this.#entry = await this.#replay.entries.record({ ...this.#entry, ...change });
  }
}

interface EndedChild {
  readonly entry: JournalEntry;
  readonly childKey: string;
  /** The pass that runs the undos. */
  readonly undoing: Replay;
}

/**
 * Waits until the child has finished. Returns its entry with its result if it has succeeded. Otherwise there is nothing that
 * its `undo` could reverse, which is recorded instead.
 */
export async function awaitChildToUndo(
  parent: ParentPass,
  { entry, childKey, undoing }: EndedChild,
): Promise<JournalEntry | undefined> {
  const { submitter } = parent;
  const { suspender, entries, journal } = undoing;
  const taskId = await suspender.work(() => findChildId(parent, toRunKey(childKey, entry)));
  const read = () => suspender.work(() => submitter.call({ do: 'read_step', taskId }) as Promise<StepTask | undefined>);
  let child = await read();
  if (child !== undefined && child.status === undefined) {
    const finished = submitter.callUntilAborted({ do: 'finished', taskId, how: 'submitted' });
    const status = (await suspender.wait({ taskId }, finished)) as TaskStatus;
    // Read it again, because a durable child looks plain until it has begun.
    child = { ...child, ...(await read()), status };
  }
  if (undoing.over.aborted) return new Promise(() => {});
  const status = child?.status;
  if (status?.outcome === 'succeeded') {
    const value: ChildRecord = { taskId, finishedAt: status.finishedAt };
    await suspender.work(() => entries.record({ ...entry, value }));
    return { ...entry, state: 'succeeded', value: status.result };
  }
  const doubt =
    status?.error?.undoFailed === true
      ? OPEN_UNDO
      : child === undefined || child.kind === 'plain'
        ? describeDoubt(entry, child)
        : await suspender.work(() => findInnerDoubt(submitter, taskId));
  const now = journal.now();
  const record = { name: toUndoName(entry.name), kind: 'step', startedAt: now, finishedAt: now } as const;
  // Without `undoes`, the child does not count as undone, so a manual retry resumes it.
  const end: JournalEntry =
    doubt === undefined
      ? { ...record, state: 'succeeded', value: 'not needed' }
      : {
          ...record,
          state: 'failed',
          undoes: entry.name,
          error: { code: 'step_failed', message: `task ${taskId} ${doubt}` },
        };
  await suspender.work(() => entries.record(end));
  return undefined;
}

/** Says why a durable child or workflow, which undoes its own steps, may have left an effect in place. */
async function findInnerDoubt(submitter: ChildSubmitter, taskId: TaskId): Promise<string | undefined> {
  if ((await submitter.call({ do: 'has_open_undo', taskId, isAtEnd: true })) === true) return OPEN_UNDO;
  if ((await submitter.call({ do: 'was_interrupted', taskId })) !== true) return undefined;
  return 'has no result, but its records do not rule out that interrupted work in it has had its effect';
}

/** Says why a plain or deleted child without a result may have left its effect in place. */
function describeDoubt(entry: JournalEntry, child: StepTask | undefined): string | undefined {
  if (child?.status === undefined) return entry.state === 'succeeded' ? 'has been deleted' : undefined;
  if (!mayHaveHadEffect(child)) return undefined;
  const { outcome, error } = child.status;
  return `has no result (${error?.code ?? outcome}), but one of its attempts may have had its effect`;
}
