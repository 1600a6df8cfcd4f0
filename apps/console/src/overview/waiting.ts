import { buildExplainer, NO_PRIMARY, NO_TASK_FACTS } from '@reeve/sdk/following';
import type { OpenTasks, TaskKind } from '@reeve/task-index';
import { SPEC_DEFAULTS, type TaskSpec, type WaitingReason } from '@reeve/tasks';
import type { ClusterMembership } from '../cache/cluster-caches.ts';

/** The ready tasks of one kind, with the reason why they wait. */
export interface WaitingKind extends OpenTasks {
  readonly reason: WaitingReason | { readonly code: 'no_primary'; readonly message: string };
}

/** Explains why each kind of task waits. Tasks of one kind have the same requirements, so they share a reason. */
export function explainKinds(
  open: readonly OpenTasks[],
  cluster: ClusterMembership,
  now: number,
): readonly WaitingKind[] {
  const { primary, workers, throttles } = cluster;
  const explain = primary && buildExplainer({ ...NO_TASK_FACTS, primary, workers, throttles, settings: cluster }, now);
  return open
    .filter(({ ready }) => ready > 0)
    .map((tasks) => ({ ...tasks, reason: explain?.({ spec: toSampleSpec(tasks.kind) }) ?? NO_PRIMARY }));
}

/** Builds a representative spec for a task kind. */
function toSampleSpec({ queue, handler, command = '', on, memoryMb, needs, pinnedTo, event }: TaskKind): TaskSpec {
  return {
    ...SPEC_DEFAULTS,
    work: handler === undefined ? { kind: 'command', argv: [command] } : { kind: 'handler', handler, payload: null },
    queue,
    ...(on && { on }),
    ...(memoryMb !== undefined && { memoryMb }),
    ...(needs && { needs }),
    ...(pinnedTo !== undefined && { pinnedTo }),
    ...(event !== undefined && { event }),
    submittedAt: 0,
  };
}
