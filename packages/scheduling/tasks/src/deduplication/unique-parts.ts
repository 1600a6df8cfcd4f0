import { invariant } from '@reeve/base';
import type { TransactionPart } from '@reeve/client';
import { hasDeadline } from '../lifecycle/deadlines.ts';
import { encodeRecord, encodeStatus, encodeUnique } from '../records/codec.ts';
import type { Layout } from '../records/layout.ts';
import type { TaskId, TaskSpec, TaskStatus } from '../records/task.ts';
import { isDebounced } from './debounce.ts';
import {
  decideClaim,
  findThrottleEnd,
  isAbandoned,
  isHolding,
  type KeyHolder,
  type UniqueRecord,
} from './unique-key.ts';

/** A key as it was read, with the version that a takeover must expect. */
export interface FoundKey extends KeyHolder {
  readonly version: number;
  /** The key's children, which the next claim deletes. The holder's id is among them until it is first assigned. */
  readonly marks: readonly TaskId[];
}

/** A task's claim on its deduplication key. */
export interface Claim {
  readonly taskId: TaskId;
  readonly spec: TaskSpec;
  /** Undefined if the key was never taken or has been cleaned up. */
  readonly found: FoundKey | undefined;
  /** `primary`: the submitter may not write a status, so it asks the primary to cancel the replaced task. */
  readonly ends?: 'primary' | undefined;
  /** For a manual retry: when the task was stored. Its throttle keeps counting from then. */
  readonly storedAt?: number | undefined;
  /** Set for a manual retry, whose spec is not written again. */
  readonly isRetried?: boolean;
  /** For a manual retry: whether an earlier run has left a journal. */
  readonly hasJournal?: boolean | undefined;
}

/**
 * Builds the operations that make a task the holder of its key. A replaced holder is cancelled. The write
 * is rejected if the key changed since it was read, as when a finished holder is retried, or if a waiting holder was
 * assigned.
 */
export function buildClaimParts(layout: Layout, claim: Claim): readonly TransactionPart[] {
  const { taskId, spec, found, ends } = claim;
  const { unique } = spec;
  invariant(unique !== undefined, 'only a task with a unique key claims one');
  const path = layout.unique(unique.hash);
  const data = encodeUnique(buildRecord(claim));
  const mark = { op: 'create', path: layout.unstarted(unique.hash, taskId), data: null } as const;
  if (found === undefined) return [{ op: 'create', path, data }, mark];
  return [
    { op: 'setData', path, data, version: found.version },
    ...found.marks.map((marked) => ({ op: 'delete' as const, path: layout.unstarted(unique.hash, marked) })),
    mark,
    ...(isReplacing({ spec, found }) ? [endPart(layout, { taskId, spec, ends }, found)] : []),
  ];
}

function endPart(layout: Layout, { taskId, spec, ends }: Omit<Claim, 'found'>, holder: FoundKey): TransactionPart {
  const replaced = holder.taskId;
  if (ends === undefined && holder.hasJournal !== true) {
    const data = encodeStatus(replacedStatus(taskId, spec.submittedAt));
    return { op: 'create', path: layout.status(replaced), data };
  }
  // Ask the primary to cancel the replaced task. The claim deletes its marker, so it cannot be assigned before the
  // primary has seen this request, and then only to clean up.
  const request = { replacedBy: taskId, source: 'replacement', reason: describeReplacement(taskId) };
  return { op: 'create', path: layout.cancel(replaced), data: encodeRecord('cancellation', request) };
}

/** Whether the claim cancels a waiting holder and takes its place. */
export function isReplacing({ spec: { unique, submittedAt }, found }: Pick<Claim, 'spec' | 'found'>): boolean {
  return unique !== undefined && decideClaim(unique, found, submittedAt) === 'replace';
}

/**
 * Returns the spec to store. A replacing task keeps the place of the first task that it replaced, and its delay is
 * capped, so that debouncing cannot postpone it forever.
 */
