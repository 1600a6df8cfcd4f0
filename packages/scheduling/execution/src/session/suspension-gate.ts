import { retryBackoff } from '@reeve/attempts/retry-backoff';
import { retry } from '@reeve/base/async';
import type { Coordination } from '@reeve/client';
import { WaitChecker } from '@reeve/task-store';
import {
  type DurableKind,
  isSerialKey,
  type KeyDeadlock,
  type Layout,
  type TaskId,
  toAncestorDeadlock,
  type WakeConditions,
} from '@reeve/tasks';

export interface SuspensionGateOptions {
  readonly client: Coordination;
  readonly layout: Layout;
}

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

/** Checks that a suspension will end before it is recorded. */
export class SuspensionGate {
  readonly #options: SuspensionGateOptions;

  constructor(options: SuspensionGateOptions) {
    this.#options = options;
  }

  /** Whether the suspension needs no `check`. */
  isOpen(suspension: Suspension): boolean {
    return listSuspects(suspension).length === 0;
  }

  /** Never rejects. */
  async check(suspension: Suspension, signal: AbortSignal): Promise<Verdict> {
    try {
      const verdict = await retry(() => this.#checkWaits(suspension), { backoff: retryBackoff, signal });
      // A workflow must run its clean-up steps. The wait of its next attempt finds the deadlock, and fails only the step.
      return verdict.kind === 'deadlock' && suspension.kind === 'workflow' ? { kind: 'resume' } : verdict;
    } catch {
      // The retries end only when they are aborted.
      return { kind: 'resume' };
    }
  }

  /** A wait on a worker rejects with `task_deadlock` after a moment, but the attempt may be suspended before that. */
  async #checkWaits(suspension: Suspension): Promise<Verdict> {
    const { taskId, isCleaningUp } = suspension;
    const checker = new WaitChecker(this.#options.client, this.#options.layout);
    const suspects = listSuspects(suspension);
    if (suspects.length === 0) return { kind: 'suspend' };
    const ancestor = await checker.findAwaitedAncestor(taskId, suspects);
    if (ancestor !== undefined) return { kind: 'deadlock', ...toAncestorDeadlock(taskId, ancestor) };
    if (!(isCleaningUp || (await checker.hasSerialKey(taskId)))) return { kind: 'suspend' };
    const { deadlocks, blockedSince } = await checker.check(taskId, suspects);
    const [deadlock] = deadlocks.values();
    return deadlock === undefined ? { kind: 'suspend', blockedSince } : { kind: 'deadlock', ...deadlock };
  }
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
