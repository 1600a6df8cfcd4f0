import { busyWorkers, findPausesAndLimits } from '@reeve/sdk/following';
import type { OpenTasks, TaskKind } from '@reeve/task-index';
import { explainWaiting, SPEC_DEFAULTS, type TaskSpec, type WaitingReason } from '@reeve/tasks';
import type { Surroundings } from '../following/surroundings.ts';

/** Why the tasks of one kind wait that could start. */
export interface WaitingKind extends OpenTasks {
  readonly reason: WaitingReason | { readonly code: 'no_primary'; readonly message: string };
}

const NO_PRIMARY = { code: 'no_primary', message: 'no master decides: start one with "reeve master"' } as const;

/** Says of each kind of task why it waits. Tasks of one kind ask the same of their worker, so that one answer fits all. */
export function explainKinds(open: readonly OpenTasks[], around: Surroundings, now: number): readonly WaitingKind[] {
  const workers = busyWorkers(around.workers);
  return open
    .filter(({ ready }) => ready > 0)
    .map((tasks) => {
      if (around.primary === undefined) return { ...tasks, reason: NO_PRIMARY };
      const spec = specOfKind(tasks.kind);
      return { ...tasks, reason: explainWaiting({ spec, ...findPausesAndLimits(around, spec) }, workers, now) };
    });
}

/** A task that asks for what all of a kind ask for. */
function specOfKind({ queue, handler, command = '', on, memoryMb }: TaskKind): TaskSpec {
  return {
    ...SPEC_DEFAULTS,
    work: handler === undefined ? { kind: 'command', argv: [command] } : { kind: 'handler', handler, payload: null },
    queue,
    ...(on && { on }),
    ...(memoryMb !== undefined && { memoryMb }),
    submittedAt: 0,
  };
}
