import { eachLimited } from '@reeve/base';
import {
  type Family,
  type FamilyTask,
  type KeyedChild,
  readFamilyOutlines,
  TaskChangesStore,
  toPrepareRequest,
} from '@reeve/task-store';
import { findFanOutKind, listOwnTasks, type RecordPage, type Retried, type TaskId, toResets } from '@reeve/tasks';
import { LEFTOVERS_MAX, type RetryStart } from '@reeve/tasks/journal';
import type { CallOptions } from '../connection/call.ts';
import { ReeveError } from '../reeve-error.ts';
import type { UnreversedStep } from '../results/task-handle.ts';
import { requireStep } from '../workflows/require-step.ts';
import { awaitPrimary } from './await-primary.ts';
import { findDiscardedCleanUps } from './failed-clean-ups.ts';
import type { FamilySession } from './family-session.ts';
import { findReactionWarning } from './parent-reactions.ts';
import {
  type InspectedRetry,
  type Inspection,
  ignoreChanged,
  NOTHING_RESUMED,
  RetryInspector,
} from './retry-inspector.ts';
import {
  describeParallel,
  listStartNames,
  notDurableError,
  requireUnblocked,
  unknownStartError,
  workflowReleaseError,
} from './retry-start.ts';
import { describeNotUndone, NO_UNDOS, toUnreversedSteps, type WorkflowChanges } from './retry-undos.ts';
import { findReusedChildrenWarning, type Restart } from './reused-children.ts';
import type { SignalsAtRisk } from './signals-at-risk.ts';
import { isSupersededError } from './superseded.ts';

const CHECKS_IN_FLIGHT = 16;
/** Another task may hold a key for hours. */
const KEY_WAIT_MS = 2_000;

export interface RetryRequest extends CallOptions {
  readonly retried: Retried;
  readonly fresh?: boolean | undefined;
  readonly start?: RetryStart | undefined;
  readonly repeatCaught?: boolean | undefined;
  /** Refuses a run that finished later. */
  readonly finishedUntil?: number | undefined;
  /** Waits for the primary to retry the children of a durable task, and searches for what to warn about. */
  readonly isById?: boolean;
  /** For a workflow: returns what the retry changes, given the run that it retries. */
  readonly change?: ((workflow: FamilyTask) => WorkflowChanges) | undefined;
}

interface ResetSteps {
  readonly root: FamilyTask;
  readonly family: Family;
  readonly steps: readonly string[];
}

interface CheckedInspection extends Inspection {
  /** The children that keep their outcomes, because later tasks have their keys. */
  readonly superseded?: readonly TaskId[];
}

