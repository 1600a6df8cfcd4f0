import type { RequestOptions, TransactionPart } from '@reeve/client';
import {
  buildCancellation,
  type Cancellation,
  decideStop,
  type FamilyEntry,
  FamilyRecord,
  hasStandingWork,
  isSettledChild,
  type JournalEntry,
  listOwnTasks,
  listUndoableChildKeys,
  listUndoneChildKeys,
  mayHaveHadEffect,
  RecordError,
  type Stop,
  type TaskId,
} from '@reeve/tasks';
import { applyRepeatCaught, buildSettledCheck } from '@reeve/tasks/journal';
import { planCancelRequest, toChildCancellation } from '../cancel-requests.ts';
import { readJournalZnodes } from '../read-journal.ts';
import { readAll } from '../read-records.ts';
import { type FamilyTask, mayBeParent, readFamilyOutlines } from './family-task.ts';
import type { FamilyTarget } from './id-scan.ts';
import { createRecord, isInferred, type PageWriter, readStoredRecord } from './record-pages.ts';

/** The record of a parent. */
export interface Family {
  readonly record: FamilyRecord;
  /** The children of all its runs, also of those that a fresh retry has discarded. */
  readonly children: readonly TaskId[];
  /** Undefined if it has no record yet. */
  readonly writer: PageWriter | undefined;
}

/** What the retry of a durable task does with its children. */
export interface ResumedChildren {
  /** The children to retry, in the order of their submits. */
  readonly children: readonly FamilyTask[];
  /** The task's journal. */
  readonly entries: readonly JournalEntry[];
  /** Also true if an earlier retry has asked for it, and ended without an attempt. */
  readonly repeatsCaught: boolean;
}

interface ResumedRun {
  readonly parent: FamilyTask;
  readonly family: Family;
  readonly run: number;
  /** For a retry that is not stored yet. */
  readonly repeatCaught?: boolean | undefined;
}

export interface StopPlan {
  /** The descendants to wait for. */
  readonly unfinished: readonly TaskId[];
  /** One write for each of them that has no sufficient cancellation request yet. */
  readonly writes: readonly (readonly TransactionPart[])[];
}

/** Reads families through their records. */
export class FamilyStore {
  readonly #target: FamilyTarget;

  constructor(target: FamilyTarget) {
    this.#target = target;
  }

