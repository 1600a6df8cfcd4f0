import { describe, test } from '@jest/globals';
import { startReeveCoordinator } from '@reeve/testkit';
import { onEngine } from './chaos.ts';
import { checkGuarantees, RUN_DEADLINE_MS, SESSION_TIMEOUT_MS } from './survival.ts';

describe('tasks under random faults', () => {
  test(
    'on a Reeve coordinator, every task finishes once and no at-most-once task starts twice',
    async () => checkGuarantees(onEngine(await startReeveCoordinator({ tickMs: SESSION_TIMEOUT_MS / 4 }))),
    RUN_DEADLINE_MS,
  );
});
