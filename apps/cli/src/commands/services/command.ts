import { duration, sessionDuration } from '@reeve/command/input/duration';
import { port, wholeNumber } from '@reeve/command/input/numbers';
import { nameArgument } from '@reeve/command/name-kinds';
import { withSettings } from '@reeve/command/settings';
import type { PolicyName } from '@reeve/discovery';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { address } from '../../input/address.ts';
import { addPair } from '../../input/pairs.ts';
import { PROBE_FORMS } from '../../input/probe-forms.ts';
import { withStartTimeout } from '../../processes/start-service.ts';
import { type Act, examples } from '../action.ts';
import type { RawRegister } from './register.ts';
import type { RawResolve } from './resolve.ts';

const COUNT_MAX = 10_000;
/** Repeated here so that `--help` does not load the discovery package. */
const policyNames = Object.keys({
  'round-robin': true,
  random: true,
  'least-load': true,
  'two-choices': true,
  hash: true,
} satisfies Record<PolicyName, true>);

/** `reeve service`: service discovery. `line` holds the arguments after "--". */
export function addService(program: Command, act: Act, line?: readonly string[]): void {
  const service = program
    .command('service')
    .summary('Register and discover service instances')
    .description('Register, list, watch and resolve service instances.');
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
      'Register an instance for as long as this process or the command after "--" runs. On Ctrl-C, the instance ' +
        'is marked as draining and removed after the grace period.',
    )
    .usage('[options] NAME --address HOST:PORT [-- COMMAND [ARG…]]')
    .addArgument(nameArgument('services', '<name>', 'Service name'))
    .option('-a, --address <host:port>', 'Address at which clients reach the instance', address)
    .option('--ssl-port <port>', 'TLS port of the instance', port)
    .option('--id <id>', 'Instance id (default: random)')
    .option('--meta <name=value>', 'Metadata entry (can be repeated)', addPair)
    .option('--label <name=value>', 'Label for selecting instances, such as zone=a (can be repeated)', addPair)
    .option('--weight <number>', 'Load-balancing weight (default: 1)', positive)
    .option('--uri-spec <text>', 'URI template, such as {scheme}://{address}:{port}/v1')
    .option('--probe <probe>', `Health check; clients skip the instance while it fails: ${PROBE_FORMS}`)
    .option('--probe-interval <duration>', 'Interval between health checks (default: 5s)', duration)
    .option('--probe-timeout <duration>', 'Timeout of each health check (default: 2s)', duration)
    .option('--grace <duration>', 'Drain period on shutdown (default: 5s)', duration)
    .option(
      '--session-timeout <duration>',
      'Heartbeat timeout before a crashed instance is removed (default: 10s)',
      sessionDuration,
    );
  withSettings(withStartTimeout(command))
    .addHelpText('after', help)
    .action((name: string, raw: RawRegister, self: Command) =>
      act(self, async (context) => (await import('./register.ts')).registerInstance(context, { name, raw, line })),
    );
}

function addList(service: Command, act: Act): void {
  withSettings(
    service
      .command('list')
      .description('List all services, or all instances of one service.')
      .addArgument(nameArgument('services', '[name]', 'Service name')),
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
        'Print the instances of a service, or all service names, and then each change until interrupted. ' +
          'Reconnects automatically.',
      )
      .addArgument(nameArgument('services', '[name]', 'Service name')),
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
      .description('Print the address of a healthy instance. Exits with 3 if there is none.')
      .addArgument(nameArgument('services', '<name>', 'Service name'))
      .addOption(new Option('--policy <policy>', 'Load-balancing policy').choices(policyNames).default('two-choices'))
      .option('--key <text>', 'Always pick the same instance for this key; implies --policy hash')
      .option('--prefer <label=value>', 'Prefer instances with this label, such as zone=a', addPair)
      .option(
        '-n, --count <number>',
        'Maximum number of distinct instances to print',
        wholeNumber({ min: 1, max: COUNT_MAX }),
        1,
      )
      .option('--uri', 'Print the URI instead of the address')
      .option('--wait <duration>', 'Maximum time to wait for an instance; exits with 124 on timeout', duration),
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
  throw new InvalidArgumentError('Expected a number greater than 0.');
}
