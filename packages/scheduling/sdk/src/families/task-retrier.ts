import { AccessStore } from '@reeve/access';
import { chunk, eachLimited } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import {
  existAll,
  type Family,
  type FamilyTask,
  forgetSteps,
  OldProcesses,
  readFamilyOutlines,
  TaskChangesStore,
  toPrepareRequest,
} from '@reeve/task-store';
import { bucketOf, listOwnTasks, type RecordPage, type Retried, type TaskId, toResets } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import { ReeveError } from '../reeve-error.ts';
import type { CleanUpStep } from '../results/task-handle.ts';
import type { FamilySession } from './family-session.ts';
import { type Inspection, ignoreChanged, RetryInspector, type WorkflowChanges } from './retry-inspector.ts';

const CHECKS_IN_FLIGHT = 16;
const PATHS_PER_CALL = 1_000;
const CHILDREN_WAIT_MS = { first: 5, pauseMax: 200, total: 2_000 } as const;

export interface RetryRequest extends CallOptions {
  readonly retried: Retried;
  readonly fresh?: boolean | undefined;
  /** Refuses a run that finished later. */
  readonly finishedUntil?: number | undefined;
  /** Waits briefly for the primary to retry the children of a durable task. */
  readonly awaitsChildren?: boolean;
  /** For a workflow: returns what the retry changes, given the run that it retries. */
  readonly change?: ((workflow: FamilyTask) => WorkflowChanges) | undefined;
}

const NOTHING_FOUND: Inspection = { resumed: [], cleanUps: [], refusal: undefined };

/**
 * Retries finished tasks. It checks what it can in advance, and then changes only the task itself, in one conditional write.
 * The primary does the rest for a family. Use one instance per operation.
 */
export class TaskRetrier {
  readonly #session: FamilySession;
  readonly #inspector: RetryInspector;

  constructor(session: FamilySession) {
    this.#session = session;
    this.#inspector = new RetryInspector(session);
  }

  /**
   * Returns the clean-up steps that the retry passes.
   *
   * @throws ReeveError `task_not_resumable` or `key_taken`, and then nothing is retried
   */
  async retry(taskId: TaskId, request: RetryRequest): Promise<readonly CleanUpStep[]> {
    const { retried, fresh = false, finishedUntil, change, awaitsChildren, ...options } = request;
    const root = await this.#inspector.readRoot(taskId, options);
    const changes = (root && change?.(root)) ?? {};
    const { resumed, cleanUps } =
      root === undefined || fresh ? NOTHING_FOUND : await this.#inspect(root, changes, options);
    const family =
      root === undefined || root.kind === 'plain' ? undefined : await this.#inspector.readFamily(root, options);
    const prepare = root && family?.children.length ? toPrepareRequest(root, { fresh }) : undefined;
    if (prepare !== undefined || resumed.length > 0) {
      await this.#requirePrimary(taskId, options);
      await this.#admitMasters(taskId, resumed, options);
    }
    const steps = fresh ? [] : (changes.resetSteps ?? []);
    const pages = root && family && (await this.#reset({ root, family, steps }, { ...options, finishedUntil }));
    const work = root?.spec.work;
    const payload =
      changes.workflow && work?.kind === 'handler'
        ? { ...(work.payload as object), workflow: changes.workflow }
        : undefined;
    const write = { run: root?.run, retried, fresh, finishedUntil, request: prepare, pages, payload };
    const { connection, layout } = this.#session;
    await connection.runGuarded(
      (client, call) => new TaskChangesStore(client, layout).redrive(taskId, { ...call, ...write }),
      options,
    );
    if (awaitsChildren) await this.#awaitChildren(taskId, resumed, options);
    return cleanUps;
  }

  /**
   * A program may signal or await a child as soon as the retry resolves. The primary retries it only when its parent gets a
   * worker, so the wait is limited. It never fails, because the retry itself has succeeded.
   */
  async #awaitChildren(root: TaskId, resumed: Inspection['resumed'], options: CallOptions): Promise<void> {
    const { connection, layout } = this.#session;
    const children = resumed.flatMap(({ taskId, by }) => (by === 'primary' ? taskId : []));
    if (children.length === 0) return;
    const paths = [root, ...children].slice(0, PATHS_PER_CALL).map((taskId) => layout.request(taskId));
    const isPending = () =>
      connection
        .run((client, request) => existAll(client, paths, request), { ...options, timeoutMs: CHILDREN_WAIT_MS.total })
        .then(
          (found) => found.includes(true),
          () => false,
        );
    for (let waitedMs = 0; waitedMs < CHILDREN_WAIT_MS.total && (await isPending()); ) {
      const pauseMs = Math.min(Math.max(CHILDREN_WAIT_MS.first, waitedMs), CHILDREN_WAIT_MS.pauseMax);
      await sleep(pauseMs);
      waitedMs += pauseMs;
    }
  }

