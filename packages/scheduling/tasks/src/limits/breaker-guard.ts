/* What the primary and a worker tell each other about an attempt under a circuit breaker (ADR 115). */
import { hash32 } from '@reeve/base';
import type { Guard, Spares } from '../records/guard.ts';
import type { TaskId } from '../records/task-id.ts';
import { bucketOfName, escapeName, unescapeName } from './key-holds.ts';

export type { Guard, Spares };

/** A task or step that has had this many spare attempts uses its retries, because it may fail by its own fault. */
export const SPARES_MAX = 20;

/** The failures that a service outside the task can cause. */
const COUNTED_CODES: ReadonlySet<string> = new Set(['handler_failed', 'timed_out', 'command_failed']);

/** Whether a failure counts towards a circuit breaker. */
export function isCountedFailure(failure: {
  readonly retry: string;
  readonly error: { code: string };
  readonly isItemError?: true | undefined;
}): boolean {
  return failure.retry === 'policy' && !failure.isItemError && COUNTED_CODES.has(failure.error.code);
}

/** Whether a counted failure of this attempt would use no retry, because nothing shows that the task is to blame. */
export function isSpare(guard: Guard | undefined, spares: Spares | undefined): boolean {
  if (guard === undefined) return false;
  if (spares === undefined) return true;
  const { used, failedAt } = spares;
  if (used >= SPARES_MAX) return false;
  return guard.isProbe || failedAt <= guard.closedAt || (used < guard.failures && failedAt >= guard.workedAt);
}

/** Adds a counted failure at `now`. */
export function addFailure(guard: Guard, spares: Spares | undefined, now: number): Spares {
  return { used: (spares?.used ?? 0) + (isSpare(guard, spares) ? 1 : 0), failedAt: Math.ceil(now) };
}

/** Identifies the attempt of a task, or the try of one of its steps. */
export function toTrialId(taskId: TaskId, step?: string): string {
  return step === undefined ? taskId : `${taskId}.${hash32(step, 0) >>> 0}`;
}

/** `passed`: it has succeeded. */
export type TrialEnd = 'failed' | 'passed';

/** A worker's report to one circuit. */
export interface BreakerMark extends Pick<Guard, 'at' | 'unit'> {
  readonly circuit: string;
  readonly end: TrialEnd;
  readonly trialId: string;
}

/**
 * Returns the paths below `holds` that report the end of a trial. As with a hold, the name is the
 * whole record, so the primary sees it before it can give the attempt's slot to another task.
 */
export function toMarkPaths({ circuits, at, unit }: Guard, trialId: string, end: TrialEnd): readonly string[] {
  return circuits.map((circuit) => `${bucketOfName(circuit)}/${escapeName(circuit)}~${end}~${at}~${unit}~${trialId}`);
}

/** Parses the name of a mark's znode. Returns undefined for any other name. */
export function parseBreakerMark(name: string): BreakerMark | undefined {
  const [, circuit, end, at, unit = '', trialId = ''] =
    /^([^~]+)~(failed|passed)~(\d+)~([^~]+)~([^~]+)$/.exec(name) ?? [];
  if (circuit === undefined) return undefined;
  return { circuit: unescapeName(circuit), end: end as TrialEnd, at: Number(at), unit, trialId };
}
