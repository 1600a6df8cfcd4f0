import { expect, test } from '@jest/globals';
import type { SchedulerState, WorkerLoad } from '@reeve/scheduler';
import { countSlots, NOTICE_QUEUE } from '@reeve/tasks';
import { surveyFleets } from '../../src/controllers/fleets/fleet-survey.ts';

const loadOf = (queues: readonly string[], slots: number) =>
  ({
    record: { fleet: 'default', phase: 'accepting', queues, slots },
    tasks: 0,
    reserved: 0,
  }) as unknown as WorkerLoad;

test("the slots of a console's webhook worker do not count as capacity", () => {
  const loads = [loadOf(['default'], 4), loadOf([NOTICE_QUEUE], 20), loadOf([NOTICE_QUEUE, 'mail'], 1)];
  expect(surveyFleets({ workerLoads: loads } as unknown as SchedulerState)).toMatchObject([
    { workers: { accepting: 2 }, slots: { free: 5 } },
  ]);
  expect(countSlots([...loads, { record: undefined }])).toBe(5);
});