  async read(parent: FamilyTask, options?: RequestOptions): Promise<Family> {
    const stored = await readStoredRecord(this.#target, parent, options);
    return toFamily(parent, stored?.entries ?? [], stored?.writer);
  }

  /** Reads or creates the record for an attempt of its parent. Leaves out inferred links, so that its replay replaces them. */
  async open(parent: FamilyTask, options?: RequestOptions): Promise<Family & { readonly writer: PageWriter }> {
    const stored = await readStoredRecord(this.#target, parent, options);
    const writer = stored?.writer ?? (await createRecord(this.#target, parent, options));
    return { ...toFamily(parent, stored?.entries.filter((entry) => !isInferred(entry)) ?? [], writer), writer };
  }

  /**
   * Lists the children that the given run of a durable task retries: those that did not succeed, unless its handler
   * cancelled them or built on their failure. Those that are still being cancelled with it count too, as do those that a
   * retry from a release repairs. A detached child counts only if it has an `undo`.
   */
  async listResumed(
    { parent, family, run, repeatCaught }: ResumedRun,
    options?: RequestOptions,
  ): Promise<ResumedChildren> {
    const { taskId } = parent;
    const journal = await this.#readJournal(taskId, options);
    const retried = repeatCaught === true ? { repeatCaughtRun: run } : parent.retried;
    const stored = (journal?.znodes ?? []).map(({ entry }) => entry);
    const entries = applyRepeatCaught(stored, { loadedRun: journal?.record.run ?? run, retried });
    const isSettled = buildSettledCheck(entries);
    const isStopping = decideStop(parent)?.cancellation !== undefined;
    const linked = listOwnTasks(family.record.entries.filter((entry) => entry.run >= 0));
    const hasFailed = ({ taskId: child, spec, status }: FamilyTask) =>
      !isSettled(child, status) && (status ? !isSettledChild(status) : isStopping && spec.attached === true);
    const undoable = findChildIds(family, listUndoableChildKeys(entries));
    const children = (await readFamilyOutlines(this.#target, linked, options))
      .filter((child) => child.spec.parent === taskId && (child.spec.attached === true || undoable.has(child.taskId)))
      .filter((child) => hasFailed(child) || family.record.findRepair(child) !== undefined)
      .filter((child) => !isResumedFor(child, { taskId, redriven: run }))
      .sort((a, b) => a.znode.stat.czxid - b.znode.stat.czxid || (a.spec.position ?? 0) - (b.spec.position ?? 0));
    return { children, entries, repeatsCaught: entries !== stored };
  }

  /** Whether a finished durable task has left nothing in place that it would repeat if it started over. */
  async canStartOver(task: FamilyTask, options?: RequestOptions): Promise<boolean> {
    const { client, layout } = this.#target;
    const journal = await readJournalZnodes(client, { layout, taskId: task.taskId }, options);
    const entries = (journal?.znodes ?? []).map(({ entry }) => entry);
    if (task.status?.error?.undoFailed || hasStandingWork(entries)) return false;
    const family = await this.read(task, options);
    const undone = findChildIds(family, listUndoneChildKeys(entries));
    const others = listOwnTasks(family.record.entries).filter((taskId) => !undone.has(taskId));
    const children = await readFamilyOutlines(this.#target, others, options);
    const hasLeftNothing = (child: FamilyTask) => child.kind === 'plain' && !mayHaveHadEffect(child);
    return children.length === others.length && children.every(hasLeftNothing);
  }

  /** Plans the cancellation of what a finished run has left running. The writes fail if the parent has changed since its read. */
  async planStop(parent: FamilyTask, stop: Stop, options?: RequestOptions): Promise<StopPlan> {
    const { client, layout } = this.#target;
    const guard = { op: 'check', path: layout.task(parent.taskId), version: parent.znode.stat.version } as const;
    const [unfinished, writes] = [[] as TaskId[], [] as TransactionPart[][]];
    // The map visits each task once, because deleting and resubmitting ids can make a task its own ancestor.
    const runs = new Map([[parent.taskId, { task: parent, stop }]]);
    for (const { task, stop: own } of runs.values()) {
      const children = await this.#listStopped(task, own, options);
      for (const child of children) {
        if (child.status?.outcome === 'succeeded' || !mayBeParent(child)) continue;
        const next = decideStop(child, own);
        if (next !== undefined && !runs.has(child.taskId)) runs.set(child.taskId, { task: child, stop: next });
      }
      const running = children.filter((child) => child.finishedZxid === undefined && !isSpared(child, task, own));
      const paths = running.map(({ taskId }) => layout.cancel(taskId));
      for (const [at, request] of (await readAll(client, paths, options)).entries()) {
        const child = running[at] as FamilyTask;
        unfinished.push(child.taskId);
        // Wait for a clean-up step without cancelling it, unless the cancellation is forced.
        if (child.spec.cleanUp && own.cancellation?.force !== true) continue;
        const parts = planCancelRequest(paths[at] as string, toStopRequest(task.taskId, own, child), request);
        const check = { op: 'check', path: layout.task(child.taskId), version: child.znode.stat.version } as const;
        if (parts.length > 0) writes.push([guard, check, ...parts]);
      }
    }
    return { unfinished, writes };
  }

  /** A record lacks the children of a plain task, and those that were submitted inside a step. Only `cascade` reaches them. */
  async #listStopped(parent: FamilyTask, stop: Stop, options?: RequestOptions): Promise<readonly FamilyTask[]> {
    const isCascading = stop.cancellation?.cascade === true && parent.kind !== 'workflow';
    const { children } = await this.read(parent, options);
    const loose = isCascading ? await this.#target.scan.listCandidates(parent.taskId, options) : [];
    return (await readFamilyOutlines(this.#target, [...new Set([...children, ...loose])], options)).filter(
      ({ spec }) => spec.parent === parent.taskId && (spec.cleanUp ?? spec.attached ?? isCascading),
    );
  }

  /** Returns undefined for an unreadable journal. The worker reports that error when it loads the journal. */
  async #readJournal(taskId: TaskId, options?: RequestOptions): ReturnType<typeof readJournalZnodes> {
    const { client, layout } = this.#target;
    try {
      return await readJournalZnodes(client, { layout, taskId }, options);
    } catch (error) {
      if (error instanceof RecordError) return undefined;
      throw error;
    }
  }
}

/** The ids of the tasks that have been linked under these keys. */
export function findChildIds({ record }: Family, keys: readonly string[]): ReadonlySet<TaskId> {
  return new Set(keys.flatMap((key) => record.listTasks(key).map(({ taskId }) => taskId)));
}

/** Whether the latest retry of a task was made for this run of its parent. */
export function isResumedFor({ retried }: FamilyTask, run: { taskId: string; redriven: number }): boolean {
  return retried?.resumedBy?.taskId === run.taskId && retried.resumedBy.redriven === run.redriven;
}

export function toFamily(parent: FamilyTask, entries: readonly FamilyEntry[], writer: PageWriter | undefined): Family {
  const record = new FamilyRecord({ run: parent.run, freshRun: findFreshRun(parent) }, entries);
  return { record, children: listOwnTasks(entries), writer };
}

/** The links of a durable task name the run that began its journal, which counts restarts as well as manual retries. */
function findFreshRun({ retried, spec: { restarted } }: FamilyTask): number | undefined {
  if (restarted === undefined) return retried?.freshRun;
  return Math.max(restarted.firstRun, (retried?.freshRun ?? 0) + restarted.count);
}

/**
 * Whether an operator has retried the child since the parent's run finished, so that it keeps running. A retry that the
 * run itself requested can be applied that late too, and does not count.
 */
function isSpared(child: FamilyTask, parent: FamilyTask, { run: redriven, finishedZxid }: Stop): boolean {
  return (
    child.run > 0 && child.znode.stat.mzxid > finishedZxid && !isResumedFor(child, { taskId: parent.taskId, redriven })
  );
}

function toStopRequest(parent: TaskId, { cancellation }: Stop, child: FamilyTask): Cancellation {
  if (cancellation !== undefined) return toChildCancellation({ taskId: parent, cancellation }, child.spec);
  return buildCancellation('parent', { reason: `parent task ${parent} was retried from the start` });
}
