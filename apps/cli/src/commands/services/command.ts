import { duration, sessionDuration } from '@reeve/command/input/duration';
import { port, wholeNumber } from '@reeve/command/input/numbers';
import type { PolicyName } from '@reeve/discovery';
import { InvalidArgumentError, Option } from 'commander';
import { address } from '../../input/address.ts';
import { addPair } from '../../input/pairs.ts';
import { PROBE_FORMS } from '../../input/probe-forms.ts';
import { withStartTimeout } from '../../processes/start-service.ts';
import type { CliCommand } from '../action.ts';

const COUNT_MAX = 10_000;
/** Repeated here so that `--help` does not load the discovery package. */
const policyNames = Object.keys({
  'round-robin': true,
  random: true,
  'least-load': true,
  'two-choices': true,
  hash: true,
} satisfies Record<PolicyName, true>);

/** `reeve service`: service discovery. */
export function addService(program: CliCommand): void {
  const service = program
    .command('service')
    .summary('Register and discover service instances')
    .description('Register, list, watch and resolve service instances.');
  addRegister(service);
  addLookups(service);
}

function addRegister(service: CliCommand): void {
  service
    .command('register')
    .description(
      'Register an instance for as long as this process or the command after "--" runs. On Ctrl-C, the instance ' +
        'is marked as draining and removed after the grace period.',
    )
    .usage('[options] NAME --address HOST:PORT [-- COMMAND [ARG…]]')
    .nameArgument('services', '<name>', 'Service name')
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
    )
    .with(withStartTimeout)
    .examples(
      'reeve service register api --address 10.0.0.7:8080 --probe http://10.0.0.7:8080/health',
      'reeve service register api --address 10.0.0.7:8080 --label zone=a --weight 2 -- node server.js',
      "reeve service register db --address 10.0.0.9:5432 --probe 'cmd:pg_isready -h 10.0.0.9'",
    )
    .load(async () => (await import('./register.ts')).registerInstance);
}

function addLookups(service: CliCommand): void {
  service
    .command('list')
    .description('List all services, or all instances of one service.')
    .nameArgument('services', '[name]', 'Service name')
    .examples('reeve service list', 'reeve service list api --json | jq .address')
    .load(async () => (await import('./list.ts')).listInstances);
  service
    .command('watch')
    .description(
      'Print the instances of a service, or all service names, and then each change until interrupted. ' +
        'Reconnects automatically.',
    )
    .nameArgument('services', '[name]', 'Service name')
    .examples('reeve service watch api', 'reeve service watch api --json', 'reeve service watch')
    .load(async () => (await import('./watch.ts')).watchService);
  service
    .command('resolve')
    .description('Print the address of a healthy instance. Exits with 3 if there is none.')
    .nameArgument('services', '<name>', 'Service name')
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
    .option('--wait <duration>', 'Maximum time to wait for an instance; exits with 124 on timeout', duration)
    .examples(
      'curl "http://$(reeve service resolve api)/orders"',
      'reeve service resolve cache --policy hash --key user-7',
      'reeve service resolve api --prefer zone=a --count 3',
    )
    .load(async () => (await import('./resolve.ts')).resolveService);
}

function positive(text: string): number {
  const number = Number(text);
  if (number > 0 && Number.isFinite(number)) return number;
  throw new InvalidArgumentError('Expected a number greater than 0.');
}