  /** Throws what `retry` would throw for the state of the family, and writes nothing. */
  async check(
    taskId: TaskId,
    { fresh = false, ...options }: CallOptions & { readonly fresh?: boolean },
  ): Promise<void> {
    await this.#checkRedrive({ taskId }, options);
    const root = fresh ? undefined : await this.#inspector.readRoot(taskId, options);
    if (root !== undefined) await this.#inspect(root, {}, options);
  }

  /** Like `check`, for a step that its workflow resumes. Returns false if the task has been retried since it was read. */
  async checkStep(task: FamilyTask, options: CallOptions): Promise<boolean> {
    await this.#requirePrimary(task.taskId, options);
    await this.#inspect(task, {}, options);
    return (await this.#checkRedrive(task, { ...options, isResumed: true }).then(() => true, ignoreChanged)) ?? false;
  }

  async #inspect(root: FamilyTask, changes: WorkflowChanges, options: CallOptions): Promise<Inspection> {
    const inspection = await this.#inspector.inspect(root, changes, options);
    if (inspection.refusal !== undefined) throw inspection.refusal;
    // The key of a step may be free by the time that its workflow reaches it.
    const keyed = inspection.resumed.filter(({ hasKey, by }) => hasKey && by === 'primary');
    await eachLimited(keyed, CHECKS_IN_FLIGHT, (child) =>
      this.#checkRedrive(child, { ...options, isResumed: true }).catch(ignoreChanged),
    );
    return inspection;
  }

  /** Returns the pages that start steps over. @throws ReeveError `task_not_finished` */
  async #reset(
    { root, family, steps }: { readonly root: FamilyTask; readonly family: Family; readonly steps: readonly string[] },
    { finishedUntil, ...options }: Pick<RetryRequest, 'finishedUntil'> & CallOptions,
  ): Promise<readonly RecordPage[] | undefined> {
    if (steps.length === 0) return undefined;
    const { connection } = this.#session;
    const { toTarget } = this.#inspector;
    // The primary stops the tasks of a cancelled run. Those of a lost one would run beside their replacements.
    if (root.status?.outcome !== 'cancelled') await this.#requireFinished(family, steps, options);
    if (family.writer !== undefined) return family.writer.toPages(toResets(steps, root.run + 1));
    await this.#checkRedrive(root, { ...options, finishedUntil });
    await connection.runGuarded(
      (client, call) => forgetSteps(toTarget(client), { workflow: root, steps }, call),
      options,
    );
    return undefined;
  }

  async #requireFinished({ record }: Family, steps: readonly string[], options: CallOptions): Promise<void> {
    const { connection, layout } = this.#session;
    const { readKeyStep } = await import('@reeve/workflows');
    const links = record.entries.filter((entry) => entry.kind === 'child' && steps.includes(readKeyStep(entry.key)));
    const tasks = await connection.run(
      (client, request) => readFamilyOutlines({ client, layout }, listOwnTasks(links), request),
      options,
    );
    const { taskId } = tasks.find(({ finishedZxid }) => finishedZxid === undefined) ?? {};
    if (taskId === undefined) return;
    const message = `Cannot start step "${readKeyStep(record.listLinksTo(taskId)[0]?.key ?? '')}" over: its task ${taskId} is unfinished.`;
    throw new ReeveError({ code: 'task_not_finished', taskId, advice: 'Wait for that task, or cancel it.' }, message);
  }

  #checkRedrive(
    { taskId, run }: { readonly taskId: TaskId; readonly run?: number },
    {
      isResumed,
      finishedUntil,
      ...options
    }: CallOptions & Pick<RetryRequest, 'finishedUntil'> & { readonly isResumed?: true },
  ): Promise<void> {
    const { connection, layout } = this.#session;
    return connection.run(
      (client, request) =>
        new TaskChangesStore(client, layout).checkRedrive(taskId, { ...request, run, isResumed, finishedUntil }),
      options,
    );
  }

  /** With roles, the ACLs that a process of version 1.2 sets let the primary neither retry a task nor delete a request. */
  async #admitMasters(root: TaskId, tasks: Inspection['resumed'], options: CallOptions): Promise<void> {
    const { connection, layout } = this.#session;
    const paths = [`${layout.requests}/${bucketOf(root)}`, ...tasks.map(({ taskId }) => layout.task(taskId))];
    for (const some of chunk(paths, PATHS_PER_CALL))
      await connection.run((client, request) => new AccessStore(client, layout.root).update(some, request), options);
  }

  /** An older master would run the parent without its children. */
  async #requirePrimary(taskId: TaskId, options: CallOptions): Promise<void> {
    const { connection, layout } = this.#session;
    const masters = new OldProcesses('families');
    if (!(await connection.run((client, request) => masters.hasMaster(client, layout, request), options))) return;
    const advice = 'Upgrade all masters first, or retry the task with a client of their version.';
    const message = `Cannot retry task ${taskId} with its children, because a master is older than version 1.3.`;
    throw new ReeveError({ code: 'refused', taskId, advice }, message);
  }
}
