import type { PolicyName } from '@reeve/discovery';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { nameArgument } from '../../completion/name-kinds.ts';
import { address } from '../../input/address.ts';
import { duration, sessionDuration } from '../../input/duration.ts';
import { port, wholeNumber } from '../../input/numbers.ts';
import { addPair } from '../../input/pairs.ts';
import { PROBE_FORMS } from '../../input/probe-forms.ts';
import { withSettings } from '../../settings.ts';
import { type Act, examples } from '../action.ts';
import type { RawRegister } from './register.ts';
import type { RawResolve } from './resolve.ts';

const COUNT_MAX = 10_000;
/** Said here again, so that a help text does not load what chooses. */
const policyNames = Object.keys({
  'round-robin': true,
  random: true,
  'least-load': true,
  'two-choices': true,
  hash: true,
} satisfies Record<PolicyName, true>);

/** `reeve service …`: who offers a service, and whom to call. `line` is what stands after "--". */
export function addService(program: Command, act: Act, line?: readonly string[]): void {
  const service = program
    .command('service')
    .summary('register, list, watch and resolve instances of services')
    .description('Registers instances of services, and says which there are and whom to call.');
  addRegister(service, act, line);
  addList(service, act);
  addWatch(service, act);
  addResolve(service, act);
}

const help = examples(
  'reeve service register api --address 10.0.0.7:8080 --probe http://10.0.0.7:8080/health',
  'reeve service register api --address 10.0.0.7:8080 --label zone=a --weight 2 -- node server.js',
  "reeve service register db --address 10.0.0.9:5432 --probe 'cmd:pg_isready -h 10.0.0.9'",
);

function addRegister(service: Command, act: Act, line: readonly string[] | undefined): void {
  const command = service
    .command('register')
    .description(
      'Registers an instance for as long as this runs, or the command behind "--". Ctrl-C drains it: callers are told, and it is gone after the grace.',
    )
    .usage('[options] NAME --address HOST:PORT [-- COMMAND [ARG…]]')
    .addArgument(nameArgument('services', '<name>', 'the service'))
    .option('-a, --address <host:port>', 'where callers reach it', address)
    .option('--ssl-port <port>', 'where it speaks TLS', port)
    .option('--id <id>', 'its name among the instances (default: drawn by chance)')
    .option('--meta <name=value>', 'something to say of it; may be repeated', addPair)
    .option('--label <name=value>', 'something to choose it by, such as zone=a; may be repeated', addPair)
    .option('--weight <number>', 'its share of the calls beside that of others (default: 1)', positive)
    .option('--uri-spec <text>', 'how to address it, such as {scheme}://{address}:{port}/v1')
    .option('--probe <probe>', `look after it, and have it passed over while it is not well: ${PROBE_FORMS}`)
    .option('--probe-interval <duration>', 'from one probe to the next (default: 5s)', duration)
    .option('--probe-timeout <duration>', 'how long a probe may take (default: 2s)', duration)
    .option('--grace <duration>', 'how long to go on while it drains (default: 5s)', duration)
    .option('--session-timeout <duration>', 'how soon others notice when it is killed (default: 10s)', sessionDuration);
  withSettings(command)
    .addHelpText('after', help)
    .action((name: string, raw: RawRegister, self: Command) =>
      act(self, async (context) => (await import('./register.ts')).registerInstance(context, { name, raw, line })),
    );
}

function addList(service: Command, act: Act): void {
  withSettings(
    service
      .command('list')
      .description('Lists the services, or the instances of one, whatever their state.')
      .addArgument(nameArgument('services', '[name]', 'the service')),
  )
    .addHelpText('after', examples('reeve service list', 'reeve service list api --json | jq .address'))
    .action((name: string | undefined, _raw, self: Command) =>
      act(self, async (context) => (await import('./list.ts')).listInstances(context, name)),
    );
}

function addWatch(service: Command, act: Act): void {
  withSettings(
    service
      .command('watch')
      .description(
        'Prints the instances of a service, or the names of all services, and each change of them, until Ctrl-C. Lives through lost connections.',
      )
      .addArgument(nameArgument('services', '[name]', 'the service')),
  )
    .addHelpText('after', examples('reeve service watch api', 'reeve service watch api --json', 'reeve service watch'))
    .action((name: string | undefined, _raw, self: Command) =>
      act(self, async (context) => (await import('./watch.ts')).watchService(context, name)),
    );
}

function addResolve(service: Command, act: Act): void {
  withSettings(
    service
      .command('resolve')
      .description('Prints the address of an instance to call; exit code 3 when there is none that is up.')
      .addArgument(nameArgument('services', '<name>', 'the service'))
      .addOption(new Option('--policy <policy>', 'how to choose').choices(policyNames).default('two-choices'))
      .option('--key <text>', 'the same instance for the same key (policy hash)')
      .option('--prefer <label=value>', 'one with this label where there is one, such as zone=a', addPair)
      .option(
        '-n, --count <number>',
        'so many different ones, fewer where there are not',
        wholeNumber({ min: 1, max: COUNT_MAX }),
        1,
      )
      .option('--uri', 'print its URI instead of its address')
      .option('--wait <duration>', 'wait until there is one, but no longer than this; exit code 124', duration),
  )
    .addHelpText(
      'after',
      examples(
        'curl "http://$(reeve service resolve api)/orders"',
        'reeve service resolve cache --policy hash --key user-7',
        'reeve service resolve api --prefer zone=a --count 3',
      ),
    )
    .action((name: string, raw: RawResolve, self: Command) =>
      act(self, async (context) => (await import('./resolve.ts')).resolveService(context, name, raw)),
    );
}

function positive(text: string): number {
  const number = Number(text);
  if (number > 0 && Number.isFinite(number)) return number;
  throw new InvalidArgumentError('It must be a number above 0.');
}
