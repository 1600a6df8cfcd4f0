import { duration } from '@reeve/command/input/duration';
import type { CliCommand } from '../action.ts';

export function addCoordinatorCompare(coordinator: CliCommand): void {
  coordinator
    .command('compare')
    .summary('Check that all members have the same data')
    .description(
      'Make every member compute a digest of its data at the same zxid, and show the result. Writes continue ' +
        'meanwhile. A member that differs from the majority stops serving. Exits with 0 if all members agree, with 1 ' +
        'if one differs or could not be compared, with 4 without a leader, and with 5 if the leader cannot compare.',
    )
    .option('--timeout <duration>', 'Maximum time to wait for the result (default: 10m)', duration)
    .examples('reeve coordinator compare --connect a:2181,b:2181,c:2181')
    .load(async () => (await import('./compare-action.ts')).showComparison);
}
