import { codeOf } from '@reeve/base';
import { CliError, usageError } from '@reeve/command/cli-error';
import { type Context, withClient } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { duration } from '@reeve/command/input/duration';
import { wholeNumber } from '@reeve/command/input/numbers';
import { nameArgument } from '@reeve/command/name-kinds';
import { withSettings } from '@reeve/command/settings';
import type { Command } from 'commander';
import { servicePath } from '../../input/service-name.ts';
import { untilStopped } from '../../processes/until-stopped.ts';
import { type Act, examples } from '../action.ts';
import type { RawEnter } from './barrier-enter.ts';
import { withSessionOptions } from './lock-options.ts';

interface RawWait {
  readonly timeout?: number;
}

/** `reeve barrier`. `line` holds the arguments after "--". */
export function addBarrier(program: Command, act: Act, line?: readonly string[]): void {
  const barrier = program
    .command('barrier')
    .summary('Synchronize scripts with a barrier')
    .description('Block scripts until a barrier opens, or start and finish a group of commands together.');
  addToggle(barrier, act, { verb: 'close', description: 'Close a barrier. Waiting clients block until it is opened.' });
  addToggle(barrier, act, { verb: 'open', description: 'Open a barrier and release all waiting clients.' });
  addWait(barrier, act);
  addEnter(barrier, act, line);
}

interface Toggle {
  readonly verb: 'open' | 'close';
  readonly description: string;
}

function addToggle(barrier: Command, act: Act, { verb, description }: Toggle): void {
  withSettings(
    barrier
      .command(verb)
      .description(description)
      .addArgument(nameArgument('barriers', '<name>', 'Barrier name')),
  )
    .addHelpText('after', examples(`reeve barrier ${verb} maintenance`))
    .action((name: string, _raw, self: Command) =>
      act(self, async (context) => {
        const path = servicePath(context.settings.root, 'barriers', name);
        const { Barrier } = await import('@reeve/recipes');
        await withClient(context, (client) => new Barrier(client, path)[verb]({ signal: context.signal }));
        return EXIT_CODES.ok;
      }),
    );
}

function addWait(barrier: Command, act: Act): void {
  const wait = barrier
    .command('wait')
    .description('Wait until a barrier is open. Returns immediately if it is open or does not exist.')
    .addArgument(nameArgument('barriers', '<name>', 'Barrier name'))
    .option('-t, --timeout <duration>', 'Maximum time to wait; exits with 124 on timeout', duration);
  withSettings(wait)
    .addHelpText('after', examples('reeve barrier wait maintenance && ./nightly.sh'))
    .action((name: string, raw: RawWait, self: Command) => act(self, (context) => waitAt(context, name, raw)));
}

async function waitAt(context: Context, name: string, { timeout }: RawWait): Promise<ExitCode> {
  const path = servicePath(context.settings.root, 'barriers', name);
  const { Barrier } = await import('@reeve/recipes');
  return untilStopped(context, (started) =>
    withClient(context, async (client) => {
      started();
      try {
        await new Barrier(client, path).wait({ signal: context.stop, timeoutMs: timeout });
        return EXIT_CODES.ok;
      } catch (error) {
        if (context.stop.aborted) return EXIT_CODES.interrupted;
        if (codeOf(error) !== 'deadline_exceeded') throw error;
        throw new CliError(
          { code: 'not_obtained', exitCode: EXIT_CODES.timedOut },
          `Timed out waiting for barrier "${name}" to open`,
        );
      }
    }),
  );
}

function addEnter(barrier: Command, act: Act, line: readonly string[] | undefined): void {
  const enter = barrier
    .command('enter')
    .description(
      'Wait until --members clients have entered, run COMMAND, then wait until all of them have finished. Exits ' +
        'with the exit code of COMMAND. Without COMMAND, exits once all members have entered.',
    )
    .usage('[options] NAME --members COUNT [-- COMMAND [ARG…]]')
    .addArgument(nameArgument('barriers', '<name>', 'Barrier name'))
    .requiredOption('--members <count>', 'Number of clients to wait for', wholeNumber({ min: 1, max: 10_000 }))
    .option(
      '-t, --timeout <duration>',
      'Maximum time to wait for the other members; exits with 124 on timeout',
      duration,
    );
  withSettings(withSessionOptions(enter))
    .addHelpText('after', examples('reeve barrier enter race --members 3 -- ./run.sh'))
    .action((name: string, raw: RawEnter, self: Command) => {
      if (line?.length === 0) throw usageError('Missing command after "--"');
      return act(self, async (context) =>
        (await import('./barrier-enter.ts')).enterBarrier(context, { name, raw, line }),
      );
    });
}
