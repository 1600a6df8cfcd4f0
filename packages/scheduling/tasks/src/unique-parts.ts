import { invariant } from '@reeve/base';
import type { TransactionPart } from '@reeve/client';
import { encodeCancellation, encodeStatus, encodeUnique } from './codec.ts';
import type { Layout } from './layout.ts';
import type { TaskId, TaskSpec, TaskStatus } from './task.ts';
import type { KeyHolder, UniqueRecord } from './unique-key.ts';

/** A key as it was found: who holds it, and what must not have changed when it is taken over. */
export interface FoundKey extends KeyHolder {
  readonly version: number;
  /** Tasks that are marked as given to no worker: the holder, or what is left of earlier ones. */
  readonly marks: readonly TaskId[];
}

/** A task that takes its unique key. */
export interface Claim {
  readonly taskId: TaskId;
  readonly spec: TaskSpec;
  /** Undefined where nobody has ever had the key, or the znode is tidied up. */
  readonly found: FoundKey | undefined;
  /** Who writes that a task is replaced: submitters who may write no status ask the primary for it. */
  readonly ends?: 'primary' | undefined;
}

/**
 * What makes a task the holder of its key. A holder that waits ends as cancelled: it is replaced. Refused when another has
 * taken the key since it was found, as a finished holder does that is run again; or when a worker was given one that waited.
 */
export function buildClaimParts(layout: Layout, { taskId, spec, found, ends }: Claim): readonly TransactionPart[] {
  const { unique } = spec;
  invariant(unique !== undefined, 'only a task with a unique key takes one');
  const path = layout.unique(unique.hash);
  const data = encodeUnique(recordOf({ taskId, spec, found }));
  const mark = { op: 'create', path: layout.unstarted(unique.hash, taskId), data: null } as const;
  if (found === undefined) return [{ op: 'create', path, data }, mark];
  return [
    { op: 'setData', path, data, version: found.version },
    ...found.marks.map((marked) => ({ op: 'delete' as const, path: layout.unstarted(unique.hash, marked) })),
    mark,
    ...(found.task === 'waiting' ? [endPart(layout, { taskId, spec, ends }, found.taskId)] : []),
  ];
}

function endPart(layout: Layout, { taskId, spec, ends }: Omit<Claim, 'found'>, replaced: TaskId): TransactionPart {
  if (ends === undefined) {
    const data = encodeStatus(replacedStatus(taskId, spec.submittedAt));
    return { op: 'create', path: layout.status(replaced), data };
  }
  // Without its mark it is given to no worker any more, however late the primary hears of the wish.
  return { op: 'create', path: layout.cancel(replaced), data: encodeCancellation({ replacedBy: taskId }) };
}

/** The specification of a task that takes its key: where others were replaced before it, it may not put itself off for ever. */
export function buildClaimedSpec({ spec, found }: Pick<Claim, 'spec' | 'found'>): TaskSpec {
  const withinMs = spec.unique?.replaceWithinMs;
  if (withinMs === undefined || found?.task !== 'waiting') return spec;
  return { ...spec, notBefore: Math.min(spec.notBefore, (found.since ?? spec.submittedAt) + withinMs) };
}

function recordOf({ taskId, spec: { unique, submittedAt }, found }: Claim): UniqueRecord {
  const takenUntil = Math.max(found?.takenUntil ?? 0, unique?.forMs === undefined ? 0 : submittedAt + unique.forMs);
  const since = (found?.task === 'waiting' ? found.since : undefined) ?? submittedAt;
  return {
    taskId,
    ...(unique?.while === undefined ? {} : { while: unique.while }),
    ...(takenUntil === 0 ? {} : { takenUntil }),
    ...(unique?.ifTaken === undefined ? {} : { since }),
  };
}

/** What becomes of a task that waited, when another takes its place. */
export function replacedStatus(taskId: TaskId, finishedAt: number): TaskStatus {
  const error = { code: 'replaced', message: `task ${taskId}, which has the same unique key, took its place` };
  return { outcome: 'cancelled', error, attempts: 0, finishedAt };
}
