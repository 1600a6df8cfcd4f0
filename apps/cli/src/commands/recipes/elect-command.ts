import type { Client } from '@reeve/client';
import { usageError } from '@reeve/command/cli-error';
import { type Context, withClient } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { servicePath } from '../../input/service-name.ts';
import { showParticipants } from '../../output/participants.ts';
import type { CliCommand } from '../action.ts';
import { commandLine, type RawLockOptions, withSessionOptions } from './lock-options.ts';

interface RawElect extends RawLockOptions {
  readonly who?: true;
}

/** `reeve elect`. */
export function addElect(program: CliCommand): void {
  program
    .command('elect')
    .summary('Run a command as the elected leader')
    .description(
      'Join a leader election and run COMMAND while this process is the leader. If leadership is lost, stop ' +
        'COMMAND before another candidate is elected, then rejoin. If COMMAND exits, exit with its exit code. ' +
        'REEVE_FENCE holds a fencing token that increases with each leader.',
    )
    .usage('[options] NAME -- COMMAND [ARG…]')
    .nameArgument('elections', '<name>', 'Election name')
    .option('--who', 'List the leader and the other candidates')
    .with(withSessionOptions)
    .examples(
      'reeve elect scheduler -- ./scheduler         # run on several machines; one is active',
      'reeve elect --who scheduler',
    )
    .run(runElect);
}

async function runElect(context: Context, name: string, raw: RawElect): Promise<ExitCode> {
  const { line } = context;
  const path = servicePath(context.settings.root, 'elections', name);
  if (raw.who === true) {
    if (line !== undefined) throw usageError('--who cannot be combined with a command');
    return withClient(context, (client) => showCandidates(context, client, path));
  }
  const command = commandLine(line, `reeve elect ${name} -- ./scheduler`);
  const { Candidacy } = await import('./candidacy.ts');
  return new Candidacy(context, { name, path, raw, line: command }).run();
}

async function showCandidates({ output }: Context, client: Client, path: string): Promise<ExitCode> {
  const { LeaderElection } = await import('@reeve/recipes');
  const election = new LeaderElection(client, { path, data: Buffer.alloc(0) });
  await showParticipants(output, await election.candidates());
  return EXIT_CODES.ok;
}
