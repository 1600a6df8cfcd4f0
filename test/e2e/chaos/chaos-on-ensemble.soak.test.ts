import { describe, test } from '@jest/globals';
import { startReeveEnsemble } from '@reeve/testkit';
import { onEnsemble } from './chaos.ts';
import { checkGuarantees, RUN_DEADLINE_MS, SESSION_TIMEOUT_MS } from './survival.ts';

describe('tasks under random faults', () => {
  test(
    'on an ensemble with kills, pauses and partitions, every task finishes once and no at-most-once task starts twice',
    async () => {
      const ensemble = await startReeveEnsemble({ tickMs: SESSION_TIMEOUT_MS / 4, network: 'breakable' });
      await checkGuarantees(onEnsemble(ensemble, 2 * SESSION_TIMEOUT_MS));
    },
    RUN_DEADLINE_MS,
  );
});
