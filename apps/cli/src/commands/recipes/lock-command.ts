import type { Client } from '@reeve/client';
import { usageError } from '@reeve/command/cli-error';
import { type Context, withClient } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import type { Lock, Participant } from '@reeve/recipes';
import { servicePath } from '../../input/service-name.ts';
import { showParticipants } from '../../output/participants.ts';
import type { CliCommand } from '../action.ts';
import { commandLine, type RawLockOptions, withSessionOptions, withWaitOptions } from './lock-options.ts';

interface RawLock extends RawLockOptions {
  readonly shared?: true;
  readonly who?: true;
  readonly revoke?: true;
}

/** `reeve lock`. */
export function addLock(program: CliCommand): void {
  program
    .command('lock')
    .summary('Run a command while holding a distributed lock')
    .description(
      'Acquire a lock, run COMMAND, and exit with its exit code. REEVE_FENCE holds a fencing token that ' +
        'increases with each holder. If the lock is lost, stop COMMAND before another client can acquire it, and ' +
        'exit with 6.',
    )
    .usage('[options] NAME -- COMMAND [ARG…]')
    .nameArgument('locks', '<name>', 'Lock name')
    .option('--shared', 'Acquire a shared (read) lock')
    .option('--who', 'List the holders and waiters')
    .option('--revoke', 'Ask the holders to release the lock')
    .with(withWaitOptions, withSessionOptions)
    .examples(
      'reeve lock nightly-backup -- ./backup.sh',
      'reeve lock --try report -- ./report.sh        # from cron on several machines; one runs it',
      'reeve lock --timeout 30s deploy -- ./deploy.sh',
      'reeve lock --shared catalogue -- ./read.sh    # read lock: many holders, no writer',
      'reeve lock --who deploy',
    )
    .run(runLock);
}

async function runLock(context: Context, name: string, raw: RawLock): Promise<ExitCode> {
  const { line } = context;
  const path = servicePath(context.settings.root, 'locks', name);
  const { Mutex, ReadWriteLock } = await import('@reeve/recipes');
  if (line !== undefined && (raw.who === true || raw.revoke === true))
    throw usageError('--who and --revoke cannot be combined with a command');
  if (raw.who === true) {
    await withClient(context, async (client) =>
      showParticipants(context.output, await new ReadWriteLock(client, { path }).participants()),
    );
    return EXIT_CODES.ok;
  }
  const lockOn = (client: Client, safetyMs?: number): Lock =>
    raw.shared === true ? new ReadWriteLock(client, { path, safetyMs }).read : new Mutex(client, { path, safetyMs });
  if (raw.revoke === true) return withClient(context, (client) => revoke(context, lockOn(client), name));
  const { runLocked } = await import('./run-locked.ts');
  const example = `reeve lock ${name} -- ./backup.sh`;
  return runLocked(context, { what: `lock "${name}"`, raw, line: commandLine(line, example), on: lockOn });
}

/** Asks the current holders to release the lock or lease. */
export async function revoke(
  { output }: Context,
  held: { participants(): Promise<readonly Participant[]>; askToRevoke(): Promise<number> },
  name: string,
): Promise<ExitCode> {
  const asked = await held.askToRevoke();
  const message =
    asked === 0 ? `"${name}" is not held` : `Asked ${asked} ${asked === 1 ? 'holder' : 'holders'} to release "${name}"`;
  await output.show({ asked }, () => message);
  return EXIT_CODES.ok;
}
