import { duration } from '@reeve/command/input/duration';
import { wholeNumber } from '@reeve/command/input/numbers';
import { Argument } from 'commander';
import type { CliCommand } from '../action.ts';
import type { Kind, RawBreaker } from './breakers-actions.ts';

const actions = () => import('./breakers-actions.ts');

export function addBreakers(program: CliCommand): void {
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
  breakers
    .command('list')
    .description('List the circuit breakers, and those that are open.')
    .examples('reeve breakers list')
    .load(async () => (await actions()).listBreakers);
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
    .option('--backoff-max <duration>', 'Longest wait between two probes (default: 1m)', duration)
    .examples('reeve breakers set handler embed', 'reeve breakers set key crm --failures 10 --backoff 30s')
    .run(async (context, kind: Kind, name: string, raw: RawBreaker) =>
      (await actions()).setBreaker(context, { kind, name }, raw),
    );
  withTarget('close', 'Close an open circuit breaker without waiting for a probe.')
    .examples('reeve breakers close key crm:acme')
    .run(async (context, kind: Kind, name: string) => (await actions()).closeBreaker(context, { kind, name }));
  withTarget('remove', 'Remove a circuit breaker. The tasks that it holds start.')
    .examples('reeve breakers remove handler embed')
    .run(async (context, kind: Kind, name: string) => (await actions()).removeBreaker(context, { kind, name }));
}
