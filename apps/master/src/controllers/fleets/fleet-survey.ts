import type { SchedulerState } from '@reeve/scheduler';
import { isNotificationWorker, ResourceBudget } from '@reeve/tasks';

/** A fleet's live workers and their slots. */
export interface FleetSurvey {
  readonly fleet: string;
  readonly workers: { accepting: number; draining: number };
  /** `draining` counts free slots of draining workers. */
  readonly slots: { busy: number; free: number; draining: number };
  /** By resource name. `free` excludes draining workers. */
  readonly resources: Map<string, { used: number; free: number }>;
}

/** Counts workers, slots and resources by fleet. */
export function surveyFleets(state: Pick<SchedulerState, 'workerLoads' | 'resources'>): readonly FleetSurvey[] {
  const fleets = new Map<string, FleetSurvey>();
  for (const load of state.workerLoads) {
    if (isNotificationWorker(load.record)) continue;
    const { record } = load;
    const { fleet, phase, slots } = record;
    const survey: FleetSurvey = fleets.get(fleet) ?? {
      fleet,
      workers: { accepting: 0, draining: 0 },
      slots: { busy: 0, free: 0, draining: 0 },
      resources: new Map(),
    };
    fleets.set(fleet, survey);
    // `reserved` counts each task of a bundle, and `tasks` only one.
    const busy = Math.max(0, Math.min(load.tasks - load.reserved, slots));
    survey.workers[phase] += 1;
    survey.slots.busy += busy;
    survey.slots[phase === 'accepting' ? 'free' : 'draining'] += slots - busy;
    if (record.resources === undefined) continue;
    const budget = new ResourceBudget(record, state.resources.listNeeds(load));
    for (const name of Object.keys(record.resources)) {
      const { used = 0, free = 0 } = survey.resources.get(name) ?? {};
      survey.resources.set(name, {
        used: used + budget.used(name),
        free: free + (phase === 'accepting' ? budget.free(name) : 0),
      });
    }
  }
  return [...fleets.values()];
}
