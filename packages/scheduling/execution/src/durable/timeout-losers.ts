/** Decides which work a manual retry leaves failed, because the handler had given up on it and used a fallback. */
import type { TaskId } from '@reeve/tasks';
import { Alternatives, type TracedCall } from './alternatives.ts';
import { type PastCall, toNames } from './past-call.ts';

export interface ChildWait {
  readonly origin: TracedCall;
  readonly taskIds: readonly TaskId[];
  /** When the handler received its failure. */
  failedAt?: number;
}

export interface ReplacedLosers {
  readonly steps: readonly string[];
  readonly children: readonly TaskId[];
}

interface FailedPass {
  readonly calls: readonly PastCall[];
  /** Without those that have succeeded. */
  readonly childWaits: readonly ChildWait[];
  /** The calls that may have had a lasting effect, apart from clean-ups. */
  readonly work: readonly PastCall[];
  /** The times at which a sleep has beaten other work, in order. */
  readonly timeouts: readonly number[];
  /** From this time on, a failure may have led to the handler's error. */
  readonly suspectSince: number;
}

/** Such work fails too late to count as caught, or after the handler has ended, so its timeout stands in for the failure. */
export function findReplacedLosers({ calls, childWaits, work, timeouts, suspectSince }: FailedPass): ReplacedLosers {
  if (timeouts.length === 0) return { steps: [], children: [] };
  const alternatives = new Alternatives({ calls: [...calls, ...childWaits.map(({ origin }) => origin)], work });
  const isSuspect = (failedAt: number | undefined) => failedAt !== undefined && failedAt >= suspectSince;
  const isReplaced = (origin: TracedCall, failedAt = Number.POSITIVE_INFINITY) => {
    const receivedAt = timeouts.find((at) => at > origin.startedAt);
    return receivedAt !== undefined && receivedAt < failedAt && alternatives.existFor({ origin, receivedAt });
  };
  const steps = calls.filter(({ step, endedAt, errors }) => step !== undefined && (endedAt === undefined || errors));
  // A loop may wait for one child many times.
  const suspects = new Set(childWaits.flatMap(({ taskIds, failedAt }) => (isSuspect(failedAt) ? taskIds : [])));
  return {
    steps: toNames(steps.filter((call) => !isSuspect(call.endedAt) && isReplaced(call, call.endedAt))),
    children: childWaits
      .flatMap(({ origin, failedAt, taskIds }) => (isReplaced(origin, failedAt) ? taskIds : []))
      .filter((taskId) => !suspects.has(taskId)),
  };
}