export function buildClaimedSpec({ spec: given, found }: Pick<Claim, 'spec' | 'found'>): TaskSpec {
  const spec = withAfter(given, found);
  const { unique } = spec;
  if (unique === undefined || found === undefined) return spec;
  const follows = findPredecessor(found);
  const claimed = follows === undefined ? spec : { ...spec, unique: { ...unique, follows } };
  if (!isReplacing({ spec, found })) return claimed;
  const since = found.since ?? spec.submittedAt;
  const replacing = { ...unique, ...claimed.unique, since };
  const { replaceWithinMs } = unique;
  if (replaceWithinMs === undefined) return { ...claimed, unique: replacing };
  const notBefore = Math.min(spec.notBefore, since + replaceWithinMs);
  if (!found.storedSince) return { ...claimed, notBefore, unique: replacing };
  const due = {
    delayMs: Math.max(0, spec.notBefore - spec.submittedAt),
    latestAt: found.storedSince + replaceWithinMs,
  };
  return { ...claimed, notBefore, unique: { ...replacing, due } };
}

function withAfter(spec: TaskSpec, found: FoundKey | undefined): TaskSpec {
  if (!isDebounced(spec)) return spec;
  const { after: _, ...unique } = spec.unique;
  const after = findAfter(found);
  return { ...spec, unique: after === 'unknown' ? unique : { ...unique, after } };
}

function findAfter(found: FoundKey | undefined): NonNullable<UniqueRecord['after']> {
  if (found === undefined) return 'none';
  if (found.after === undefined) return 'unknown';
  if (found.marks.includes(found.taskId)) return found.after;
  return found.task === 'started' ? found.taskId : 'none';
}

/**
 * Returns the `after` of a manual retry. If a newer task of the key has started, both may run and `after` can name only
 * one, so it is unknown. Otherwise the task names itself, because it may have to clean up even if it is cancelled
 * before it starts.
 */
function findRetryAfter(taskId: TaskId, found: FoundKey | undefined): TaskId | undefined {
  const after = findAfter(found);
  return after === 'none' || after === taskId ? taskId : undefined;
}

/** Returns the earlier task of a key that may still run, although it was cancelled. */
function findPredecessor(found: FoundKey): TaskId | undefined {
  if (found.while === 'waiting') return undefined;
  if (found.follows !== undefined && found.marks.includes(found.taskId)) return found.follows;
  const isEnding = found.task === 'started' || found.hasJournal === true || isAbandoned(found);
  return isHolding(found) && isEnding ? found.taskId : undefined;
}

function buildRecord({ taskId, spec, found, isRetried, hasJournal, storedAt }: Claim): UniqueRecord {
  const { unique, submittedAt } = spec;
  const isReplacement = isReplacing({ spec, found });
  const isInherited = found !== undefined && (isReplacement || !isAbandoned(found));
  const since = (isReplacement ? found?.since : undefined) ?? submittedAt;
  const storedSince = isReplacement && found?.since !== undefined ? found.storedSince : 0;
  const follows = found && findPredecessor(found);
  const after = isRetried === true ? findRetryAfter(taskId, found) : findAfter(found);
  return {
    taskId,
    ...(unique?.while === undefined ? {} : { while: unique.while }),
    ...buildThrottle({ spec, found: isInherited ? found : undefined, storedAt }),
    ...(unique?.ifTaken === undefined ? {} : { since, ...(storedSince !== undefined && { storedSince }) }),
    ...(follows === undefined || follows === taskId ? {} : { follows }),
    ...(isDebounced(spec) && after !== undefined && { after }),
    ...(hasDeadline(spec) && { hasDeadline: true }),
    ...(hasJournal && { hasJournal }),
  };
}

/** Combines the task's own throttle with the one that it inherits from `found`. */
function buildThrottle({
  spec: { unique },
  found,
  storedAt,
}: Omit<Claim, 'taskId'>): Pick<UniqueRecord, 'storedUntil' | 'storedForMs'> {
  const forMs = unique?.forMs;
  const storedUntil = found === undefined ? 0 : findThrottleEnd(found);
  if (forMs === undefined) return storedUntil === 0 ? {} : { storedUntil };
  if (storedAt !== undefined) return { storedUntil: Math.max(storedUntil, storedAt + forMs) };
  return { storedUntil, storedForMs: forMs };
}

/** Builds the status of a waiting task that another task replaced. */
export function replacedStatus(taskId: TaskId, finishedAt: number): TaskStatus {
  const error = { code: 'replaced', message: describeReplacement(taskId) };
  return { outcome: 'cancelled', error, attempts: 0, finishedAt };
}

function describeReplacement(taskId: TaskId): string {
  return `replaced by task ${taskId}, which has the same unique key`;
}
