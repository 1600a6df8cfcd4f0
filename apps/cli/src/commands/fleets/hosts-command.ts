import type { Command } from 'commander';
import { nameArgument } from '../../completion/name-kinds.ts';
import { duration } from '../../input/duration.ts';
import { withSettings } from '../../settings.ts';
import { type Act, examples } from '../action.ts';

interface RawDrain {
  readonly for?: number;
  readonly reason?: string;
}

/** `reeve hosts …`: the machines on which fleets run. */
export function addHosts(program: Command, act: Act): void {
  const hosts = program
    .command('hosts')
    .summary('the machines on which workers run')
    .description('Machines on which workers run. Those of fleets need an agent there.');
  withSettings(
    hosts
      .command('list')
      .summary('list the hosts')
      .description('Lists the hosts, what runs there and what room is left.'),
  )
    .addHelpText('after', examples('reeve hosts list'))
    .action((_raw, self: Command) =>
      act(self, async (context) => (await import('./hosts-actions.ts')).listHosts(context)),
    );
  withSettings(
    hosts
      .command('drain')
      .summary('take the workers off hosts')
      .description(
        'Has the workers on these hosts finish what they have, and gives them nothing new. Those of fleets first start elsewhere.',
      )
      .addArgument(nameArgument('host', '<hosts...>', 'the hosts, all at once'))
      .option('--for <duration>', 'only for so long (default: until "reeve hosts resume")', duration)
      .option('-m, --reason <text>', 'why, for those who ask later'),
  )
    .addHelpText('after', examples('reeve hosts drain h7 h8 --for 1h', "reeve hosts drain h7 -m 'new disk'"))
    .action((names: readonly string[], raw: RawDrain, self: Command) =>
      act(self, async (context) =>
        (await import('./hosts-actions.ts')).drainHosts(context, names, { forMs: raw.for, reason: raw.reason }),
      ),
    );
  withSettings(
    hosts
      .command('resume')
      .summary('use hosts again')
      .description('Gives workers on these hosts tasks again, and lets fleets use them.')
      .addArgument(nameArgument('host', '<hosts...>', 'the hosts')),
  )
    .addHelpText('after', examples('reeve hosts resume h7 h8'))
    .action((names: readonly string[], _raw, self: Command) =>
      act(self, async (context) => (await import('./hosts-actions.ts')).resumeHosts(context, names)),
    );
}
