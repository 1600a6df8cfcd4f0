import type { JournalEntry } from '@reeve/sdk';
import { UNDOING_ENTRY } from '@reeve/tasks/journal';
import type { Commit, Violation } from '../history.ts';
import type { Sessions } from './sessions.ts';
import type { Task } from './task.ts';

export interface JournalWrite {
  readonly entry: JournalEntry;
  readonly commit: Commit;
}

/** Replays the writes of journals, signals and streams. Only the holder of a task writes them, and a result never changes. */
export class Journals {
  /** The existing znodes below `steps`, `signals` and `streams`, with their entries once those have succeeded. */
  readonly #znodes = new Map<string, JournalEntry | undefined>();
  /** By task. */
  readonly #writes = new Map<string, JournalWrite[]>();

  /** By task: the path of the entry which says that it is undoing its steps. */
  readonly #undoing = new Map<string, string>();

  isUndoing(taskId: string): boolean {
    return this.#znodes.has(this.#undoing.get(taskId) ?? '');
  }

  listWrites(taskId: string): readonly JournalWrite[] {
    return this.#writes.get(taskId) ?? [];
  }

  listJoiners(taskId: string): readonly string[] {
    return [...this.#znodes.keys()].flatMap((path) => path.split(`/${taskId}/~joined-by-`).slice(1));
  }

  hasSucceeded(taskId: string, name: string): boolean {
    return this.listWrites(taskId).some(({ entry }) => entry.name === name && entry.state === 'succeeded');
  }

  /** Call before the transaction's other changes are applied to the tasks. */
  *apply(commit: Commit, tasks: ReadonlyMap<string, Task>, sessions: Sessions): Generator<Violation> {
    const workerId = sessions.workers.get(commit.session);
    const created = new Set<string>();
    for (const { op, path, data } of commit.changes) {
      if (op === 'create') created.add(path);
      const [, , folder = '', , taskId, child] = path.split('/');
      if (!['steps', 'signals', 'streams'].includes(folder) || taskId === undefined || op === 'check') continue;
      const isConsumed = folder === 'signals' && op === 'delete' && child !== undefined;
      const holder = (isConsumed && findNestedReceiver(commit, taskId, tasks)) || taskId;
      const claims = [...(tasks.get(holder)?.claims.values() ?? [])];
      // Any process may add to a task's signals and raise the version of their folder. Only changing a signal is fenced.
      const isFenced = folder !== 'signals' || !(created.has(path) || (child === undefined && op === 'set_data'));
      if (isFenced && workerId !== undefined && !claims.some((claim) => claim.workerId === workerId)) {
        yield { rule: 'journal-fence', taskId, message: `${workerId} wrote ${path} without holding the task` };
      }
      const earlier = this.#znodes.get(path);
      const entry = data as JournalEntry | undefined;
      if (entry?.state !== undefined) this.#writes.set(taskId, [...this.listWrites(taskId), { entry, commit }]);
      if (entry?.name === UNDOING_ENTRY) this.#undoing.set(taskId, path);
      if (op === 'delete') this.#znodes.delete(path);
      else if (
        earlier === undefined ||
        earlier.name.startsWith('reeve:') ||
        (isRenewed(earlier, entry) && this.#isOfEarlierRun(earlier, tasks.get(taskId)))
      )
        this.#znodes.set(path, entry?.state === 'succeeded' ? entry : undefined);
      else if (toValue(earlier) !== toValue(entry))
        yield { rule: 'entry-changed', taskId, message: `"${earlier.name}" got another result` };
    }
  }

  /** Whether the run that has recorded this result is over. */
  #isOfEarlierRun(result: JournalEntry, task: Task | undefined): boolean {
    const first = this.listWrites(task?.id ?? '').find(
      ({ entry }) => entry.name === result.name && entry.state === 'succeeded' && toValue(entry) === toValue(result),
    );
    return task?.runs.some(({ end }) => end && first && first.commit.position <= end.position) === true;
  }

  *findLeftovers(tasks: ReadonlyMap<string, Task>): Generator<Violation> {
    for (const path of this.#znodes.keys()) {
      if (tasks.get(path.split('/')[4] ?? '')?.isDeleted === true)
        yield { rule: 'leftover', message: `${path} was not deleted` };
    }
  }
}

/** Returns the descendant of a workflow that records a signal in this transaction. */
function findNestedReceiver({ changes }: Commit, outer: string, tasks: ReadonlyMap<string, Task>): string | undefined {
  const receiver = changes.find(({ data }) => (data as JournalEntry | undefined)?.signal)?.path.split('/')[4];
  for (let id: string | undefined = receiver; id !== undefined; id = tasks.get(id)?.spec.parent)
    if (id === outer) return receiver;
  return undefined;
}

/** A manual retry runs an undone step or a discarded wait again. The checkers of generated tasks decide whether it may. */
function isRenewed({ kind, signal, generation = 0 }: JournalEntry, entry: JournalEntry | undefined): boolean {
  return (entry?.generation ?? 0) > generation || (kind === 'signal' && !signal && entry?.state === 'pending');
}

function toValue(entry: JournalEntry | undefined): string {
  return JSON.stringify(entry?.value ?? entry?.signal?.payload ?? null);
}
