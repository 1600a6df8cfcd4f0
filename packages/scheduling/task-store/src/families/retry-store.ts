import { codeOf, eachLimited } from '@reeve/base';
import type { TransactionPart } from '@reeve/client';
import {
  decideStop,
  decodeFamilyRequest,
  hasSerialKey,
  listAssignmentPaths,
  type PrepareRequest,
  type ResumeRequest,
  type Retried,
  type TaskId,
  toPagePart,
  type Work,
} from '@reeve/tasks';
import type { TimedTarget } from '../primary/primary-store.ts';
import { readZnode } from '../reads/read-records.ts';
import { TaskStoreError } from '../task-store-error.ts';
import { toRunCheck } from '../tasks/run-guard.ts';
import { TaskChangesStore } from '../tasks/task-changes-store.ts';
import { listDueChildren } from './due-children.ts';
import { FamilyLog, type TaskLog } from './family-log.ts';
import { type FamilyTask, mayBeParent, readFamilyTask } from './family-task.ts';
import type { FamilyTarget } from './id-scan.ts';
import { planTaskRetry } from './plan-task-retry.ts';
import { listPredecessors } from './predecessors.ts';
import { restartTask } from './restart-store.ts';
import { planStop } from './stop-plan.ts';

const RETRIES_IN_FLIGHT = 16;
/** Each conflict means that the task or its deduplication key has changed since the read. */
const CONFLICTS_MAX = 5;

/** What a request needs next. */
export type RequestProgress =
  /** It is deleted. */
  | { readonly kind: 'done' }
  /** The task may be assigned, after `resumeChildren`. */
  | { readonly kind: 'ready' }
  /** Examine it again when these tasks have finished, or at once if there are none. */
  | { readonly kind: 'waiting'; readonly taskIds: readonly TaskId[] };

export interface RetryStoreOptions extends FamilyTarget, TimedTarget {
  /** Called for a child that keeps its outcome, because it cannot be retried. */
  readonly onSkipped: (taskId: TaskId, reason: string) => void;
}

interface Resumption extends Pick<ResumeRequest, 'run' | 'payload' | 'command'> {
  readonly retried: Retried;
  /** The retry is meant for the run in which this task was read. */
  readonly parent: FamilyTask;
  /** If set, one of these znodes must exist. A parent's version does not show that it has finished, but its assignment does. */
  readonly fences?: readonly string[] | undefined;
}

const AGAIN: RequestProgress = { kind: 'waiting', taskIds: [] };

/**
 * The primary's part of the retry of a family. Every step starts from what is stored, and every write is fenced and
 * conditional, so a new primary simply repeats the calls.
 */
export class RetryStore {
  readonly #options: RetryStoreOptions;

  constructor(options: RetryStoreOptions) {
    this.#options = options;
  }

