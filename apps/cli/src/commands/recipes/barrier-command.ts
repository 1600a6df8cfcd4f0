import { codeOf } from '@reeve/base';
import { CliError } from '@reeve/command/cli-error';
import { type Context, withClient } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { duration } from '@reeve/command/input/duration';
import { wholeNumber } from '@reeve/command/input/numbers';
import { servicePath } from '../../input/service-name.ts';
import { withClientUntilStopped } from '../../processes/until-stopped.ts';
import type { CliCommand } from '../action.ts';
import { withSessionOptions } from './lock-options.ts';

interface RawWait {
  readonly timeout?: number;
}

/** `reeve barrier`. */
export function addBarrier(program: CliCommand): void {
  const barrier = program
    .command('barrier')
    .summary('Synchronize scripts with a barrier')
    .description('Block scripts until a barrier opens, or start and finish a group of commands together.');
  addToggle(barrier, { verb: 'close', description: 'Close a barrier. Waiting clients block until it is opened.' });
  addToggle(barrier, { verb: 'open', description: 'Open a barrier and release all waiting clients.' });
  barrier
    .command('wait')
    .description('Wait until a barrier is open. Returns immediately if it is open or does not exist.')
    .nameArgument('barriers', '<name>', 'Barrier name')
    .option('-t, --timeout <duration>', 'Maximum time to wait; exits with 124 on timeout', duration)
    .examples('reeve barrier wait maintenance && ./nightly.sh')
    .run(waitAt);
  barrier
    .command('enter')
    .description(
      'Wait until --members clients have entered, run COMMAND, then wait until all of them have finished. Exits ' +
        'with the exit code of COMMAND. Without COMMAND, exits once all members have entered.',
    )
    .usage('[options] NAME --members COUNT [-- COMMAND [ARG…]]')
    .nameArgument('barriers', '<name>', 'Barrier name')
    .requiredOption('--members <count>', 'Number of clients to wait for', wholeNumber({ min: 1, max: 10_000 }))
    .option(
      '-t, --timeout <duration>',
      'Maximum time to wait for the other members; exits with 124 on timeout',
      duration,
    )
    .with(withSessionOptions)
    .examples('reeve barrier enter race --members 3 -- ./run.sh')
    .load(async () => (await import('./barrier-enter.ts')).enterBarrier);
}

interface Toggle {
  readonly verb: 'open' | 'close';
  readonly description: string;
}

function addToggle(barrier: CliCommand, { verb, description }: Toggle): void {
  barrier
    .command(verb)
    .description(description)
    .nameArgument('barriers', '<name>', 'Barrier name')
    .examples(`reeve barrier ${verb} maintenance`)
    .run(async (context, name: string) => {
      const path = servicePath(context.settings.root, 'barriers', name);
      const { Barrier } = await import('@reeve/recipes');
      await withClient(context, (client) => new Barrier(client, path)[verb]({ signal: context.signal }));
      return EXIT_CODES.ok;
    });
}

async function waitAt(context: Context, name: string, { timeout }: RawWait): Promise<ExitCode> {
  const path = servicePath(context.settings.root, 'barriers', name);
  const { Barrier } = await import('@reeve/recipes');
  return withClientUntilStopped(context, async (client) => {
    try {
      await new Barrier(client, path).wait({ signal: context.stop, timeoutMs: timeout });
      return EXIT_CODES.ok;
    } catch (error) {
      if (context.stop.aborted) return EXIT_CODES.interrupted;
      if (codeOf(error) !== 'deadline_exceeded') throw error;
      throw new CliError({ code: 'not_obtained' }, `Timed out waiting for barrier "${name}" to open`);
    }
  });
}
