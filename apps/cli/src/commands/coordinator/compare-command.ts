import { duration } from '@reeve/command/input/duration';
import { withSettings } from '@reeve/command/settings';
import type { Command } from 'commander';
import { type Act, examples } from '../action.ts';
import type { RawCompare } from './compare-action.ts';

export function addCoordinatorCompare(coordinator: Command, act: Act): void {
  const command = coordinator
    .command('compare')
    .summary('Check that all members have the same data')
    .description(
      'Make every member compute a digest of its data at the same zxid, and show the result. Writes continue ' +
        'meanwhile. A member that differs from the majority stops serving. Exits with 0 if all members agree, with 1 ' +
        'if one differs or could not be compared, with 4 without a leader, and with 5 if the leader cannot compare.',
    )
    .option('--timeout <duration>', 'Maximum time to wait for the result (default: 10m)', duration);
  withSettings(command)
    .addHelpText('after', examples('reeve coordinator compare --connect a:2181,b:2181,c:2181'))
    .action((raw: RawCompare, self: Command) =>
      act(self, async (context) => (await import('./compare-action.ts')).showComparison(context, raw)),
    );
}
