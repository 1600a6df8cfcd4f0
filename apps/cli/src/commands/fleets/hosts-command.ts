import { duration } from '@reeve/command/input/duration';
import { nameArgument } from '@reeve/command/name-kinds';
import { withSettings } from '@reeve/command/settings';
import type { Command } from 'commander';
import { type Act, examples } from '../action.ts';

interface RawDrain {
  readonly for?: number;
  readonly reason?: string;
  readonly wait?: number;
}

export function addHosts(program: Command, act: Act): void {
  const hosts = program
    .command('hosts')
    .summary('List, drain and resume hosts')
    .description('Manage the hosts that run workers. Fleet workers need an agent on their host.');
  withSettings(
    hosts.command('list').summary('List hosts').description('List hosts with their workers, memory and state.'),
  )
    .addHelpText('after', examples('reeve hosts list'))
    .action((_raw, self: Command) =>
      act(self, async (context) => (await import('./hosts-actions.ts')).listHosts(context)),
    );
  withSettings(
    hosts
      .command('drain')
      .summary('Stop assigning tasks to hosts')
      .description(
        'Drain hosts: their workers finish running tasks and get no new ones. Fleet workers move to other hosts.',
      )
      .addArgument(nameArgument('host', '<hosts...>', 'Host names'))
      .option(
        '--for <duration>',
        'Resume automatically after this time (default: stay drained until "reeve hosts resume")',
        duration,
      )
      .option('-m, --reason <text>', 'Reason to record with the change')
      .option('--wait <duration>', 'Wait up to this long for the fleet workers on the hosts to exit', duration),
  )
    .addHelpText('after', examples('reeve hosts drain h7 h8 --for 1h', "reeve hosts drain h7 -m 'new disk'"))
    .action((names: readonly string[], raw: RawDrain, self: Command) =>
      act(self, async (context) =>
        (await import('./hosts-actions.ts')).drainHosts(context, names, {
          forMs: raw.for,
          reason: raw.reason,
          waitMs: raw.wait,
        }),
      ),
    );
  withSettings(
    hosts
      .command('resume')
      .summary('Resume drained hosts')
      .description('Resume assigning tasks and fleet workers to drained hosts.')
      .addArgument(nameArgument('host', '<hosts...>', 'Host names')),
  )
    .addHelpText('after', examples('reeve hosts resume h7 h8'))
    .action((names: readonly string[], _raw, self: Command) =>
      act(self, async (context) => (await import('./hosts-actions.ts')).resumeHosts(context, names)),
    );
}
