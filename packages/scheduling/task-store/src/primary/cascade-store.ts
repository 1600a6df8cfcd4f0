import type { ReadResult, RequestOptions, TransactionPart } from '@reeve/client';
import type { FinishedLink } from '@reeve/scheduler';
import {
  type Cancellation,
  findStandingCancellation,
  type HandlerCall,
  hasCleanUpSteps,
  type TaskId,
  type TaskSpec,
} from '@reeve/tasks';
import { readOutlines, readPages } from '../reads/read-pages.ts';
import { toRecordResult, toSpecResult } from '../reads/read-records.ts';
import type { Target } from '../target.ts';
import { runNumber } from '../tasks/run-guard.ts';
import { planCancelRequest, toCancellation, toChildCancellation } from '../workers/cancel-requests.ts';
import type { PrimaryTarget } from './primary-store.ts';

/** Only nesting makes a list this long, and the primary finds the nearer ancestors through their parents. */
const ANCESTORS_STORED_MAX = 32;

/** A task that has a cancellation request, or has finished as cancelled. */
export interface CancelledTask {
  readonly taskId: TaskId;
  readonly cancellation: Cancellation;
  /** The path of the request, or else of the status. */
  readonly proof: string;
  /** The czxid of its status, if it has finished. */
  readonly finishedZxid: number | undefined;
}

export interface ReadParents {
  readonly cancelled: readonly CancelledTask[];
  /** The finished tasks that may have a parent themselves. */
  readonly finishedChildren: readonly TaskId[];
}

export interface CascadeResult {
  /** Number of requests written. */
  readonly count: number;
  /** The parents that have to be read again, because they or their children changed meanwhile. */
  readonly changed: readonly TaskId[];
}

interface ReachedChild {
  readonly parent: CancelledTask;
  readonly taskId: TaskId;
}

/** The primary's reads and writes that pass a cancellation on to children. */
export class CascadeStore {
  readonly #target: PrimaryTarget;

  constructor(target: PrimaryTarget) {
    this.#target = target;
  }

  async readParents(taskIds: readonly TaskId[]): Promise<ReadParents> {
    const { client, layout } = this.#target;
    const paths = taskIds.flatMap((id) => [layout.cancel(id), layout.status(id)]);
    const results = await readOutlines(client, paths);
    const finishedChildren: TaskId[] = [];
    const cancelled = taskIds.flatMap((taskId, at): CancelledTask[] => {
      const request = toCancellation(results[2 * at]);
      const status = toRecordResult('status', results[2 * at + 1]);
      if (status.kind !== 'found')
        return request
          ? [{ taskId, cancellation: request, proof: layout.cancel(taskId), finishedZxid: undefined }]
          : [];
      // Only a worker records the parent in a status.
      if (status.value.parent !== undefined || status.value.outcome !== 'succeeded') finishedChildren.push(taskId);
      const cancellation = findStandingCancellation(status.value, request);
      if (cancellation === undefined) return [];
      return [{ taskId, cancellation, proof: layout.status(taskId), finishedZxid: status.czxid }];
    });
    return { cancelled, finishedChildren };
  }

  /** Returns those of the workflows that would only wait for their steps after a cancellation. */
  async dropWithCleanUps(taskIds: readonly TaskId[]): Promise<readonly TaskId[]> {
    const { client, layout } = this.#target;
    const found: TaskId[] = [];
    for await (const { start, results } of readPages(client, taskIds.map(layout.task))) {
      for (const [at, result] of results.entries()) {
        const spec = toSpecResult(result);
        if (spec.kind === 'found' && !hasCleanUpSteps(spec.value.work as HandlerCall))
          found.push(taskIds[start + at] as TaskId);
      }
    }
    return found;
  }

  /** Returns the links of those finished tasks through which a cascade passes. */
  async readLinks(taskIds: readonly TaskId[]): Promise<readonly FinishedLink[]> {
    const tasks = await readOutlines(this.#target.client, taskIds.map(this.#target.layout.task));
    return taskIds.flatMap((taskId, at) => {
      const spec = toSpecResult(tasks[at]);
      if (spec.kind !== 'found' || spec.value.parent === undefined || spec.value.attached === false) return [];
      return [{ taskId, parent: spec.value.parent, retriedZxid: findRetriedZxid(tasks[at]) }];
    });
  }

  /** Requests the cancellation of children, which inherit `by`, `force` and `cascade`. */
  async cancelChildren(children: readonly ReachedChild[]): Promise<CascadeResult> {
    const { client, layout, store } = this.#target;
    const paths = children.flatMap(({ taskId }) => [layout.task(taskId), layout.cancel(taskId)]);
    const results = await readOutlines(client, paths);
    const items = children
      .map((child, at) => ({ child, parts: this.#plan(child, results[2 * at], results[2 * at + 1]) }))
      .filter(({ parts }) => parts.length > 0);
    const refusals = await store.write({ items, toParts: ({ parts }) => parts });
    const changed = items.filter((_, at) => refusals[at] !== undefined).map(({ child }) => child.parent.taskId);
    return { count: items.length - changed.length, changed };
  }

  #plan({ parent, taskId }: ReachedChild, task?: ReadResult, request?: ReadResult): readonly TransactionPart[] {
    const spec = toSpecResult(task);
    // A cancellation spares a child that an operator has retried after its parent had finished.
    if (spec.kind !== 'found' || findRetriedZxid(task) > (parent.finishedZxid ?? Infinity)) return [];
    const cancellation = toChildCancellation(parent, spec.value);
    const writes = planCancelRequest(this.#target.layout.cancel(taskId), cancellation, request);
    if (writes.length === 0) return [];
    // A manual retry of either task deletes the proof or raises the version.
    return [
      { op: 'check', path: parent.proof },
      { op: 'check', path: this.#target.layout.task(taskId), version: spec.version },
      ...writes,
    ];
  }
}

/**
 * Returns `TaskSpec.ancestors` for the children of a task. It leaves out the finished ones, so that it stays short in a chain
 * of tasks that each submit their successor. A cancelled one stays, because its cascade may be on its way.
 */
export async function readAncestors(
  { client, layout }: Target,
  { taskId, spec: { parent, ancestors = [], attached } }: { readonly taskId: TaskId; readonly spec: TaskSpec },
  options?: RequestOptions,
): Promise<readonly TaskId[]> {
  if (parent === undefined || attached === false) return [];
  const line = [taskId, parent, ...ancestors];
  const paths = line.flatMap((id) => [layout.task(id), layout.cancel(id), layout.status(id)]);
  const results = await readOutlines(client, paths, options);
  let retriedZxid = 0;
  const kept = line.filter((_, at) => {
    const task = results[3 * at];
    const request = toCancellation(results[3 * at + 1]);
    const status = toRecordResult('status', results[3 * at + 2]);
    // A cancellation spares a task that an operator has retried since, and its descendants.
    const isCancelling =
      status.kind === 'found' &&
      findStandingCancellation(status.value, request) !== undefined &&
      status.czxid > retriedZxid;
    retriedZxid = Math.max(retriedZxid, findRetriedZxid(task));
    return at > 0 && task?.ok === true && (status.kind === 'missing' || isCancelling);
  });
  return kept.slice(-ANCESTORS_STORED_MAX);
}

/** Returns 0 for a task in its first run. */
function findRetriedZxid(task: ReadResult | undefined): number {
  if (task === undefined || !('stat' in task) || task.stat.version === 0) return 0;
  const spec = toSpecResult(task);
  return spec.kind === 'found' && runNumber(spec.version, spec.value) > 0 ? task.stat.mzxid : 0;
}
