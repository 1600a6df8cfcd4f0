import type { Client } from '@reeve/client';
import type { Command } from 'commander';
import { usageError } from '../../cli-error.ts';
import { nameArgument } from '../../completion/name-kinds.ts';
import { type Context, withClient } from '../../context.ts';
import { EXIT_CODES, type ExitCode } from '../../exit-codes.ts';
import { servicePath } from '../../input/service-name.ts';
import { showParticipants } from '../../output/participants.ts';
import { withSettings } from '../../settings.ts';
import { type Act, examples } from '../action.ts';
import { commandLine, type RawHolding, withHolding } from './lock-options.ts';

/** The options of `reeve elect`, as commander gives them. */
interface RawElect extends RawHolding {
  readonly who?: true;
}

const help = examples(
  'reeve elect scheduler -- ./scheduler         # on several machines: it runs on one of them',
  'reeve elect --who scheduler',
);

/** `reeve elect`: runs a command while elected. `line` is what stands after "--". */
export function addElect(program: Command, act: Act, line: readonly string[] | undefined): void {
  const elect = program
    .command('elect')
    .summary('run a command while elected')
    .description(
      'Stands for election and runs COMMAND while elected. When the election is lost, COMMAND is ended before anybody else ' +
        'can be elected, and we stand again, until Ctrl-C. When COMMAND ends by itself, so do we, with its exit code. ' +
        'COMMAND finds a number in REEVE_FENCE that grows from one leader to the next.',
    )
    .usage('[options] NAME -- COMMAND [ARG…]')
    .addArgument(nameArgument('elections', '<name>', 'the election'))
    .option('--who', 'say who leads and who stands');
  withSettings(withHolding(elect))
    .addHelpText('after', help)
    .action((name: string, raw: RawElect, self: Command) =>
      act(self, (context) => runElect(context, { name, raw, line })),
    );
}

async function runElect(
  context: Context,
  { name, raw, line }: { readonly name: string; readonly raw: RawElect; readonly line: readonly string[] | undefined },
): Promise<ExitCode> {
  const path = servicePath(context.settings.root, 'elections', name);
  if (raw.who === true) {
    if (line !== undefined) throw usageError('--who runs no command');
    return withClient(context, (client) => showCandidates(context, client, path));
  }
  const command = commandLine(line, `reeve elect ${name} -- ./scheduler`);
  const { Standing } = await import('./candidacy.ts');
  return new Standing(context, { name, path, raw, line: command }).run();
}

async function showCandidates({ output }: Context, client: Client, path: string): Promise<ExitCode> {
  const { LeaderElection } = await import('@reeve/recipes');
  const election = new LeaderElection(client, { path, data: Buffer.alloc(0) });
  await showParticipants(output, await election.candidates());
  return EXIT_CODES.ok;
}
