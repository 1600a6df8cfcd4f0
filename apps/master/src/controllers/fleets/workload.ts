import { type Workload, workerName } from '@reeve/fleets';
import type { SchedulerState } from '@reeve/scheduler';
import { offers, RELEASE_LABEL, type TaskRequirements } from '@reeve/tasks';

/** Describes the primary's tasks and workers for one planning step. */
export function toWorkload(state: SchedulerState, now: number): Workload {
  const loads = [...state.workerLoads];
  const handlers = new Map(loads.map(({ worker, record }) => [workerName(worker), record.handlers]));
  const isServed = (requirements: TaskRequirements) => loads.some(({ record }) => offers(record, requirements));
  return {
    pins: state.census.findPins(now)?.pins,
    hasReadyTask: (release) =>
      state.statistics.readyWhere(({ isPinned, on }) => isPinned === true && on?.[RELEASE_LABEL] === release) > 0,
    countUnserved: (handler, queues) =>
      state.statistics.readyWhere(
        (one) => one.handler === handler && !one.isPinned && queues.includes(one.queue) && !isServed(one),
      ),
    handlersOf: (worker) => handlers.get(worker),
  };
}
