/* Decides whether a finished task may be retried, and how. Writes nothing. */

import type { Coordination, RequestOptions } from '@reeve/client';
import { hasWorkOf, listWorkAfter, type RetryPlan } from '@reeve/run-log';
import {
  FamilyLog,
  type FamilyTask,
  listOwnReleases,
  loadWorkflows,
  planTaskRetry,
  type RetryWrite,
  readFamilyOutlines,
  type TaskLog,
} from '@reeve/task-store';
import { decideStop, type TaskId } from '@reeve/tasks';
import { toStepLabel } from '@reeve/tasks/journal';
import type { Workflow } from '@reeve/workflows';
import type { CallOptions } from '../connection/call.ts';
import type { Session } from '../connection/session-access.ts';
import { encryptCorrection } from '../encryption/work.ts';
import { ReeveError } from '../reeve-error.ts';
import type { RetryFlags } from '../results/task-handle.ts';
import { invalidArgument } from '../submit/argument-checks.ts';
import { shareScan } from './family-session.ts';
import {
  followedError,
  forceAloneError,
  NAMED_MAX,
  notRootError,
  refusedError,
  unknownStartError,
} from './retry-errors.ts';

/** A bulk retry asks about the children of one parent in a row. */
const PARENTS_KEPT = 16;
/** Deleting and resubmitting ids can form a cycle. */
const DEPTH_MAX = 100;

export interface PlanRequest extends RetryFlags {
  /** A corrected definition of the workflow. */
  readonly workflow?: Workflow | undefined;
  /** Set if the task's parent asks, and so receives the new outcome. */
  readonly isByParent?: boolean | undefined;
  /** Set if it resumes with the flags of its parent's retry, whose release it need not have. */
  readonly isResumed?: boolean | undefined;
  readonly hasNewPayload?: boolean | undefined;
}

export interface AcceptedRetry {
  readonly log: TaskLog;
  readonly plan: Exclude<RetryPlan, { readonly inPlace: unknown }>;
  readonly write: RetryWrite;
  /** The corrected definition, as it is to be stored. */
  readonly workflow: Workflow | undefined;
}

/** Use one instance per operation. */
export class RetryPlanner {
  readonly #session: Session;
  readonly #toTarget: ReturnType<typeof shareScan>;
  readonly #parents = new Map<TaskId, Promise<TaskLog | undefined>>();

  constructor(session: Session) {
    this.#session = session;
    this.#toTarget = shareScan(session);
  }

  /** Calls `visit` with the log of each task, as deep as a retry with these flags needs it. */
  visitLogs(
    tasks: readonly FamilyTask[],
    { isDeep, ...options }: CallOptions & { readonly isDeep: boolean },
    visit: (log: TaskLog) => Promise<void>,
  ): Promise<void> {
    return this.#session.connection.run(
      (client, request) => new FamilyLog(this.#toTarget(client), { ...request, isDeep }).visit(tasks, visit),
      options,
    );
  }

  readLog(task: FamilyTask, { isDeep, ...options }: CallOptions & { readonly isDeep: boolean }): Promise<TaskLog> {
    return this.#session.connection.run(
      (client, request) => new FamilyLog(this.#toTarget(client), { ...request, isDeep }).read(task),
      options,
    );
  }

  async #encrypt(
    corrected: Workflow,
    { taskId, spec: { work, encryptionKeyId: keyId } }: FamilyTask,
  ): Promise<Workflow> {
    if (keyId === undefined || work.kind === 'command') return corrected;
    return encryptCorrection(corrected, work, { keyring: this.#session.connection.keyring, keyId, scope: taskId });
  }

  /** @throws ReeveError `retry_refused`; `invalid_argument` for an unknown step or release; `task_not_finished`, `task_not_resumable` */
  async plan(log: TaskLog, request: PlanRequest, options: CallOptions): Promise<AcceptedRetry> {
    const { taskId, stored } = log;
    if (request.force && !request.isResumed && !repeatsWork(request)) throw forceAloneError();
    const corrected = request.workflow && (await this.#encrypt(request.workflow, stored));
    const correction = corrected && log.workflow && (await loadWorkflows()).applyCorrection(log.workflow, corrected);
    const from = request.from === undefined ? undefined : toStepLabel(request.from);
    if (!request.isResumed && !correction?.changed.includes(from ?? '')) requireStart(log, { ...request, from });
    if (!request.isByParent && !request.isResumed) await this.#checkAlone(stored, request, options);
    const starts = log.calls.flatMap(({ name }) => (name === from ? name : []));
    const { plan, write } = await planTaskRetry(log, { ...request, from: starts, correction });
    if (plan.refused !== undefined) {
      const reason = plan.refused === 'undo_not_run' ? plan.refused : 'work_in_place';
      throw refusedError(taskId, { reason, inPlace: plan.inPlace, isCorrected: correction !== undefined });
    }
    if (request.fresh !== true) requireReplaceable(log, plan);
    return { log, plan, write, workflow: correction?.workflow };
  }

  /** Refuses to retry a child without a parent that has its outcome, or that may have replaced it. */
  async #checkAlone(task: FamilyTask, request: PlanRequest, options: CallOptions): Promise<void> {
    const { taskId, spec, status, finishedZxid } = task;
    const root = await this.#findRoot(task, options);
    if (root !== undefined) throw notRootError(taskId, root);
    if (request.keep || request.repeatCaught || repeatsWork(request) || status?.outcome === 'succeeded') return;
    const parent = spec.parent === undefined ? undefined : await this.#readParent(spec.parent, options);
    if (parent?.kind !== 'plain' || finishedZxid === undefined) return;
    const followers = listWorkAfter(parent, finishedZxid, NAMED_MAX);
    if (followers.length > 0) throw followedError(taskId, followers);
  }

  /** Returns the topmost ancestor whose retry has to take the place of this task's. */
  async #findRoot(task: FamilyTask, options: CallOptions): Promise<TaskId | undefined> {
    let root: FamilyTask | undefined;
    for (let [child, depth] = [task, 0]; depth < DEPTH_MAX; depth += 1) {
      const { parent, attached } = child.spec;
      const log = parent === undefined || attached === undefined ? undefined : await this.#readParent(parent, options);
      if (log === undefined || !(await ownsOutcome(log, child))) break;
      [root, child] = [log.stored, log.stored];
    }
    return root?.taskId;
  }

  #readParent(taskId: TaskId, options: CallOptions): Promise<TaskLog | undefined> {
    const read = async (client: Coordination, request: RequestOptions) => {
      const target = this.#toTarget(client);
      const [parent] = await readFamilyOutlines(target, [taskId], request);
      return parent && new FamilyLog(target, request).read(parent);
    };
    const log = this.#parents.getOrInsertComputed(taskId, () => this.#session.connection.run(read, options));
    if (this.#parents.size > PARENTS_KEPT) this.#parents.delete(this.#parents.keys().next().value as TaskId);
    return log;
  }
}