interface RetryFindings extends SignalsAtRisk, Pick<Inspection, 'cleanUps' | 'failedCleanUps' | 'caughtWarning'> {
  readonly superseded: readonly TaskId[];
  /** Names the children with their own id that a retry from the start or from a step finds again. */
  readonly reusedWarning: string | undefined;
  /** Says that the task's parent has reacted to its outcome. */
  readonly parentWarning: string | undefined;
  readonly notUndone: readonly UnreversedStep[];
  /** Names the completed parallel steps that a retry from a step runs again. */
  readonly parallelWarning: string | undefined;
  /** Empty without `notUndone`. */
  readonly notUndoneWarning: string;
}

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
   * @throws ReeveError `task_not_resumable` or `key_taken`, and then nothing is retried
   */
  async retry(taskId: TaskId, request: RetryRequest): Promise<RetryFindings> {
    const { retried, fresh: isFresh = false, start, repeatCaught, finishedUntil, change, isById, ...options } = request;
    const root = await this.#inspector.readRoot(taskId, options);
    if (repeatCaught && root && root.kind !== 'durable') throw notDurableError(taskId);
    const changes: WorkflowChanges = root
      ? { repeatCaught, ...change?.(root), ...(start && (await this.#planStart(root, start, options))) }
      : {};
    const { rewind } = changes;
    const fresh = isFresh || restartsFanOut(root, changes);
    const undos = root ? await this.#inspector.findUndos(root, { fresh, ...changes }, options) : NO_UNDOS;
    const inspection: CheckedInspection =
      root === undefined || fresh ? NOTHING_RESUMED : await this.#inspect(root, { ...changes, undos }, options);
    const family =
      root === undefined || root.kind === 'plain' ? undefined : await this.#inspector.readFamily(root, options);
    const { resumed, cleanUps, caughtWarning, superseded = [] } = inspection;
    const signals = root && (await this.#inspector.findSignals(root, { inspection, fresh, ...changes }, options));
    const { kept = [], awaitedAgain = [], freed, discarded } = signals ?? {};
    const hasChildren = family?.children.length || root?.pendingStop;
    const prepare = root && hasChildren ? toPrepareRequest(root, { fresh }) : undefined;
    const steps = fresh ? [] : (changes.resetSteps ?? []);
    const startsOver = isById && root && family && (fresh || steps.length > 0 || rewind);
    const warning = startsOver ? await this.#findReused({ root, family, fresh, ...changes }, options) : undefined;
    const discardedCleanUps = startsOver ? await this.#findDiscardedCleanUps({ root, family, resumed }, options) : [];
    const parentWarning = isById && root?.spec.parent ? await this.#findReaction(root, options) : undefined;
    const pages = rewind
      ? family?.writer?.toPages(rewind.entries)
      : root && family && (await this.#reset({ root, family, steps }, options));
    const leftovers = undos.leftovers.map((step) => ({ kind: 'leftover', step, run: (root?.run ?? 0) + 1 }) as const);
    const recorded =
      root?.kind === 'workflow'
        ? { pages: [...(pages ?? []), ...(family?.writer?.toPages(leftovers) ?? [])] }
        : { pages, leftovers: undos.leftovers.slice(-LEFTOVERS_MAX) };
    const write = {
      run: root?.run,
      retried,
      fresh,
      from: rewind,
      repeatCaught,
      awaitedSignals: freed,
      discardedSignals: discarded,
      finishedUntil,
      request: prepare,
      keyedChildren: listKeyed(inspection).filter((child) => !superseded.includes(child.taskId)),
      ...recorded,
      payload: root && toCorrectedPayload(root, changes),
    };
    const { connection, layout } = this.#session;
    await connection.runGuarded(
      (client, call) => new TaskChangesStore(client, layout).redrive(taskId, { ...call, ...write }),
      options,
    );
    if (isById && root !== undefined) await this.#awaitChildren(root, resumed, options);
    const notUndone = toUnreversedSteps([...undos.passed, ...undos.earlier.map((step) => ({ taskId, step }))]);
    return {
      cleanUps,
      failedCleanUps: [...new Set([...inspection.failedCleanUps, ...discardedCleanUps])],
      kept,
      awaitedAgain,
      notUndone,
      notUndoneWarning: describeNotUndone(taskId, undos),
      superseded,
      reusedWarning: warning,
      parentWarning,
      parallelWarning: rewind && describeParallel(rewind),
      caughtWarning,
    };
  }

  /** @throws ReeveError `invalid_argument` if the task has no such step */
  async #planStart(root: FamilyTask, start: RetryStart, options: CallOptions): Promise<WorkflowChanges> {
    if (root.kind === 'workflow') {
      if ('release' in start) throw workflowReleaseError(root.taskId);
      const { readStoredRun } = await import('@reeve/workflows');
      const workflow = readStoredRun(root.spec.work)?.workflow;
      if (workflow === undefined) throw unknownStartError(start, []);
      requireStep(workflow, start.step);
      return { resetSteps: [start.step], from: start.step };
    }
    const { connection, layout } = this.#session;
    const rewind = await this.#inspector.planRewind(root, start, options);
    if (rewind === undefined) {
      const known = await connection.run(
        (client, request) => listStartNames({ client, layout }, { taskId: root.taskId, start }, request),
        options,
      );
      throw unknownStartError(start, known);
    }
    requireUnblocked(rewind);
    return { rewind };
  }

  #findReused(restart: Restart, options: CallOptions): Promise<string | undefined> {
    const { toTarget } = this.#inspector;
    return this.#session.connection.run(
      (client, request) => findReusedChildrenWarning(toTarget(client), restart, request),
      options,
    );
  }

  #findReaction(child: FamilyTask, options: CallOptions): Promise<string | undefined> {
    const { toTarget } = this.#inspector;
    return this.#session.connection.run(
      (client, request) => findReactionWarning(toTarget(client), child, request),
      options,
    );
  }

  /**
   * A program may signal or await a child as soon as the retry resolves. This never fails, because the retry itself has
   * succeeded, and a later primary completes it.
   */
  async #awaitChildren(root: FamilyTask, resumed: Inspection['resumed'], options: CallOptions): Promise<void> {
    const { connection, layout } = this.#session;
    const children = resumed.filter(({ by }) => by === 'primary');
    if (children.length === 0) return;
    // The request of a child is created before that of its parent is deleted, and parents come first.
    const parents = [root, ...children.filter(({ kind }) => kind === 'durable')];
    const hashes = children.flatMap(({ keyHash }) => keyHash ?? []);
    const waitsForKeys =
      root.spec.keys !== undefined ||
      children.some(({ kind, hasConcurrencyKeys }) => kind === 'durable' && hasConcurrencyKeys) ||
      new Set(hashes).size < hashes.length;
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
    await this.#inspect(task, {}, options);
    return (await this.#checkRedrive(task, { ...options, isResumed: true }).then(() => true, ignoreChanged)) ?? false;
  }

  async #inspect(root: FamilyTask, changes: InspectedRetry, options: CallOptions): Promise<CheckedInspection> {
    const inspection = await this.#inspector.inspect(root, changes, options);
    if (inspection.refusal !== undefined) throw inspection.refusal;
    const superseded: TaskId[] = [];
    await eachLimited(listKeyed(inspection), CHECKS_IN_FLIGHT, (child) =>
      this.#checkRedrive(child, { ...options, isResumed: true }).catch((error: unknown) =>
        isSupersededError(error) ? void superseded.push(child.taskId) : ignoreChanged(error),
      ),
    );
    return { ...inspection, superseded };
  }

  async #findDiscardedCleanUps(
    { root, family, resumed }: { readonly root: FamilyTask; readonly family: Family } & Pick<Inspection, 'resumed'>,
    options: CallOptions,
  ): Promise<readonly TaskId[]> {
    if (root.kind !== 'durable') return [];
    const { taskId } = root;
    const failed = await this.#session.connection.run(
      (client, request) => findDiscardedCleanUps(this.#inspector.toTarget(client), { taskId, family }, request),
      options,
    );
    const rerun = new Set(resumed.map((task) => task.taskId));
    return failed.filter((child) => !rerun.has(child));
  }

  /** Returns the pages that start steps over. @throws ReeveError `task_not_finished` */
  async #reset({ root, family, steps }: ResetSteps, options: CallOptions): Promise<readonly RecordPage[] | undefined> {
    if (steps.length === 0) return undefined;
    // The primary stops the tasks of a cancelled run. Those of a lost one would run beside their replacements.
    if (root.status?.outcome !== 'cancelled') await this.#requireFinished(family, steps, options);
    return family.writer?.toPages(toResets(steps, root.run + 1));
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
}

/** A sharded task or a broadcast has only one step. Starting it over is a fresh run. */
function restartsFanOut(root: FamilyTask | undefined, { resetSteps = [] }: WorkflowChanges): boolean {
  return root !== undefined && resetSteps.length > 0 && findFanOutKind(root.spec.work) !== undefined;
}

/** Leaves out the steps of workflows, whose keys may be free by the time that they are reached. */
function listKeyed({ resumed }: Inspection): readonly KeyedChild[] {
  return resumed.flatMap(({ taskId, run, keyHash, by }) =>
    keyHash !== undefined && by === 'primary' ? { taskId, run, keyHash } : [],
  );
}

/** Returns the payload of a workflow whose retry replaces its definition. */
function toCorrectedPayload({ spec: { work } }: FamilyTask, { workflow }: WorkflowChanges): object | undefined {
  return workflow && work.kind === 'handler' ? { ...(work.payload as object), workflow } : undefined;
}
