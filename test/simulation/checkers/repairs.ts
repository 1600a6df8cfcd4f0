import type { Call, Violation } from '../history.ts';
import { REPAIR_STEPS, type RepairEffect } from '../workloads/deployment-records.ts';
import { groupBy } from './limits/groups.ts';

/** A retry from a step gives that step, and all later steps and children, one new identity. Earlier ones keep theirs. */
export function* checkRepairs(effects: readonly RepairEffect[], calls: readonly Call[]): Generator<Violation> {
  for (const [taskId, own] of groupBy(effects, (effect) => effect.taskId)) {
    const ownCalls = calls.filter((call) => call.taskId === taskId);
    const retries = ownCalls.filter(({ method }) => method === 'retry');
    const isSettled = ownCalls.at(-1)?.status?.outcome === 'succeeded' && retries.every(({ error }) => !error);
    if (!isSettled) continue;
    for (const [index, step] of REPAIR_STEPS.entries()) {
      const covering: readonly string[] = REPAIR_STEPS.slice(0, index + 1);
      const expected = 1 + retries.filter(({ fromStep = '' }) => covering.includes(fromStep)).length;
      for (const kind of ['step', 'child']) {
        const { size } = new Set(own.filter((one) => one.step === step && one.kind === kind).map(({ key }) => key));
        if (size !== expected)
          yield {
            rule: 'retry-from',
            taskId,
            message: `the ${kind} "${step}" had ${size} identities, not ${expected}`,
          };
      }
    }
  }
}