/** Whether a retry may repeat work that has succeeded, and so has to read inside it. */
export function repeatsWork({ from, fromRelease, fresh, workflow }: PlanRequest): boolean {
  return fresh === true || (from ?? fromRelease ?? workflow) !== undefined;
}

/** Whether the task has the call that `from` names, or work of the release. */
export function hasStart({ kind, calls, stored }: TaskLog, { from, fromRelease }: RetryFlags): boolean {
  if (from !== undefined) return kind !== 'plain' && calls.some(({ name }) => name === toStepLabel(from));
  if (fromRelease === undefined) return true;
  return listOwnReleases(stored).includes(fromRelease) || calls.some((call) => hasWorkOf(call, fromRelease));
}

/** The names that `from` accepts for the task, without those of items. */
export function listStartNames({ kind, calls, workflow }: TaskLog): readonly string[] {
  const isNamed = ({ name }: { name: string }) =>
    workflow ? Object.hasOwn(workflow.steps, name) : !name.startsWith('reeve:');
  return kind === 'plain' ? [] : calls.filter(isNamed).map(({ name }) => name);
}

function requireStart(log: TaskLog, flags: RetryFlags): void {
  if (hasStart(log, flags)) return;
  const { from } = flags;
  const undoes = from === undefined ? undefined : log.workflow?.steps[from]?.undoes;
  if (undoes !== undefined) {
    const advice = `Name the step that it undoes, "${undoes}". Any retry completes an undo that has failed.`;
    throw invalidArgument(`Cannot retry from the undo step "${from}".`, { advice });
  }
  throw unknownStartError(
    flags,
    from === undefined ? log.calls.flatMap(({ releases = [] }) => releases) : listStartNames(log),
  );
}

/** Whether a durable parent or workflow has received the child's outcome, or has ended and decides about it in its own retry. */
async function ownsOutcome({ stored, calls, workflow, family }: TaskLog, child: FamilyTask): Promise<boolean> {
  const [link] = family?.record.listLinksTo(child.taskId) ?? [];
  if (link === undefined) return stored.kind === 'workflow';
  // An undo is no call, and completing it alone is how an operator refunds an order without reviving it.
  if (stored.kind === 'workflow')
    return workflow?.steps[(await loadWorkflows()).readKeyStep(link.key)]?.undoes === undefined;
  const call = calls.find(({ task }) => task?.taskId === child.taskId);
  const isDetached = child.spec.attached !== true && call?.undo === undefined;
  if (child.status?.outcome === 'succeeded') return !isDetached;
  if (call === undefined || call.order !== undefined) return true;
  return !isDetached && stored.status !== undefined && stored.status.outcome !== 'succeeded';
}

/** A child that is still running would run beside its replacement, unless the primary stops it with a cancelled run. */
function requireReplaceable(log: TaskLog, { reopen, discard }: AcceptedRetry['plan']): void {
  const replaced = [...reopen, ...discard].filter(({ renewed, childId }) => renewed && childId !== undefined);
  const logs = replaced.length === 0 ? undefined : indexLogs(log);
  for (const { taskId, childId, name, state } of replaced) {
    const [parent, child] = [logs?.get(taskId), logs?.get(childId as TaskId)?.stored];
    const isStopping = child?.spec.cleanUp === true && parent && decideStop(parent.stored)?.cancellation !== undefined;
    if (state === 'open' && child !== undefined && child.status === undefined && !isStopping) {
      const facts = {
        code: 'task_not_finished',
        taskId: child.taskId,
        advice: 'Wait for that task, or cancel it.',
      } as const;
      throw new ReeveError(facts, `Cannot start "${name}" over: its task ${childId} is unfinished.`);
    }
    if (
      parent?.family?.record.listLinksTo(childId as TaskId).every(({ inferred }) => inferred) &&
      parent.kind === 'durable'
    ) {
      const message = `Task ${taskId} cannot start its children over, because their keys were not recorded. Retry it with \`fresh\` (--fresh).`;
      throw new ReeveError({ code: 'task_not_resumable', taskId }, message);
    }
  }
}

/** Returns the logs of a task and of the descendants that it has, parents first. */
export function indexLogs(root: TaskLog): ReadonlyMap<TaskId, TaskLog> {
  const logs = new Map([[root.taskId, root]]);
  for (const { calls } of logs.values())
    for (const { task } of calls) if (task !== undefined && !logs.has(task.taskId)) logs.set(task.taskId, task);
  return logs;
}
