import { type Deferred, deferred } from '@reeve/base';
import { childId } from '@reeve/sdk/child-tasks';
import { type ChildPlacement, type ChildRequest, ReeveError, type TaskReport } from '@reeve/sdk/in-handler';
import type { TaskId, TaskStatus } from '@reeve/tasks';
import type { Asker } from './retrying-requester.ts';

/** The workflow whose tasks these are. */
export interface Owner {
  readonly taskId: TaskId;
  /** How often it was run again after it had finished. */
  readonly redriven: number;
}

type Request = Extract<ChildRequest, { do: 'submit_step' }>['task'];

/** What a step is to do: a task of its own, or what an earlier run of the workflow has left. */
export interface Wanted {
  readonly key: string;
  /** Made when it is known that it is needed. */
  readonly task: () => Readonly<Record<string, unknown>>;
  /** What has succeeded since this run of the workflow is not done again: before, it was done with other results. */
  readonly since: number;
  /**
   * `to_end`: it is there since before it was known that all is to end. `to_clean_up`: it runs on when all is to end.
   */
  readonly wish: 'to_run' | 'to_end' | 'to_clean_up';
}

/** What came of it. */
export interface Done {
  readonly taskId: TaskId;
  readonly status: TaskStatus;
  /** In which run of the workflow: they are counted as `redriven` is. */
  readonly run: number;
}

/** A task that is not known to have ended. */
interface Open {
  wish: Wanted['wish'];
  /** Resolves when that is `to_end`. */
  readonly toEnd: Deferred<undefined>;
}

/** Which task is looked for, in which runs of the workflow: the latest first. */
interface Runs extends Pick<Wanted, 'key' | 'since'> {
  readonly until: number;
}

/** A task as it stands; without a status while it is not finished. */
type Found = Omit<Done, 'status'> & { readonly status: TaskStatus | undefined };

/** So many earlier runs are looked through, the latest first. */
const EARLIER_MAX = 20;

/** The tasks of a workflow: submits them, waits for them, cancels them. */
export class StepTasks {
  readonly #owner: Owner;
  readonly #asker: Asker;
  readonly #log: (line: string) => void;
  readonly #open = new Set<Open>();

  constructor(owner: Owner, asker: Asker, log: (line: string) => void) {
    this.#owner = owner;
    this.#asker = asker;
    this.#log = log;
  }

  /** Has it done, once, however often it is asked for. */
  async do(wanted: Wanted): Promise<Done> {
    const entry: Open = { wish: wanted.wish, toEnd: deferred() };
    if (entry.wish === 'to_end') entry.toEnd.resolve(undefined);
    this.#open.add(entry);
    try {
      return (await this.#earlier(wanted, entry)) ?? (await this.#submit(wanted, entry));
    } finally {
      this.#open.delete(entry);
    }
  }

  async #submit({ key, task: make }: Wanted, entry: Open): Promise<Done> {
    const task = make() as unknown as Request;
    const isWanted = () => entry.wish !== 'to_end';
    const place = await this.#asker.for<ChildPlacement>({ do: 'submit_step', task, mark: { key } }, isWanted);
    return { taskId: place.taskId, status: await this.#end(entry, place), run: this.#owner.redriven };
  }

  /** How a task ends, whether by itself or because nobody wants it any more. */
  async #end({ toEnd }: Open, { taskId, how }: ChildPlacement): Promise<TaskStatus> {
    const ending = this.#asker.for<TaskStatus>({ do: 'finished', taskId, how });
    if (how !== 'joined') {
      void toEnd.promise.then(() => this.#cancel(taskId));
      return ending;
    }
    // Somebody else wants it: it goes on, and only the wait for it ends.
    ending.catch(() => undefined);
    const status = await Promise.race([ending, toEnd.promise]);
    if (status !== undefined) return status;
    throw new ReeveError({ code: 'aborted', taskId }, `it does not wait for task ${taskId} any more, which goes on`);
  }

  /** Whether nothing new begins with it: this run of the workflow has submitted it, or an earlier one has left its result. */
  async isThere({ key, since }: Pick<Wanted, 'key' | 'since'>): Promise<boolean> {
    const { redriven } = this.#owner;
    const found = await this.#latest({ key, since, until: redriven });
    return found !== undefined && (found.run === redriven || found.status === undefined || hasSucceeded(found.status));
  }

  /** Asks all to end that have not, but for what cleans up. */
  cancelAll(): void {
    for (const entry of this.#open) {
      if (entry.wish !== 'to_run') continue;
      entry.wish = 'to_end';
      entry.toEnd.resolve(undefined);
    }
  }

  /** Never rejects: where it is refused, the task is waited for. */
  async #cancel(taskId: TaskId): Promise<void> {
    try {
      await this.#asker.for({ do: 'cancel', taskId, reason: `its workflow ${this.#owner.taskId} is to end` });
    } catch (error) {
      // All else is that the workflow was stopped.
      if (error instanceof ReeveError && !isCode(error, 'task_finished', 'task_unknown'))
        this.#log(`cannot cancel task ${taskId}: ${error.message}`);
    }
  }

  /** What the latest earlier run did for this, if that has succeeded. */
  async #earlier({ key, since }: Wanted, entry: Open): Promise<Done | undefined> {
    const found = await this.#latest({ key, since, until: this.#owner.redriven - 1 });
    if (found === undefined) return undefined;
    const { taskId, run } = found;
    if (found.status !== undefined)
      return hasSucceeded(found.status) ? { taskId, status: found.status, run } : undefined;
    // That run had ended before its task: as with a workflow that was lost.
    const status = await this.#end(entry, { taskId, how: 'found' });
    return hasSucceeded(status) || entry.wish === 'to_end' ? { taskId, status, run } : undefined;
  }

  /** The task that the latest of some runs has submitted. */
  async #latest({ key, since, until }: Runs): Promise<Found | undefined> {
    const { taskId: owner, redriven } = this.#owner;
    for (let run = until; run >= Math.max(since, redriven - EARLIER_MAX); run -= 1) {
      const taskId = childId({ taskId: owner, redriven: run }, { key });
      const report = await this.#report(taskId);
      if (report !== undefined) return { taskId, status: report.status, run };
    }
    return undefined;
  }

  async #report(taskId: TaskId): Promise<TaskReport | undefined> {
    try {
      return await this.#asker.for<TaskReport>({ do: 'describe', taskId });
    } catch (error) {
      if (isCode(error, 'task_unknown')) return undefined;
      throw error;
    }
  }
}

function hasSucceeded({ outcome }: TaskStatus): boolean {
  return outcome === 'succeeded';
}

function isCode(error: unknown, ...codes: readonly string[]): boolean {
  return error instanceof ReeveError && codes.includes(error.code);
}
