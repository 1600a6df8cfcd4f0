import type { WorkerLoad } from '@reeve/scheduler';

/** A fleet's live workers and their slots. */
export interface FleetSurvey {
  readonly fleet: string;
  readonly workers: { accepting: number; draining: number };
  /** `draining` counts free slots of draining workers. */
  readonly slots: { busy: number; free: number; draining: number };
}

/** Counts workers and slots by fleet. */
export function surveyFleets(loads: Iterable<WorkerLoad>): readonly FleetSurvey[] {
  const fleets = new Map<string, FleetSurvey>();
  for (const { record, worker } of loads) {
    const { fleet, phase, slots } = record;
    const survey = fleets.get(fleet) ?? {
      fleet,
      workers: { accepting: 0, draining: 0 },
      slots: { busy: 0, free: 0, draining: 0 },
    };
    fleets.set(fleet, survey);
    const busy = Math.min(worker.tasks.size, slots);
    survey.workers[phase] += 1;
    survey.slots.busy += busy;
    survey.slots[phase === 'accepting' ? 'free' : 'draining'] += slots - busy;
  }
  return [...fleets.values()];
}
