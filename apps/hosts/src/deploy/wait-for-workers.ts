import { formatDuration } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { CliError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { withFleets } from '@reeve/command/fleet-access';
import { interruptible } from '@reeve/command/processes/interruptible';

const POLL_MS = 500;

/** @throws CliError `deadline_exceeded` */
export function waitForFleetWorkers(context: Context, names: readonly string[], waitMs: number): Promise<void> {
  const giveUpAt = performance.now() + waitMs;
  return withFleets(context, async (store) => {
    for (;;) {
      const hosts = await store.readHostReports();
      const busy = hosts.find(
        ({ host, agent, offlineWorkers = [] }) => names.includes(host) && (agent?.workers ?? offlineWorkers).length > 0,
      );
      if (busy === undefined) return;
      if (performance.now() > giveUpAt) {
        const advice =
          busy.agent === undefined
            ? 'The host stays drained. Its agent is offline, so start the agent or stop the workers yourself.'
            : 'The host stays drained. Check its workers with "reeve workers".';
        const facts = { code: 'deadline_exceeded', advice } as const;
        throw new CliError(facts, `Fleet workers are still running on ${busy.host} after ${formatDuration(waitMs)}`);
      }
      await interruptible(sleep(POLL_MS), context.stop);
    }
  });
}