  /** Carries out as much of a task's request as is possible before the task gets a worker. */
  async examine(taskId: TaskId): Promise<RequestProgress> {
    const { client, layout } = this.#options;
    // The task is read before the request. If a later retry replaces the request in between, the check of the task's
    // version fails.
    const [task, stored] = await Promise.all([
      readFamilyTask(this.#options, taskId),
      readZnode(client, layout.request(taskId)),
    ]);
    if (stored === undefined) return { kind: 'done' };
    const request = decodeFamilyRequest(stored.data);
    if (task === undefined || request?.run !== task.run) return this.#drop(taskId, task);
    if (request.do === 'restart') {
      const isDone = await restartTask(this.#options, { task, request, at: stored.stat.ctime });
      return isDone
        ? this.#drop(taskId, await readFamilyTask(this.#options, taskId).then((now) => keepRun(task, now)))
        : AGAIN;
    }
    return request.do === 'prepare' ? this.#prepare(task, request) : this.#resumeStep(task, request);
  }

  /** Retries the failed children of a durable task, and deletes its request. A task with concurrency keys has them by now. */
  async resumeChildren(taskId: TaskId): Promise<RequestProgress> {
    const parent = await readFamilyTask(this.#options, taskId);
    if (parent?.kind !== 'durable' || parent.finishedZxid !== undefined) return this.#drop(taskId, parent);
    const isDeep = parent.retried?.flags?.fromRelease !== undefined;
    const log = await this.#readLog(parent, { isDeep });
    const { now: children, later } = listDueChildren(log);
    if (!(await this.#leaveToWorker(log, later))) return AGAIN;
    const siblings = new Set(log.family?.children);
    const { at = this.#options.now(), by } = parent.retried ?? {};
    const retried = { at, ...(by !== undefined && { by }), resumedBy: { taskId, redriven: parent.run } };
    const holders: TaskId[] = [];
    await eachLimited(toSequences(children), RETRIES_IN_FLIGHT, async (sequence) => {
      for (const { taskId: child, run } of sequence) {
        const refusal = await this.#resume(child, { run, retried, parent });
        // A sibling with the same deduplication key is running. Wait for it, and then retry this child.
        if (refusal?.facts.code === 'key_taken' && siblings.has(refusal.facts.taskId))
          return void holders.push(refusal.facts.taskId);
        // The parent was moved or retried meanwhile, so its request is examined again.
        if (refusal?.facts.code === 'task_contended' && refusal.facts.taskId === taskId) return;
        if (refusal !== undefined) this.#options.onSkipped(child, refusal.code);
      }
    });
    return holders.length > 0 ? { kind: 'waiting', taskIds: holders } : this.#drop(taskId, parent);
  }

  /** The primary does not look for the children of plain tasks. Their plan stores nothing, and the client has checked it. */
  #readLog(task: FamilyTask, options: { readonly isDeep: boolean }): Promise<TaskLog> {
    const { client, layout } = this.#options;
    return new FamilyLog({ client, layout }, options).read(task);
  }

  /** Records children as due, so that they resume when the handler submits them again. Returns false after a conflict. */
  #leaveToWorker({ stored: parent, family }: TaskLog, children: readonly FamilyTask[]): Promise<boolean> {
    const run = parent.run + (parent.spec.restarted?.count ?? 0);
    const due = children.map(({ taskId, finishedZxid = 0 }) => ({ kind: 'due', run, taskId, finishedZxid }) as const);
    const check = toRunCheck(this.#options.layout, parent);
    return this.#write(family?.writer?.toPages(due).map((page) => [check, toPagePart(page)]) ?? []);
  }

  async #prepare(task: FamilyTask, { stop }: PrepareRequest): Promise<RequestProgress> {
    const { unfinished = [], writes = [] } =
      stop === undefined ? {} : await planStop(this.#options, { parent: task, stop });
    if (!(await this.#write(writes))) return AGAIN;
    if (task.finishedZxid !== undefined) return this.#drop(task.taskId, task);
    if (unfinished.length > 0) return { kind: 'waiting', taskIds: unfinished };
    if (task.kind !== 'durable') return this.#drop(task.taskId, task);
    // A parent with concurrency keys resumes its children only once it holds those keys. Otherwise they would run
    // beside the task that holds them now.
    return task.spec.keys === undefined ? this.resumeChildren(task.taskId) : { kind: 'ready' };
  }

  /** A worker may ask only for a child of a task that is running. It learns of a refusal from the deletion of its request. */
  async #resumeStep(
    task: FamilyTask,
    { run, resumedBy, holder, payload, command }: ResumeRequest,
  ): Promise<RequestProgress> {
    const parent = await readFamilyTask(this.#options, resumedBy.taskId as TaskId);
    const isRunning = parent?.run === resumedBy.redriven && !parent.finishedZxid;
    const isOwn = isRunning && [parent.taskId, ...listPredecessors(parent.spec)].some((id) => id === task.spec.parent);
    if (!isOwn) return this.#drop(task.taskId, task);
    const retried = { at: this.#options.now(), resumedBy };
    const refusal = await this.#resume(task.taskId, {
      run,
      retried,
      parent,
      fences: holder && listAssignmentPaths(this.#options.layout, parent.taskId, holder),
      payload,
      command,
    });
    const isOutdated = refusal?.facts.code === 'task_contended' && refusal.facts.taskId === parent.taskId;
    if (refusal !== undefined && !isOutdated) this.#options.onSkipped(task.taskId, refusal.code);
    return refusal === undefined ? AGAIN : this.#drop(task.taskId, task);
  }

  /** Retries one run of a task. Does nothing if that run is over, or the task is deleted. Returns why it was refused. */
  async #resume(taskId: TaskId, resumption: Resumption): Promise<Refusal | undefined> {
    const { run, retried, parent, fences = [] } = resumption;
    const { client, layout, store } = this.#options;
    for (let conflicts = 0; conflicts < CONFLICTS_MAX; conflicts += 1) {
      const task = await readFamilyTask(this.#options, taskId);
      if (task?.run !== run) return undefined;
      try {
        const work = toChangedWork(task, resumption);
        const { flags = {} } = parent.retried ?? {};
        const log = await this.#readLog(task, { isDeep: flags.fromRelease !== undefined });
        const { plan, write } = await planTaskRetry(log, { ...flags, hasNewPayload: work !== undefined });
        if (plan.refused !== undefined) return toRefusal('retry_refused');
        const request = toPrepareRequest(task, write);
        const parts = await new TaskChangesStore(client, layout).planResume(task, { ...write, retried, request, work });
        const checks = [
          toRunCheck(layout, parent),
          ...fences.slice(0, 1).map((path) => ({ op: 'check', path }) as const),
        ];
        const [refusal] = await store.write({ items: [[...checks, ...parts]], toParts: (own) => own });
        if (refusal?.part === 1 && fences.length > 1)
          return this.#resume(taskId, { ...resumption, fences: fences.slice(1) });
        if (refusal !== undefined && refusal.part < checks.length)
          return new TaskStoreError({ code: 'task_contended', taskId: parent.taskId });
        if (refusal === undefined) return undefined;
      } catch (error) {
        if (error instanceof TaskStoreError && error.code !== 'deposed') return error;
        if (codeOf(error) === 'no_auth') return toRefusal('no_auth');
        throw error;
      }
    }
    return new TaskStoreError({ code: 'task_contended', taskId });
  }

  async #drop(taskId: TaskId, task: FamilyTask | undefined): Promise<RequestProgress> {
    const { layout } = this.#options;
    const checks = task === undefined ? [] : [toRunCheck(layout, task)];
    const isDeleted = await this.#write([[...checks, { op: 'delete', path: layout.request(taskId) }]]);
    return isDeleted ? { kind: 'done' } : AGAIN;
  }

  /** Returns whether all writes took effect. */
  async #write(items: readonly (readonly TransactionPart[])[]): Promise<boolean> {
    const refusals = await this.#options.store.write({ items, toParts: (parts) => parts });
    return refusals.every((refusal) => refusal === undefined);
  }
}

/**
 * Chooses the version against which the request is deleted: the new one, which the restart has raised, unless a manual
 * retry has begun another run. The old version then fails the check, and that run's request stays.
 */
function keepRun(before: FamilyTask, now: FamilyTask | undefined): FamilyTask {
  return now?.run === before.run ? now : before;
}

type OtherCode = 'no_auth' | 'retry_refused';
type Refusal = TaskStoreError | { readonly code: OtherCode; readonly facts: { readonly code: OtherCode } };

function toRefusal(code: OtherCode): Refusal {
  return { code, facts: { code } };
}

/** A handler stays that handler, and a command a command. */
function toChangedWork({ spec: { work } }: FamilyTask, { payload, command }: Resumption): Work | undefined {
  if (work.kind === 'command') return command && { ...command, kind: work.kind };
  return payload === undefined ? undefined : { kind: work.kind, handler: work.handler, payload };
}

/** Returns the request that goes with the retry of a finished task, if the primary has anything to do before its next run. */
export function toPrepareRequest(
  task: FamilyTask,
  { fresh, isParent = mayBeParent(task) }: { readonly fresh?: boolean | undefined; readonly isParent?: boolean },
): PrepareRequest | undefined {
  const stop = isParent ? decideStop(task, { fresh }) : undefined;
  return stop === undefined && task.kind !== 'durable'
    ? undefined
    : { do: 'prepare', run: task.run + 1, ...(stop && { stop }) };
}

/** Children that have a serial key, or share a deduplication key, are retried one by one. */
function toSequences<Child extends FamilyTask>(children: readonly Child[]): Iterable<readonly Child[]> {
  const toName = ({ taskId, spec }: Child) => (hasSerialKey(spec) ? 'serial' : (spec.unique?.hash ?? taskId));
  return Map.groupBy(children, toName).values();
}
