import { eachLimited, ignoreCodes } from '@reeve/base';
import type { PlannedCall } from '@reeve/run-log';
import {
  type FamilyTask,
  type KeyedChild,
  listPredecessors,
  readFamilyTask,
  requireCurrentData,
  requireResumable,
  TaskChangesStore,
  TaskStoreError,
  toPrepareRequest,
} from '@reeve/task-store';
import type { Retried, TaskId } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import type { Session } from '../connection/session-access.ts';
import type { RetryResult } from '../results/task-handle.ts';
import { awaitPrimary } from './family-session.ts';
import { isSupersededError, LISTED_MAX } from './retry-errors.ts';
import { type AcceptedRetry, indexLogs, type PlanRequest, RetryPlanner, repeatsWork } from './retry-planner.ts';

const CHECKS_IN_FLIGHT = 16;
/** Another task may hold a key for hours. */
const KEY_WAIT_MS = 2_000;

/** Ignores that another client has retried or deleted a task. */
const ignoreChanged = ignoreCodes('task_not_finished', 'task_unknown');

export interface RetryRequest extends CallOptions {
  readonly flags: PlanRequest;
  /** Absent for a dry run. */
  readonly retried?: Retried | undefined;
  /** Refuses a run that finished later. */
  readonly finishedUntil?: number | undefined;
  /** Waits for the primary to retry the children of a durable task. */
  readonly awaitsChildren?: boolean;
}

interface CheckedRetry extends AcceptedRetry {
  /** The descendants that the primary may resume, because only durable tasks are above them. Parents come first. */
  readonly children: readonly FamilyTask[];
  /** Those with a deduplication key, unless a later task has superseded them. */
  readonly keyedChildren: readonly KeyedChild[];
}

/**
 * Retries finished tasks. It plans the whole family, and then changes only the task itself, in one write that is conditional
 * on its run. The primary and the workers do the rest. Use one instance per operation.
 */
export class TaskRetrier {
  readonly #session: Session;
  readonly #planner: RetryPlanner;

  constructor(session: Session) {
    this.#session = session;
    this.#planner = new RetryPlanner(session);
  }

