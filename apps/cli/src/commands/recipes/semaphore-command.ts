import type { Client } from '@reeve/client';
import { usageError } from '@reeve/command/cli-error';
import { type Context, withClient } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { wholeNumber } from '@reeve/command/input/numbers';
import { servicePath } from '../../input/service-name.ts';
import { showParticipants } from '../../output/participants.ts';
import type { CliCommand } from '../action.ts';
import { revoke } from './lock-command.ts';
import { commandLine, type RawLockOptions, withSessionOptions, withWaitOptions } from './lock-options.ts';

const LEASES_MAX = 1_000_000;

interface RawSemaphore extends RawLockOptions {
  readonly leases?: number;
  readonly resize?: number;
  readonly who?: true;
  readonly revoke?: true;
}

/** `reeve semaphore`. */
export function addSemaphore(program: CliCommand): void {
  program
    .command('semaphore')
    .summary('Run a command under a distributed concurrency limit')
    .description(
      'Acquire one of a limited number of leases, run COMMAND, and exit with its exit code. If the lease is ' +
        'lost, stop COMMAND before another client can acquire it, and exit with 6.',
    )
    .usage('[options] NAME --leases COUNT -- COMMAND [ARG…]')
    .nameArgument('semaphores', '<name>', 'Semaphore name')
    .option(
      '--leases <count>',
      'Maximum number of concurrent holders; use the same value in all clients (default: 1)',
      leases,
    )
    .option('--resize <count>', 'Permanently set the number of leases for all clients', leases)
    .option('--who', 'List the holders and waiters')
    .option('--revoke', 'Ask all holders to release their leases')
    .with(withWaitOptions, withSessionOptions)
    .examples(
      'reeve semaphore import --leases 3 -- ./import.sh a.csv',
      'reeve semaphore import --leases 3 --try -- ./import.sh a.csv',
      'reeve semaphore import --resize 5        # overrides --leases for all clients',
      'reeve semaphore import --who',
    )
    .run(runSemaphore);
}

async function runSemaphore(context: Context, name: string, raw: RawSemaphore): Promise<ExitCode> {
  const { line } = context;
  const path = servicePath(context.settings.root, 'semaphores', name);
  const { Semaphore } = await import('@reeve/recipes');
  const on = (client: Client, safetyMs?: number) => new Semaphore(client, { path, leases: raw.leases ?? 1, safetyMs });
  const { who, resize } = raw;
  if (who === true || resize !== undefined || raw.revoke === true) {
    if (line !== undefined) throw usageError('--who, --resize and --revoke cannot be combined with a command');
    return withClient(context, async (client) => {
      const semaphore = on(client);
      if (resize !== undefined) await semaphore.resize(resize);
      if (raw.revoke === true) return revoke(context, semaphore, name);
      if (who === true) await showParticipants(context.output, await semaphore.participants());
      else await context.output.show({ leases: resize }, () => `Semaphore "${name}" resized to ${resize}`);
      return EXIT_CODES.ok;
    });
  }
  const { runLocked } = await import('./run-locked.ts');
  const example = `reeve semaphore ${name} --leases 3 -- ./import.sh`;
  return runLocked(context, { what: `a lease on "${name}"`, raw, line: commandLine(line, example), on });
}

const leases = wholeNumber({ min: 1, max: LEASES_MAX });
