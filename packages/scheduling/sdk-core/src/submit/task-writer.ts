import { onAbort } from '@reeve/base/signals';
import { type Coordination, MULTI_BYTES_TARGET, type RequestOptions } from '@reeve/client';
import { type EncodedTask, specBytes, TaskStore } from '@reeve/task-store';
import { hasSerialKey, type Layout, type LinkedTask, type TaskId } from '@reeve/tasks';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { translateError } from '../connection/translate-error.ts';
import { ReeveError } from '../reeve-error.ts';
import { requireSignal } from './argument-checks.ts';
import { type GrantClaim, GrantedSubmits } from './granted-submits.ts';
import type { OrderedCallOptions } from './unique-submitter.ts';

/** When a submit found an existing task with its id. After a retry, that task may be its own. */
type DuplicateOrigin = 'first try' | 'retry';

/** The tasks of a write whose id already existed. */
export type Duplicates = ReadonlyMap<TaskId, DuplicateOrigin>;

interface Member {
  readonly task: EncodedTask;
  readonly claim: GrantClaim | undefined;
  readonly signal: AbortSignal | undefined;
  readonly beforeWrite: OrderedCallOptions['beforeWrite'];
  readonly resolve: (duplicates: Duplicates | Promise<Duplicates>) => void;
  readonly reject: (error: unknown) => void;
}

/** A larger group saves no more time, and delays its first task. */
const GROUP_TASKS_MAX = 250;

export const NO_DUPLICATES: Duplicates = new Map();

/**
 * Writes tasks without deduplication keys. Single submits of the same tick share one transaction, so a burst of
 * `submit()` calls costs about as much as `submitAll()`. No submit waits for a group to fill.
 */
export class TaskWriter {
  /** Called right after the write of a task has begun that was the only one of its tick. */
  onLoneWrite: ((taskId: TaskId) => void) | undefined;
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;
  readonly #granted: GrantedSubmits;
  /** The writes of single submits that are in flight, or have ended in this turn of the event loop. */
  #recentWrites = 0;
  #group: Member[] = [];
  #groupBytes = 0;

  constructor(connection: ReconnectingClient, layout: Layout) {
    this.#connection = connection;
    this.#layout = layout;
    this.#granted = new GrantedSubmits(layout);
  }

  write(
    tasks: readonly (LinkedTask & { readonly claim?: GrantClaim | undefined })[],
    options: OrderedCallOptions,
  ): Promise<Duplicates> {
    const [task] = tasks;
    const { signal, timeoutMs, beforeWrite } = options;
    requireSignal(signal);
    // Serial tasks are ordered by their transactions.
    if (task === undefined || tasks.length > 1 || timeoutMs !== undefined || hasSerialKey(task.spec)) {
      this.#flush();
      return this.#writeAlone(tasks, options, 0);
    }
    return new Promise((resolve, reject) =>
      this.#join({ task: encodeTask(task), claim: task.claim, signal, beforeWrite, resolve, reject }),
    );
  }

  #join(member: Member): void {
    if (this.#groupBytes + member.task.data.length > MULTI_BYTES_TARGET) this.#flush();
    if (this.#group.length === 0) process.nextTick(this.#flush);
    this.#group.push(member);
    this.#groupBytes += member.task.data.length;
    if (this.#group.length >= GROUP_TASKS_MAX) this.#flush();
  }

  readonly #flush = (): void => {
    const group = this.#group;
    const [first] = group;
    if (first === undefined) return;
    this.#group = [];
    this.#groupBytes = 0;
    // A stream of submits is cheaper through the primary, which assigns many tasks with one write.
    const claim = this.#recentWrites === 0 ? first.claim : undefined;
    this.#recentWrites += 1;
    if (group.length > 1) return void this.#writeGroup(group).then(this.#endWrite);
    const { task, signal, beforeWrite } = first;
    const writing = this.#writeAlone([task], { signal, beforeWrite, ...(claim && { granted: { task, claim } }) }, 0);
    writing.then(this.#endWrite, this.#endWrite);
    first.resolve(writing);
    this.onLoneWrite?.(task.taskId);
  };

  readonly #endWrite = (): void => {
    setImmediate(() => {
      this.#recentWrites -= 1;
    });
  };

  /**
   * If the coordinator rejects the group, or a caller aborts or gives up, each task is written alone, so that each caller
   * gets its own outcome.
   */
  async #writeGroup(group: readonly Member[]): Promise<void> {
    const tasks = group.map(({ task }) => task);
    const signals = group.flatMap(({ signal }) => signal ?? []);
    const anyAborted = signals.length === 0 ? undefined : new AbortController();
    const abort = () => anyAborted?.abort();
    if (signals.some(({ aborted }) => aborted)) abort();
    const subscriptions = signals.map((signal) => onAbort(signal, abort));
    let tries = 0;
    try {
      await this.#connection.run(
        (client, request) => {
          tries += 1;
          for (const { beforeWrite } of group) beforeWrite?.();
          return new TaskStore(client, this.#layout).submitAtomically(tasks, request);
        },
        { signal: anyAborted?.signal },
      );
      for (const { resolve } of group) resolve(NO_DUPLICATES);
    } catch (error) {
      const isFinal = error instanceof ReeveError && ['deadline_exceeded', 'closed'].includes(error.code);
      // An aborted try may still take effect.
      const doubtfulTries = anyAborted?.signal.aborted ? tries : tries - 1;
      for (const { task, signal, beforeWrite, resolve, reject } of group) {
        if (isFinal) reject(error);
        else resolve(this.#writeAlone([task], { signal, beforeWrite }, doubtfulTries));
      }
    } finally {
      for (const unsubscribe of subscriptions) unsubscribe();
    }
  }

  /** @param doubtfulTries the number of earlier writes of these tasks whose outcome is unknown */
  async #writeAlone(
    tasks: readonly LinkedTask[],
    options: OrderedCallOptions & { readonly granted?: Parameters<GrantedSubmits['trySubmit']>[1] },
    doubtfulTries: number,
  ): Promise<Duplicates> {
    let tries = doubtfulTries;
    const send = (client: Coordination, request: RequestOptions) => {
      options.beforeWrite?.();
      tries += 1;
      const submit = () => new TaskStore(client, this.#layout).submit(tasks, request);
      const granted =
        options.granted && tries === 1 ? this.#granted.trySubmit(client, options.granted, request) : undefined;
      if (granted === undefined) return submit();
      return granted.then((isWritten) => {
        if (isWritten) return [];
        options.beforeWrite?.();
        return submit();
      });
    };
    const { turn } = options;
    const existing = await this.#connection.run(
      turn === undefined ? send : (client, _request, call) => turn.write({ client, call }, send),
      options,
    );
    if (existing.length === 0) return NO_DUPLICATES;
    const origin = tries <= 1 ? 'first try' : 'retry';
    return new Map(existing.map((taskId) => [taskId, origin]));
  }
}

/** @throws ReeveError `invalid_task` */
export function encodeTask({ taskId, spec, page }: LinkedTask): EncodedTask {
  try {
    return { taskId, spec, page, data: specBytes(taskId, spec) };
  } catch (error) {
    throw translateError(error, '');
  }
}
