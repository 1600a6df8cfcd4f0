import { quote, usageError } from '@reeve/command/cli-error';
import { parseDestination, parseHost, parseHosts, withBackupOptions } from '@reeve/command/input/cluster-options';
import { duration } from '@reeve/command/input/duration';
import { optionValue } from '@reeve/command/input/option-value';
import { withOutputOptions } from '@reeve/command/settings';
import { Option } from 'commander';
import type { CliCommand } from '../action.ts';
import type { RawCluster } from './actions.ts';

const HISTORY_BACKUP = 'Backup for a host that has lost its SQLite history';
const load = () => import('./actions.ts');
const addHosts = (given: string, before: readonly string[] = []) => [...before, ...parseHosts(given)];
const userName = optionValue((text) => {
  if (/^\w[\w.@-]*$/.test(text)) return text;
  throw usageError(`Invalid user name ${quote(text)}`, 'Example: --ssh-user admin.');
});

/** `reeve cluster`: installs and operates the hosts of a directory from `reeve init`. */
export function addCluster(program: CliCommand): void {
  const cluster = program
    .command('cluster')
    .summary('Install, restart, replace and restore the hosts of a cluster')
    .description(
      'Operate the hosts of a directory from "reeve init", over ssh. Each command waits until its hosts are healthy, ' +
        'stops at the first that is not, and can be repeated.',
    );
  const define: Define = (name, summary, details = '') =>
    cluster
      .command(name)
      .summary(summary)
      .description(`${summary}.${details && ` ${details}`}`)
      .argument('<directory>', 'Directory that "reeve init" wrote');
  addRollouts(define);
  addHostChanges(define);
  addRecovery(define);
}

type Define = (name: string, summary: string, details?: string) => CliCommand;

function addRollouts(define: Define): void {
  define(
    'apply',
    "Install Reeve and the directory's files on the hosts",
    'Starts stopped hosts, and restarts the others one at a time if they need it.',
  )
    .argument('[hosts...]', 'Hosts to change (default: all)', addHosts)
    .option('--upgrade', 'Install the version of this command on hosts that have another')
    .option('--dry-run', 'Only print what would change')
    .with((command) => withBackupChoice(command, HISTORY_BACKUP), withInstall)
    .globals(withSshUser, withOutputOptions)
    .examples('reeve cluster apply cluster', 'reeve cluster apply cluster --upgrade 10.0.0.3')
    .run(async (context, directory: string, names: readonly string[] | undefined, raw: RawCluster) =>
      (await load()).apply(context, { ...raw, directory }, names ?? []),
    );
  define('restart', 'Restart the hosts and their fleet workers, one host at a time')
    .argument('[hosts...]', 'Hosts to restart (default: all)', addHosts)
    .with(withWaits)
    .globals(withSshUser, withOutputOptions)
    .examples('reeve cluster restart cluster')
    .run(async (context, directory: string, names: readonly string[] | undefined, raw: RawCluster) =>
      (await load()).restart(context, { ...raw, directory }, names ?? []),
    );
}

function addHostChanges(define: Define): void {
  define('add', 'Add a host')
    .argument('<host>', 'Empty machine', parseHost)
    .with(withInstall)
    .globals(withSshUser, withOutputOptions)
    .examples('reeve cluster add cluster 10.0.0.4')
    .run(async (context, directory: string, joining: string, raw: RawCluster) =>
      (await load()).change(context, { ...raw, directory }, { joining }),
    );
  define('remove', 'Remove a host')
    .argument('<host>', 'Current host', parseHost)
    .with(withInstall)
    .globals(withSshUser, withOutputOptions)
    .examples('reeve cluster remove cluster 10.0.0.4')
    .run(async (context, directory: string, leaving: string, raw: RawCluster) =>
      (await load()).change(context, { ...raw, directory }, { leaving }),
    );
  define(
    'replace',
    'Replace a host, with its history and large values',
    "With the same address twice, it moves the coordinator's data aside and copies it from the others.",
  )
    .argument('<old>', 'Current host, running or lost', parseHost)
    .argument('<new>', 'Empty machine', parseHost)
    .with((command) => withBackupChoice(command, HISTORY_BACKUP), withInstall)
    .globals(withSshUser, withOutputOptions)
    .examples('reeve cluster replace cluster 10.0.0.2 10.0.0.4')
    .run(async (context, directory: string, leaving: string, joining: string, raw: RawCluster) =>
      (await load()).change(context, { ...raw, directory }, { leaving, joining }),
    );
}

function addRecovery(define: Define): void {
  const survivor = new Option('--survivor <host>', "Restore the data of this host's coordinator instead of a backup");
  define('restore', 'Rebuild the cluster from a backup, on its hosts or on new ones')
    .option('--hosts <names>', 'Comma-separated hosts of the restored cluster (default: the current ones)', parseHosts)
    .option(
      '--from <destination>',
      'Place of the backups, as the hosts see it (default: backup.to)',
      optionValue(parseDestination),
    )
    .addOption(survivor.argParser(parseHost).conflicts('from'))
    .option('--force', 'Replace the data that the hosts have; it is moved aside')
    .with((command) => withBackupChoice(command, 'Backup to restore'), withInstall)
    .globals(withSshUser, withOutputOptions)
    .examples(
      'reeve cluster restore cluster --hosts 10.0.0.4,10.0.0.5,10.0.0.6',
      'reeve cluster restore cluster --survivor 10.0.0.1',
    )
    .load(async () => (await load()).restore);
  define(
    'adopt',
    'Prepare a cluster with separate units for reeve.service',
    'Reads the hosts, and writes matching files to the directory. "reeve cluster apply" then moves one host at a time.',
  )
    .with(withBackupOptions)
    .globals(withSshUser, withOutputOptions)
    .examples('reeve cluster adopt cluster --backups /mnt/backups/reeve')
    .load(async () => (await load()).adopt);
}

function withSshUser(command: CliCommand): CliCommand {
  return command.option('--ssh-user <name>', 'User for ssh; any but root needs sudo', userName, 'root');
}

function withWaits(command: CliCommand): CliCommand {
  return command
    .option('--wait <duration>', 'How long each host may take to become healthy (default: 5m)', duration)
    .option('--drain <duration>', 'How long its fleet workers may take to finish their tasks (default: 15m)', duration)
    .option('--no-drain', 'Leave fleet workers running, with their old version and credentials');
}

function withInstall(command: CliCommand): CliCommand {
  return withWaits(command).option('--overwrite', 'Replace files that were edited on a host, and keep a copy there');
}

function withBackupChoice(command: CliCommand, purpose: string): CliCommand {
  return command
    .option('--backup <id>', `${purpose} (default: the newest)`)
    .option('--allow-incomplete', 'Restore a backup that lacks large values, releases or history');
}