  /** @throws ReeveError `retry_refused`, `task_not_resumable` or `key_taken`, and then nothing is retried */
  async retry(taskId: TaskId, request: RetryRequest): Promise<RetryResult> {
    const { flags, retried, finishedUntil, awaitsChildren, ...options } = request;
    const { connection, layout } = this.#session;
    const root = await this.#readRoot(taskId, options);
    const checked = root && (await this.#check(root, flags, options));
    if (retried === undefined) await this.#checkRetry({ taskId }, options);
    else {
      const write = { retried, finishedUntil, ...(checked && toWrite(checked)) };
      await connection.runGuarded(
        (client, call) => new TaskChangesStore(client, layout).retry(taskId, { ...call, ...write }),
        options,
      );
      if (awaitsChildren && checked !== undefined) await this.#awaitChildren(checked, options);
    }
    const { reopen = [], discard = [], kept = [] } = checked?.plan ?? {};
    return { taskId, reopen: toListed(reopen), discard: toListed(discard), kept: toListed(kept) };
  }

  /** Throws why a child cannot resume for its parent. Returns false if it has been retried since it was read. */
  async checkChild(task: FamilyTask, flags: PlanRequest, options: CallOptions): Promise<boolean> {
    if (task.kind !== 'plain') await this.#check(task, { ...flags, isResumed: true }, options);
    return (await this.#checkRetry(task, { ...options, isResumed: true }).then(() => true, ignoreChanged)) ?? false;
  }

  /** Returns undefined for a task whose spec is unreadable. */
  #readRoot(taskId: TaskId, options: CallOptions): Promise<FamilyTask | undefined> {
    const { connection, layout } = this.#session;
    return connection.run(async (client, request) => {
      const [, , task] = await Promise.all([
        client.sync(layout.root, request),
        requireCurrentData(client, layout, request),
        readFamilyTask({ client, layout }, taskId, request),
      ]);
      if (task?.finishedZxid !== undefined) return task;
      if (!(await client.exists(layout.task(taskId), request)))
        throw new TaskStoreError({ code: 'task_unknown', taskId });
      if (task !== undefined) throw new TaskStoreError({ code: 'task_not_finished', taskId });
      return undefined;
    }, options);
  }

  async #check(root: FamilyTask, flags: PlanRequest, options: CallOptions): Promise<CheckedRetry> {
    const { connection, layout } = this.#session;
    const log = await this.#planner.readLog(root, { ...options, isDeep: repeatsWork(flags) });
    const accepted = await this.#planner.plan(log, flags, options);
    const logs = indexLogs(log);
    const resumed = flags.fresh ? [] : accepted.plan.tasks.flatMap(({ taskId }) => logs.get(taskId)?.stored ?? []);
    const parents = resumed.filter(({ kind, spec }) => kind !== 'plain' || spec.work.kind === 'handler');
    const needed = parents.flatMap(({ taskId, spec, retried }) => [
      taskId,
      ...(retried?.freshRun ? [] : listPredecessors(spec)),
    ]);
    await eachLimited(needed, CHECKS_IN_FLIGHT, (taskId) =>
      connection.run((client, request) => requireResumable({ client, layout }, taskId, request), options),
    );
    const durable = new Set<TaskId | undefined>(root.kind === 'durable' ? [root.taskId] : []);
    const children = resumed.filter(({ taskId, spec, kind }) => {
      if (taskId === root.taskId || !durable.has(spec.parent)) return false;
      if (kind === 'durable') durable.add(taskId);
      return true;
    });
    return { ...accepted, children, keyedChildren: await this.#checkKeys(children, options) };
  }

  /** The steps of workflows are not among the children, because their keys may be free by the time that they are reached. */
  async #checkKeys(children: readonly FamilyTask[], options: CallOptions): Promise<readonly KeyedChild[]> {
    const keyed = new Set(
      children.flatMap(({ taskId, run, spec: { unique } }) => (unique ? { taskId, run, keyHash: unique.hash } : [])),
    );
    await eachLimited([...keyed], CHECKS_IN_FLIGHT, (child) =>
      this.#checkRetry(child, { ...options, isResumed: true }).catch((error: unknown) =>
        isSupersededError(error) ? void keyed.delete(child) : ignoreChanged(error),
      ),
    );
    return [...keyed];
  }

  /**
   * A program may signal or await a child as soon as the retry resolves. This never fails, because the retry itself has
   * succeeded, and a later primary completes it.
   */
  async #awaitChildren({ log: { stored: root }, children }: CheckedRetry, options: CallOptions): Promise<void> {
    const { connection, layout } = this.#session;
    if (children.length === 0) return;
    // The request of a child is created before that of its parent is deleted, and parents come first.
    const parents = [root, ...children.filter(({ kind }) => kind === 'durable')];
    const hashes = children.flatMap(({ spec }) => spec.unique?.hash ?? []);
    const waitsForKeys = parents.some(({ spec }) => spec.keys !== undefined) || new Set(hashes).size < hashes.length;
    const { timeoutMs = connection.timeoutMs } = options;
    await connection
      .run(
        async (client, request, call) => {
          await client.sync(layout.root, request);
          for (const { taskId } of parents) {
            const awaited = { layout, path: layout.request(taskId), what: 'the children are not retried yet' };
            if ((await awaitPrimary(client, awaited, call)) === 'unattended') return;
          }
        },
        { ...options, timeoutMs: waitsForKeys ? Math.min(timeoutMs, KEY_WAIT_MS) : timeoutMs },
      )
      .catch(() => {});
  }

  #checkRetry(
    { taskId, run }: { readonly taskId: TaskId; readonly run?: number },
    { isResumed, ...options }: CallOptions & { readonly isResumed?: true },
  ): Promise<void> {
    const { connection, layout } = this.#session;
    return connection.run(
      (client, request) => new TaskChangesStore(client, layout).checkRetry(taskId, { ...request, run, isResumed }),
      options,
    );
  }
}

function toWrite({ log, write, workflow, keyedChildren }: CheckedRetry) {
  const { stored, family } = log;
  const { work } = stored.spec;
  const hasChildren =
    family?.children.length || stored.pendingStop || (stored.kind === 'plain' && log.calls.length > 0);
  return {
    ...write,
    run: stored.run,
    request: hasChildren ? toPrepareRequest(stored, { fresh: write.fresh, isParent: true }) : undefined,
    keyedChildren,
    work:
      workflow && work.kind === 'handler' ? { ...work, payload: { ...(work.payload as object), workflow } } : undefined,
  };
}

/** Gates and the cancellation stand for no work. */
function toListed(calls: readonly PlannedCall[]): readonly PlannedCall[] {
  return calls.filter(({ kind }) => kind !== 'gate' && kind !== 'cancellation').slice(0, LISTED_MAX);
}
