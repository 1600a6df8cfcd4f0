import { retryBackoff } from '@reeve/attempts/retry-backoff';
import { retry } from '@reeve/base/async';
import type { WaitChecker } from '@reeve/task-store';
import {
  type DurableKind,
  isSerialKey,
  type KeyDeadlock,
  type TaskId,
  toAncestorDeadlock,
  type WakeConditions,
} from '@reeve/tasks';

/** A suspension that is about to be recorded. */
export interface Suspension {
  readonly taskId: TaskId;
  readonly parent?: TaskId | undefined;
  readonly kind: DurableKind;
  readonly wake: WakeConditions;
  readonly keptKeys: readonly string[];
  readonly isCleaningUp: boolean;
}

/** `resume`: the task runs again at once. `deadlock`: the awaited task is an ancestor, or needs a key that this one keeps. */
export type Verdict =
  | { readonly kind: 'suspend'; readonly blockedSince?: number | undefined }
  | { readonly kind: 'resume' }
  | ({ readonly kind: 'deadlock' } & KeyDeadlock);

/** Whether the suspension has to pass `checkSuspension`. */
export function mayDeadlock(suspension: Suspension): boolean {
  return listSuspects(suspension).length > 0;
}

/** Checks that a suspension will end before it is recorded. Never rejects. */
export async function checkSuspension(
  suspension: Suspension,
  createChecker: () => WaitChecker,
  signal: AbortSignal,
): Promise<Verdict> {
  try {
    // A checker caches what it has read, which may be outdated after a backoff.
    const verdict = await retry(() => checkWaits(suspension, createChecker()), { backoff: retryBackoff, signal });
    // A workflow must run its clean-up steps. The wait of its next attempt finds the deadlock, and fails only the step.
    return verdict.kind === 'deadlock' && suspension.kind === 'workflow' ? { kind: 'resume' } : verdict;
  } catch {
    // The retries end only when they are aborted.
    return { kind: 'resume' };
  }
}

/** A wait on a worker rejects with `task_deadlock` after a moment, but the attempt may be suspended before that. */
async function checkWaits(suspension: Suspension, checker: WaitChecker): Promise<Verdict> {
  const { taskId, isCleaningUp } = suspension;
  const suspects = listSuspects(suspension);
  if (suspects.length === 0) return { kind: 'suspend' };
  const ancestor = await checker.findAwaitedAncestor(taskId, suspects);
  if (ancestor !== undefined) return { kind: 'deadlock', ...toAncestorDeadlock(taskId, ancestor) };
  if (!(isCleaningUp || (await checker.hasSerialKey(taskId)))) return { kind: 'suspend' };
  const { deadlocks, blockedSince } = await checker.check(taskId, suspects);
  const [deadlock] = deadlocks.values();
  return deadlock === undefined ? { kind: 'suspend', blockedSince } : { kind: 'deadlock', ...deadlock };
}

/** The awaited tasks that may need a serial key of the task or an ancestor, or may have taken over its deduplication key. */
function listSuspects({
  keptKeys,
  isCleaningUp,
  parent,
  wake: { anyOf = [], allOf = [] },
}: Suspension): readonly TaskId[] {
  return isCleaningUp || parent !== undefined || keptKeys.some(isSerialKey) ? [...anyOf, ...allOf] : [];
}
