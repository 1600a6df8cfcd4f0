import { buildExplainer, NO_PRIMARY, NO_TASK_FACTS, type WaitingGroup, withStranded } from '@reeve/sdk/following';
import type { OpenTasks, TaskKind } from '@reeve/task-index';
import { BLOB_WAIT, listBlobWaits, SPEC_DEFAULTS, type TaskSpec, type WaitingReason } from '@reeve/tasks';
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

/** Converts the explained kinds for the overview, and adds the tasks that are stranded or wait for a large value. */
export function toWaitingGroups(
  kinds: readonly WaitingKind[],
  open: readonly OpenTasks[],
  { workers, missingChanges }: ClusterMembership,
): readonly WaitingGroup[] {
  const ready = kinds.map(({ kind: { queue, handler, command }, reason: { code, message }, ready, readySince }) => {
    return { code, message, tasks: ready, queue, handler, command, dueAt: readySince };
  });
  const pins = open.flatMap(({ kind: { pinnedTo: release, queue, handler }, ready, delayed }) =>
    release === undefined || ready + delayed === 0 ? [] : { release, queue, handler, tasks: ready + delayed },
  );
  // The primary counts handed-back tasks by queue. The index knows their handlers.
  const handlers = open.flatMap(({ kind: { queue, handler }, handedBack }) => (handedBack ? { queue, handler } : []));
  const groups = [{ ...BLOB_WAIT, tasks: listBlobWaits(workers).length }, ...ready];
  const changes = missingChanges?.map((counted) => {
    const own = new Set(handlers.flatMap(({ queue, handler }) => (queue === counted.queue ? handler : [])));
    return own.size === 1 ? { ...counted, handler: [...own][0] } : counted;
  });
  return withStranded(groups, { pins, missingChanges: changes }, workers);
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
