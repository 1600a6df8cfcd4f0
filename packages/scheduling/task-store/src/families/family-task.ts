import type { ReadResult, RequestOptions } from '@reeve/client';
import {
  type Cancellation,
  decodePendingStop,
  decodeRetried,
  isWorkflow,
  type Layout,
  type Retried,
  type Stop,
  type TaskId,
  type TaskSpec,
  type TaskStatus,
} from '@reeve/tasks';
import { readOutlines } from '../reads/read-pages.ts';
import { findRecord, readAll, toZnode } from '../reads/read-records.ts';
import type { Target } from '../target.ts';
import { runNumber, type TaskRun } from '../tasks/run-guard.ts';
import { toCancellation } from '../workers/cancel-requests.ts';

/** A member of a family, as it is stored. */
export interface FamilyTask extends TaskRun {
  readonly spec: TaskSpec;
  readonly run: number;
  readonly retried: Retried | undefined;
  /** A durable handler is `plain` until it has a journal. */
  readonly kind: 'plain' | 'durable' | 'workflow';
  /** The czxid of its journal. An older child belongs to a journal that a fresh retry has discarded. */
  readonly journalZxid: number | undefined;
  readonly status: TaskStatus | undefined;
  /** The czxid of its status. */
  readonly finishedZxid: number | undefined;
  /** Its cancellation request, if that has `cascade`. The status may not record it. */
  readonly cancelRequest?: Cancellation | undefined;
  /**
   * The earlier run's descendants that still have to stop. Set if a retry ended before it started, while it waited for
   * them.
   */
  readonly pendingStop: Stop | undefined;
}

/** Reads a task with its payload and result. Returns undefined if it is missing or unreadable. */
export async function readFamilyTask(
  { client, layout }: Target,
  taskId: TaskId,
  options?: RequestOptions,
): Promise<FamilyTask | undefined> {
  return toFamilyTask(taskId, await readAll(client, toPaths(layout, taskId), options));
}

/** Reads tasks without their large payloads and results. Leaves out those that are missing or unreadable. */
export async function readFamilyOutlines(
  { client, layout }: Target,
  taskIds: readonly TaskId[],
  options?: RequestOptions,
): Promise<readonly FamilyTask[]> {
  const paths = taskIds.flatMap((taskId) => toPaths(layout, taskId));
  const results = await readOutlines(client, paths, options);
  return taskIds.flatMap((taskId, at) => toFamilyTask(taskId, results.slice(4 * at, 4 * at + 4)) ?? []);
}

/** Whether a task may have recorded children. A fresh retry deletes the journal, but leaves the children to stop. */
export function mayBeParent({ kind, pendingStop }: FamilyTask): boolean {
  return kind !== 'plain' || pendingStop !== undefined;
}

/** The spec comes first, so that a retry between the reads cannot give the new run the status of the old one. */
function toPaths(layout: Layout, taskId: TaskId): readonly string[] {
  return [layout.task(taskId), layout.status(taskId), layout.stepsOf(taskId), layout.cancel(taskId)];
}

function toFamilyTask(taskId: TaskId, [znode, end, journal, cancel]: readonly ReadResult[]): FamilyTask | undefined {
  const spec = findRecord('spec', znode);
  if (spec === undefined || znode === undefined || !('data' in znode)) return undefined;
  const request = toCancellation(cancel);
  const journalZxid = toZnode(journal)?.stat.czxid;
  const status = findRecord('status', end);
  return {
    taskId,
    znode,
    spec,
    run: runNumber(znode.stat.version, spec),
    retried: znode.stat.version === 0 ? undefined : decodeRetried(znode.data),
    kind: isWorkflow(spec) ? 'workflow' : journalZxid === undefined ? 'plain' : 'durable',
    journalZxid,
    status,
    finishedZxid: toZnode(end)?.stat.czxid,
    cancelRequest: request?.cascade === true ? request : undefined,
    pendingStop: znode.stat.version === 0 ? undefined : decodePendingStop(znode.data, status),
  };
}
