import { busyWorkers, findPausesAndLimits } from '@reeve/sdk/following';
import type { OpenTasks, TaskKind } from '@reeve/task-index';
import { explainWaiting, SPEC_DEFAULTS, type TaskSpec, type WaitingReason } from '@reeve/tasks';
import type { ClusterMembership } from '../cache/cluster-caches.ts';

/** The ready tasks of one kind, with the reason why they wait. */
export interface WaitingKind extends OpenTasks {
  readonly reason: WaitingReason | { readonly code: 'no_primary'; readonly message: string };
}

const NO_PRIMARY = { code: 'no_primary', message: 'no primary master; start one with "reeve master"' } as const;

/** Explains why each kind of task waits. Tasks of one kind have the same requirements, so they share a reason. */
export function explainKinds(
  open: readonly OpenTasks[],
  cluster: ClusterMembership,
  now: number,
): readonly WaitingKind[] {
  const workers = busyWorkers(cluster.workers);
  return open
    .filter(({ ready }) => ready > 0)
    .map((tasks) => {
      if (cluster.primary === undefined) return { ...tasks, reason: NO_PRIMARY };
      const spec = toSampleSpec(tasks.kind);
      const task = {
        spec,
        primary: cluster.primary,
        ...findPausesAndLimits(cluster, spec),
        throttle: cluster.throttles.find(spec, now),
      };
      return { ...tasks, reason: explainWaiting(task, workers, now) };
    });
}

/** Builds a representative spec for a task kind. */
function toSampleSpec({ queue, handler, command = '', on, memoryMb, needs }: TaskKind): TaskSpec {
  return {
    ...SPEC_DEFAULTS,
    work: handler === undefined ? { kind: 'command', argv: [command] } : { kind: 'handler', handler, payload: null },
    queue,
    ...(on && { on }),
    ...(memoryMb !== undefined && { memoryMb }),
    ...(needs && { needs }),
    submittedAt: 0,
  };
}
