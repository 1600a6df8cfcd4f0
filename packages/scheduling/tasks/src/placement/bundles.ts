/* Which tasks of a batch handler may share a call. The tasks of one call are a bundle (ADR 113). */
import { isSerialKey } from '../limits/limit-key.ts';
import { findPayloadBlob } from '../records/blobs.ts';
import type { BatchPolicy } from '../records/declared-fields.ts';
import { type Bundle, type RetryRecord, type TaskError, type TaskSpec, VALUE_BYTES_MAX } from '../records/task.ts';
import { toTaskProgress } from '../records/task-progress.ts';

/** What the tasks of a bundle have in common, besides their other requirements. */
export interface Bundling {
  /** The policy from which the other fields follow. */
  readonly policy: BatchPolicy;
  /** Equal for tasks that may share a call. */
  readonly group: string;
  /** The most tasks in a bundle. */
  readonly size: number;
  /** Their part of a bundle that was split. */
  readonly half?: Bundle | undefined;
}

type Limiting = Partial<Pick<TaskSpec, 'repeat' | 'keys' | 'cost'>>;

/** Names the option that gives a task a call of its own, because its promise holds for single tasks only. */
export function findUnbatchableOption({ repeat, keys, cost }: Limiting): string | undefined {
  if (repeat === 'once') return '"once"';
  if (keys?.some(isSerialKey)) return 'a serial key';
  return cost === undefined ? undefined : '"cost"';
}

/** Returns the value of the tag `by`, if the task has it. */
export function findBatchKey(
  { tags }: { readonly tags?: TaskSpec['tags'] | undefined },
  by?: string,
): string | undefined {
  return by !== undefined && tags !== undefined && Object.hasOwn(tags, by) ? tags[by] : undefined;
}

interface Protected {
  readonly sensitive?: TaskSpec['sensitive'] | undefined;
  readonly encryptionKeyId?: string | undefined;
}

/**
 * Equal for tasks whose texts are masked and encrypted alike. The error, log and progress of a call may quote any payload
 * and go to every task, so only such tasks share a call. The paths that their handler declares apply to all of them.
 */
export function toProtection({ sensitive = [], encryptionKeyId }: Protected): string {
  return JSON.stringify([encryptionKeyId, sensitive.toSorted()]);
}

/**
 * A call has one timeout and one log, and counts once towards keys and a tenant's share, so its tasks agree on all of
 * these. Large payloads make smaller bundles, which keeps a call within the size of one value.
 *
 * @param bytes the size of the stored spec, if it is large
 */
export function toBundling(spec: TaskSpec, policy: BatchPolicy, bytes = 0): Bundling {
  const key = findBatchKey(spec, policy.by);
  if (findUnbatchableOption(spec) !== undefined || (policy.by !== undefined && key === undefined))
    return { policy, group: '', size: 1 };
  const { keys, fairnessKey, timeoutMs, work } = spec;
  const hasNoTimeout = spec.explicit?.includes('timeoutMs') === true;
  const roundedBytes = 2 ** Math.ceil(Math.log2(Math.max(1, bytes, findPayloadBlob(work)?.bytes ?? 0)));
  return {
    policy,
    group: JSON.stringify([key, keys?.toSorted(), fairnessKey, toProtection(spec), timeoutMs, hasNoTimeout]),
    size: Math.max(1, Math.min(policy.size, Math.floor(VALUE_BYTES_MAX / roundedBytes))),
  };
}

const ALONE: Bundle = { id: 'alone', size: 1 };

/** Whether a call has ended without a report from its handler, so that any one of its tasks may be the cause. */
export function isCrashOrHang(error: TaskError | undefined): boolean {
  return error?.code === 'handler_exited' || error?.code === 'timed_out';
}

/**
 * Returns the tasks with which a task runs next, or undefined if it may join any. One that may crash or hang its calls runs
 * alone: halving would take a crash or a timeout for each step. A single lost worker is no sign of that, because hosts fail by themselves.
 */
export function findHalf(record: RetryRecord): Bundle | undefined {
  return isCrashOrHang(record.lastError) || toTaskProgress(record).crashes > 1 ? ALONE : record.half;
}

export function isSamePolicy(a: BatchPolicy | undefined, b: BatchPolicy | undefined): boolean {
  return a?.size === b?.size && a?.waitMs === b?.waitMs && a?.by === b?.by;
}

/** Whether `toBundling` depends on more than the keys, tenant and size of a task, which a primary keeps of every spec. */
export function needsSpecToBundle({ tags, sensitive, encryptionKeyId, timeoutMs, explicit, work }: TaskSpec): boolean {
  return timeoutMs > 0 || (tags ?? sensitive ?? encryptionKeyId ?? explicit ?? findPayloadBlob(work)) !== undefined;
}
