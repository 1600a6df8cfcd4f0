import { duration } from '@reeve/command/input/duration';
import type { CliCommand } from '../action.ts';

interface RawDrain {
  readonly for?: number;
  readonly reason?: string;
  readonly wait?: number;
}

export function addHosts(program: CliCommand): void {
  const hosts = program
    .command('hosts')
    .summary('List, drain and resume hosts')
    .description('Manage the hosts that run workers. Fleet workers need an agent on their host.');
  hosts
    .command('list')
    .summary('List hosts')
    .description('List hosts with their workers, memory and state.')
    .examples('reeve hosts list')
    .load(async () => (await import('./hosts-actions.ts')).listHosts);
  hosts
    .command('drain')
    .summary('Stop assigning tasks to hosts')
    .description(
      'Drain hosts: their workers finish running tasks and get no new ones. Fleet workers move to other hosts.',
    )
    .nameArgument('host', '<hosts...>', 'Host names')
    .option(
      '--for <duration>',
      'Resume automatically after this time (default: stay drained until "reeve hosts resume")',
      duration,
    )
    .option('-m, --reason <text>', 'Reason to record with the change')
    .option('--wait <duration>', 'Wait up to this long for the fleet workers on the hosts to exit', duration)
    .examples('reeve hosts drain h7 h8 --for 1h', "reeve hosts drain h7 -m 'new disk'")
    .run(async (context, names: readonly string[], raw: RawDrain) =>
      (await import('./hosts-actions.ts')).drainHosts(context, names, {
        forMs: raw.for,
        reason: raw.reason,
        waitMs: raw.wait,
      }),
    );
  hosts
    .command('resume')
    .summary('Resume drained hosts')
    .description('Resume assigning tasks and fleet workers to drained hosts.')
    .nameArgument('host', '<hosts...>', 'Host names')
    .examples('reeve hosts resume h7 h8')
    .load(async () => (await import('./hosts-actions.ts')).resumeHosts);
}
