import { describe, test } from '@jest/globals';
import { startApacheZooKeeper } from '@reeve/testkit';
import { onEngine } from '../../e2e/chaos/chaos.ts';
import { checkGuarantees, RUN_DEADLINE_MS, SESSION_TIMEOUT_MS } from '../../e2e/chaos/survival.ts';

describe('tasks under random faults', () => {
  test(
    'on Apache ZooKeeper, every task finishes once and no at-most-once task starts twice',
    async () => checkGuarantees(onEngine(await startApacheZooKeeper({ tickMs: SESSION_TIMEOUT_MS / 4 }))),
    RUN_DEADLINE_MS,
  );
});
