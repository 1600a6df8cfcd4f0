import type { ClientTls, Coordination } from '@reeve/client';
import { openKeyring } from '@reeve/sdk-core/encryption';
import { quoteValue, ReeveError } from '@reeve/sdk-core/in-handler';
import { BlobClient } from '@reeve/task-store';
import { isWorkflow, type Layout, type TaskId, type TaskSpec, type TaskStatus } from '@reeve/tasks';
import { hasReceivedCancellation } from './checked-journal.ts';
import type { CheckedJournal, CheckedTask, ChildState, ReadChild } from './checked-task.ts';
import { createChildReader, loadChild, toUnreadable } from './child-reader.ts';
import { cutJournal } from './cut-journal.ts';
import { loadValues } from './load-values.ts';
import { toRecordedCalls } from './recorded-calls.ts';
import { TaskReader } from './task-reader.ts';

/** The latest run of a task in history. */
interface ArchivedTask {
  readonly spec: TaskSpec;
  readonly status: TaskStatus;
  /** Present if it has a journal. */
  readonly steps?: unknown;
  readonly journal?: Pick<CheckedJournal, 'record' | 'entries'> | undefined;
}

export interface ReplaySourceOptions {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly tls?: ClientTls | undefined;
  readonly readArchived: (taskId: TaskId) => Promise<ArchivedTask | undefined>;
  readonly taskId: TaskId;
  /** Leaves out the records of this step and of the calls that were made after it had finished. */
  readonly from?: string | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** Reads one task for a replay, from the coordinators or else from history. It only reads. @throws ReeveError, BlobError */
export async function readReplaySource(
  options: ReplaySourceOptions,
): Promise<{ readonly task: CheckedTask; readonly readChild: ReadChild }> {
  const { client, layout, tls, readArchived, from, signal } = options;
  const blobs = new BlobClient({ run: (work) => work(client), layout, tls });
  const keys = openKeyring(undefined);
  await client.sync(layout.root || '/');
  const { journal, ...stored } = (await readLive(options)) ?? (await readFromHistory(options));
  if (stored.spec.work.kind !== 'handler' || isWorkflow(stored.spec))
    throw refuse(stored, 'it is a command or a workflow', 'Replay the task of one of its steps, if it has any.');
  const readLiveChild = createChildReader({ client, layout, blobs, keys });
  const readArchivedChild: ReadChild = async (taskId) => {
    const run = await readArchived(taskId);
    return run === undefined ? { kind: 'missing' } : loadChild(run, { blobs, keys });
  };
  const readChild: ReadChild = async (taskId) => {
    const live = await readLiveChild(taskId);
    return live.kind === 'missing' ? readArchivedChild(taskId).catch(toUnreadable) : live;
  };
  if (from !== undefined && !journal?.entries.some(({ name }) => name === from))
    throw refuse(stored, `it has no recorded step ${quoteValue(from)}`, 'List its steps with "reeve tasks get".');
  const cut = journal && cutJournal(withOutcome(journal, await readChild(stored.taskId)), from);
  return { task: await loadValues({ ...stored, journal: cut }, { blobs, keys, signal }), readChild };
}

/** A finished task has no cancellation request any more, so its outcome decides. */
function withOutcome(journal: CheckedJournal, task: ChildState): CheckedJournal {
  if (task.kind !== 'found' || task.status === undefined) return journal;
  return { ...journal, isCancelled: task.status.outcome === 'cancelled' && hasReceivedCancellation(journal.entries) };
}

async function readLive({ client, layout, taskId }: ReplaySourceOptions): Promise<CheckedTask | undefined> {
  const reader = new TaskReader(client, layout, { finished: 'read' });
  const [head] = (await Array.fromAsync(reader.readHeads([taskId]))).flat();
  const [stored] = head?.kind === 'found' ? await Array.fromAsync(reader.readJournals([head])) : [head];
  if (stored?.kind === 'unreadable') throw refuse(stored, stored.reason);
  return stored?.kind === 'stored' ? stored.task : undefined;
}

async function readFromHistory({ taskId, readArchived }: ReplaySourceOptions): Promise<CheckedTask> {
  const run = await readArchived(taskId);
  if (run === undefined) throw new ReeveError({ code: 'task_unknown', taskId }, `Task ${taskId} does not exist.`);
  const task = { taskId, spec: run.spec, attempts: { attempts: 0, workersLost: 0 } };
  if (run.steps === undefined) return task;
  if (run.journal === undefined && !isWorkflow(run.spec))
    throw refuse(
      task,
      'history lacks the results of its steps, which exceed 256 KiB or were archived before Reeve 2.0',
    );
  if (run.journal === undefined) return task;
  const { record, entries } = run.journal;
  const calls = toRecordedCalls(entries, entries);
  const journal = { record, entries, calls, links: [], childRun: record.firstRun, lastAttemptEndedAt: 0 };
  return { ...task, journal: { ...journal, isCancelled: false } };
}

function refuse({ taskId }: { readonly taskId: TaskId }, reason: string, advice?: string): ReeveError {
  const facts = { code: 'invalid_argument', ...(advice && { advice }) } as const;
  return new ReeveError(facts, `Task ${taskId} cannot be replayed: ${reason}.`);
}
