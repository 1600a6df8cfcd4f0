import { duration } from '@reeve/command/input/duration';
import { wholeNumber } from '@reeve/command/input/numbers';
import { withSettings } from '@reeve/command/settings';
import { Argument, type Command } from 'commander';
import { type Act, examples } from '../action.ts';
import type { Kind, RawBreaker } from './breakers-actions.ts';

const actions = () => import('./breakers-actions.ts');

export function addBreakers(program: Command, act: Act): void {
  const breakers = program
    .command('breakers')
    .summary('Hold tasks while a service is down')
    .description(
      'Manage circuit breakers. After several failures in a row, the tasks of a handler or key wait without using ' +
        'retries until a probe succeeds.',
    );
  const withTarget = (name: string, description: string) =>
    breakers
      .command(name)
      .description(description)
      .addArgument(new Argument('<kind>', 'What the breaker applies to').choices(['handler', 'key']))
      .argument('<name>', 'Handler, key such as api:acme, or family such as api');
  withSettings(breakers.command('list').description('List the circuit breakers, and those that are open.'))
    .addHelpText('after', examples('reeve breakers list'))
    .action((_raw, self: Command) => act(self, async (context) => (await actions()).listBreakers(context)));
  withSettings(
    withTarget('set', 'Set a circuit breaker. That of a family opens for each of its keys separately.')
      .option(
        '--failures <number>',
        'Different tasks that have to fail in a row (default: 5)',
        wholeNumber({ min: 1, max: 1_000 }),
      )
      .option(
        '--backoff <duration>',
        'Wait before the first probe; doubles after each failed one (default: 5s)',
        duration,
      )
      .option('--backoff-max <duration>', 'Longest wait between two probes (default: 1m)', duration),
  )
    .addHelpText(
      'after',
      examples('reeve breakers set handler embed', 'reeve breakers set key crm --failures 10 --backoff 30s'),
    )
    .action((kind: Kind, name: string, raw: RawBreaker, self: Command) =>
      act(self, async (context) => (await actions()).setBreaker(context, { kind, name }, raw)),
    );
  withSettings(withTarget('close', 'Close an open circuit breaker without waiting for a probe.'))
    .addHelpText('after', examples('reeve breakers close key crm:acme'))
    .action((kind: Kind, name: string, _raw, self: Command) =>
      act(self, async (context) => (await actions()).closeBreaker(context, { kind, name })),
    );
  withSettings(withTarget('remove', 'Remove a circuit breaker. The tasks that it holds start.'))
    .addHelpText('after', examples('reeve breakers remove handler embed'))
    .action((kind: Kind, name: string, _raw, self: Command) =>
      act(self, async (context) => (await actions()).removeBreaker(context, { kind, name })),
    );
}
