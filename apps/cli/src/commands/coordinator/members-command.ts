import { duration } from '@reeve/command/input/duration';
import { wholeNumber } from '@reeve/command/input/numbers';
import type { CliCommand } from '../action.ts';

interface RawChange {
  readonly observer?: true;
  readonly wait?: number;
}

const memberId = wholeNumber({ min: 1, max: 255 });
const load = () => import('@reeve/hosts/members-actions');

/** `reeve coordinator members`: lists and changes the members of the ensemble. */
export function addCoordinatorMembers(coordinator: CliCommand): void {
  const members = coordinator
    .command('members')
    .summary('List, add, remove and replace members of the ensemble')
    .description(
      'Manage the members of the ensemble. Changes require reconfigEnabled=true and the super user, and are ' +
        'refused if they would lose the quorum.',
    );
  const define = (name: string, summary: string) => members.command(name).summary(summary).description(`${summary}.`);
  const addOldMember = (command: CliCommand) => command.argument('<member>', 'Id or host of a current member');
  const addNewMember = (command: CliCommand) =>
    command
      .argument('<id>', 'Id of the new member, as in its myid file', memberId)
      .argument('<address>', 'Host of the new member, or HOST:PEER_PORT:ELECTION_PORT (default ports: 2888 and 3888)')
      .option('--observer', 'Replicate without voting');
  const withWait = (command: CliCommand) =>
    command.option('--wait <duration>', 'How long to wait for a leader and for a new member (default: 1m)', duration);

  define('list', 'List the members of the ensemble')
    .examples('reeve coordinator members list')
    .load(async () => (await load()).listMembers);
  define('add', 'Add a running coordinator to the ensemble')
    .with(addNewMember, withWait)
    .examples('reeve coordinator members add 4 db4 --auth @cluster/super.auth')
    .run(async (context, id: number, address: string, { observer, wait }: RawChange) =>
      (await load()).changeMembers(context, { joining: { id, address, observer }, wait }),
    );
  define('remove', 'Remove a member from the ensemble')
    .with(addOldMember, withWait)
    .examples('reeve coordinator members remove db2 --auth @cluster/super.auth')
    .run(async (context, leaving: string, { wait }: RawChange) =>
      (await load()).changeMembers(context, { leaving, wait }),
    );
  define('replace', 'Replace a member with a running coordinator, in one step')
    .with(addOldMember, addNewMember, withWait)
    .examples('reeve coordinator members replace db2 4 db4 --auth @cluster/super.auth')
    .run(async (context, leaving: string, id: number, address: string, { observer, wait }: RawChange) =>
      (await load()).changeMembers(context, { leaving, joining: { id, address, observer }, wait }),
    );
}
