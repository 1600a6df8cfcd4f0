import type { Logger } from '@reeve/base';
import { retry } from '@reeve/base/async';
import type { Coordination } from '@reeve/client';
import { WaitChecker } from '@reeve/task-store';
import {
  type DurableKind,
  type Feature,
  isSerialKey,
  type KeyDeadlock,
  type Layout,
  type TaskId,
  toAncestorDeadlock,
  type WakeConditions,
} from '@reeve/tasks';
import type { WakeWaiter } from '../durable-rpc/wake-waiter.ts';
import { retryBackoff } from '../retry-backoff.ts';
import { MasterSupport } from './master-support.ts';

export interface SuspensionGateOptions {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly waiter: WakeWaiter;
  readonly logger: Logger;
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

/** Checks that a suspension will end, and that every master can enforce it, before it is recorded. */
export class SuspensionGate {
  readonly masters: MasterSupport;
  readonly #options: SuspensionGateOptions;
  #hasWarned = false;

  constructor(options: SuspensionGateOptions) {
    this.#options = options;
    this.masters = new MasterSupport(options.client, options.layout);
  }

  /** Whether the suspension needs no `check`. */
  isOpen(suspension: Suspension): boolean {
    return this.masters.has(toFeature(suspension)) && listSuspects(suspension).length === 0;
  }

  /** While a master is too old, this lasts until that master has left or the task's wait is over. Never rejects. */
  async check(suspension: Suspension, abort: AbortSignal): Promise<Verdict> {
    const { taskId, wake } = suspension;
    const over = new AbortController();
    const signal = AbortSignal.any([abort, over.signal]);
    const retrying = { backoff: retryBackoff, signal };
    try {
      const verdict = await retry(() => this.#checkWaits(suspension), retrying);
      // A workflow must run its clean-up steps. The wait of its next attempt finds the deadlock, and fails only the step.
      if (verdict.kind === 'deadlock') return suspension.kind === 'workflow' ? { kind: 'resume' } : verdict;
      const isSupported = async () =>
        (await retry(() => this.masters.read(), retrying)).includes(toFeature(suspension));
      if (await isSupported()) return verdict;
      this.#warn(taskId);
      void this.#options.waiter.wait(taskId, wake, signal).then(() => over.abort());
      do await this.masters.changed(signal);
      while (!signal.aborted && !(await isSupported()));
      return signal.aborted ? { kind: 'resume' } : verdict;
    } catch {
      // The retries end only when they are aborted.
      return { kind: 'resume' };
    } finally {
      over.abort();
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

  #warn(taskId: TaskId): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    this.#options.logger.warn(
      { event: 'suspension_unsupported', taskId },
      'a master is too old to suspend a task, which holds its slot and keys while it waits; upgrade the masters',
    );
  }
}

function toFeature({ keptKeys, isCleaningUp }: Suspension): Feature {
  return keptKeys.length > 0 || isCleaningUp ? 'kept_keys' : 'durable';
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
