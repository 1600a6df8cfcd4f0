import { duration } from '@reeve/command/input/duration';
import { wholeNumber } from '@reeve/command/input/numbers';
import { withSettings } from '@reeve/command/settings';
import type { Command } from 'commander';
import { type Act, examples } from '../action.ts';

interface RawChange {
  readonly observer?: true;
  readonly wait?: number;
}

const memberId = wholeNumber({ min: 1, max: 255 });
const load = () => import('@reeve/hosts/members-actions');

/** `reeve coordinator members`: lists and changes the members of the ensemble. */
export function addCoordinatorMembers(coordinator: Command, act: Act): void {
  const members = coordinator
    .command('members')
    .summary('List, add, remove and replace members of the ensemble')
    .description(
      'Manage the members of the ensemble. Changes require reconfigEnabled=true and the super user, and are ' +
        'refused if they would lose the quorum.',
    );
  const define = (name: string, summary: string) => members.command(name).summary(summary).description(`${summary}.`);
  const addOldMember = (command: Command) => command.argument('<member>', 'Id or host of a current member');
  const addNewMember = (command: Command) =>
    command
      .argument('<id>', 'Id of the new member, as in its myid file', memberId)
      .argument('<address>', 'Host of the new member, or HOST:PEER_PORT:ELECTION_PORT (default ports: 2888 and 3888)')
      .option('--observer', 'Replicate without voting');
  const withWait = (command: Command) =>
    withSettings(
      command.option('--wait <duration>', 'How long to wait for a leader and for a new member (default: 1m)', duration),
    );

  withSettings(define('list', 'List the members of the ensemble'))
    .addHelpText('after', examples('reeve coordinator members list'))
    .action((_raw, self: Command) => act(self, async (context) => (await load()).listMembers(context)));
  withWait(addNewMember(define('add', 'Add a running coordinator to the ensemble')))
    .addHelpText('after', examples('reeve coordinator members add 4 db4 --auth @cluster/super.auth'))
    .action((id: number, address: string, { observer, wait }: RawChange, self: Command) =>
      act(self, async (context) => (await load()).changeMembers(context, { joining: { id, address, observer }, wait })),
    );
  withWait(addOldMember(define('remove', 'Remove a member from the ensemble')))
    .addHelpText('after', examples('reeve coordinator members remove db2 --auth @cluster/super.auth'))
    .action((leaving: string, { wait }: RawChange, self: Command) =>
      act(self, async (context) => (await load()).changeMembers(context, { leaving, wait })),
    );
  withWait(addNewMember(addOldMember(define('replace', 'Replace a member with a running coordinator, in one step'))))
    .addHelpText('after', examples('reeve coordinator members replace db2 4 db4 --auth @cluster/super.auth'))
    .action((leaving: string, id: number, address: string, { observer, wait }: RawChange, self: Command) =>
      act(self, async (context) =>
        (await load()).changeMembers(context, { leaving, joining: { id, address, observer }, wait }),
      ),
    );
}
